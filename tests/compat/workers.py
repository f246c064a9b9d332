"""Today's workers, which continue the work in a frozen data directory."""

import shutil

from nodes import Cluster
from remote import TODAY, Remote

WORKERS = 4


class Workers(Cluster):
    """Nodes that share a data directory."""

    def __init__(self, name, scratch):
        super().__init__(name, [])
        self.directory, self.copy, self.turn = scratch / "data", scratch / "copy", 0

    def join(self):
        for _ in range(WORKERS):
            id = f"worker {len(self.addresses)}"
            process = self.start(id, TODAY, list(self.running), data_dir=str(self.directory))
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

    def check_directory(self):
        """A node must find the expected shared keys in a copy of the directory."""
        shutil.copytree(self.directory, self.copy)
        with Remote(TODAY, self.prefix) as process:
            process.run("from directories import start")
            process.run("node = start(name, 'reader', copy)", name=self.name, copy=self.copy)
            items = process.run("list(node.shared.items())")
        assert not list(self.copy.glob("*.damaged"))
        shutil.rmtree(self.copy)
        assert {key.decode(): value.decode() for key, value in items} == self.expected["shared"]
