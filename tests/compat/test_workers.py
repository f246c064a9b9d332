"""A data directory in which the files of some workers lag opens whole, today and back again."""

import shutil

import pytest
from nodes import Cluster
from releases import BUILT_RELEASES
from remote import TODAY, Remote

LAGGING_RELEASES = [release for release in BUILT_RELEASES if release.has_lagging_files]
pytestmark = pytest.mark.parametrize("release", LAGGING_RELEASES, ids=str)

WORKERS = 4
# A file lags only between two of its complete appends, so a kill can find none that lags.
ATTEMPTS = 5


class Workers(Cluster):
    """Nodes that share a data directory."""

    def __init__(self, name, scratch):
        super().__init__(name, [])
        self.directory, self.copy, self.turn = scratch / "data", scratch / "copy", 0

    def join(self, builds):
        for build in builds:
            id = f"worker {len(self.addresses)}"
            process = self.start(id, build, list(self.running), data_dir=str(self.directory))
            process.run("node.wait_ready()")
            self.check_keys(id)
        self.wait_for_states()

    def work(self):
        """Let each worker add keys, and then replace and delete those of a sibling."""
        self.turn += 1
        ids = list(self.running)
        for at, id in enumerate(ids):
            for key in [f"kept/{self.turn}/{at}", f"replaced/{at}", f"deleted/{at}"]:
                self.write(id, key, "first", shared=True)
        self.wait_for_keys()
        for at, id in enumerate(reversed(ids)):
            self.write(id, f"deleted/{at}", None, shared=True)
            self.write(id, f"replaced/{at}", f"turn {self.turn}", shared=True)
        self.wait_for_keys()

    def read(self, build, files):
        """Return the shared keys that a node finds in a copy of some files."""
        self.copy.mkdir()
        for file in files:
            shutil.copy(file, self.copy)
        with Remote(build, self.prefix) as process:
            process.run("from directories import start")
            process.run("node = start(name, 'reader', copy)", name=self.name, copy=self.copy)
            items = process.run("list(node.shared.items())")
        assert not list(self.copy.glob("*.damaged"))
        shutil.rmtree(self.copy)
        return {key.decode(): value.decode() for key, value in items}

    def leave_lagging_files(self, release):
        for _ in range(ATTEMPTS):
            self.join([release] * WORKERS)
            self.work()
            self.work()
            self.kill_all()
            if any(self.lags(release, file) for file in self.directory.glob("*.keys")):
                return
        pytest.fail("no file of the release lags")

    def check_directory(self, *builds):
        for build in builds:
            assert self.read(build, self.directory.iterdir()) == self.expected["shared"], build

    def lags(self, release, file):
        """Whether a file has a write of the last turn, and lacks one of the turn before it."""
        keys = self.read(release, [file])
        earlier = {f"kept/{self.turn - 1}/{at}" for at in range(WORKERS)}
        return f"turn {self.turn}" in keys.values() and not earlier <= keys.keys()


@pytest.fixture
def workers(cluster, scratch):
    with Workers(cluster, scratch) as workers:
        yield workers


def test_lagging_files_open_whole_and_go_back(release, workers):
    workers.leave_lagging_files(release)
    for build in [TODAY, release]:
        workers.join([build] * WORKERS)
        workers.work()
        workers.kill_all()
        workers.check_directory(release, TODAY)


def test_old_and_new_workers_share_a_directory(release, builds, workers):
    before, after = builds
    workers.join([before] * 3)
    workers.work()
    workers.join([after] * 2)
    workers.work()
    workers.stop("worker 0")
    workers.work()
    workers.kill_all()
    workers.check_directory(release, TODAY)
