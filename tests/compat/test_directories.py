"""The data directories of the release open whole, and old and new processes can share one."""

import os
import random
import reprlib
import time
from collections import Counter

import pytest
from releases import RELEASE
from remote import TODAY, Remote

FIRST_SEED = int(os.environ.get("SEED", "0"))
# A run starts up to five nodes, so it takes much longer than one of test_stored.py.
RUNS = max(int(os.environ.get("RUNS", "200")) // 5, 1)


@pytest.fixture
def processes():
    """Return a process with the release's package, and one with today's."""
    with Remote(RELEASE) as old, Remote(TODAY) as new:
        for process in [old, new]:
            process.run("from directories import ENDINGS, KEYS, UNWRITTEN, read, write")
        yield old, new


class Directory:
    """A data directory, and the value and TTL that each key may have after the writes so far."""

    def __init__(self, cluster, scratch, any_process):
        self.cluster, self.scratch, self.path = cluster, scratch, scratch / "data"
        self.start_ms = time.time_ns() // 10**6
        self.endings = any_process.run("list(ENDINGS)")
        keys, unwritten = any_process.run("KEYS, UNWRITTEN")
        self.allowed = {key: {(unwritten, None)} for key in keys}
        self.path.mkdir(parents=True)

    def write(self, process, seed, *, beside_the_others):
        """Run a writer. One that runs beside the earlier ones does not take over their files."""
        path = self.scratch / f"writer {seed}" if beside_the_others else self.path
        ending = self.endings[seed % len(self.endings)]
        arguments = (self.cluster, path, seed, ending)
        acknowledged, unfinished = process.run("write(*arguments)", arguments=arguments)
        for file in list(path.iterdir()):
            file.rename(self.path / file.name)
        self.allowed |= {key: {(value, ttl)} for key, value, ttl in acknowledged}
        if unfinished:
            self.allowed[unfinished[0]].add(unfinished[1:])
        return ending

    def fill(self, process, run):
        """Run up to three writers, and return their endings."""
        rng, endings = random.Random(run), []
        for _ in range(rng.randint(1, 3)):
            seed, is_beside = rng.randrange(10**9), rng.random() < 0.5
            endings.append(self.write(process, seed, beside_the_others=is_beside))
        return endings

    def read(self, process):
        """Return what a process finds, and check that it includes every acknowledged write."""
        arguments = (self.cluster, self.path, self.scratch / "copy", self.start_ms)
        found = process.run("read(*arguments)", arguments=arguments)
        for key, allowed in self.allowed.items():
            write = found.get(key, (None, None))[:2]
            is_allowed = write in allowed
            assert is_allowed, (
                f"{process.build}: {key} is {reprlib.repr(write)}, not {reprlib.repr(allowed)}"
            )
        return found


def test_closed_and_killed_directories_read_the_same(processes, cluster, scratch):
    (old, new), counts = processes, Counter()
    for run in range(FIRST_SEED, FIRST_SEED + RUNS):
        directory = Directory(cluster, scratch / str(run), old)
        try:
            counts.update(directory.fill(old, run))
            found = directory.read(old)
            is_the_same = directory.read(new) == found
            assert is_the_same, "a writer or a version differs"
        except Exception as error:
            error.add_note(f"SEED={run} RUNS=1 repeats this run")
            raise
        counts["several files"] += len(list(directory.path.iterdir())) > 1
        counts["deletes"] += len(found) < len(directory.allowed)
        counts["TTLs"] += any(ttl for _, ttl, *_ in found.values())
    if RUNS >= 40:
        assert len(counts) == 6
        assert min(counts.values()) >= 5, counts


def test_old_and_new_processes_take_over_each_others_files(processes, cluster, scratch):
    """During an upgrade, a server can start an old worker after a new one has ended."""
    directory = Directory(cluster, scratch, processes[0])
    for seed in range(12):
        directory.write(processes[seed % 2], seed, beside_the_others=False)
        for process in processes:
            directory.read(process)
