"""Clusters of real processes, each with the package of the release or today's."""

import random
import time
from collections.abc import Callable, Collection
from typing import Self

from remote import Build, Remote

# Seconds. Only a failing test waits this long.
TIMEOUT = 60.0
SECRET = "5e" * 32


class Cluster:
    """Nodes, and the keys that they must have.

    The nodes listen on ports that the system chooses. No node scans those, so they find each other
    only through seeds and files.
    """

    def __init__(self, name: str, secrets: list[str]) -> None:
        self.name = name
        self.secrets = secrets
        # A command that executes each new process, such as `env`.
        self.prefix: list[str] = []
        self.running: dict[str, Remote] = {}
        self.addresses: dict[str, str] = {}
        # The acknowledged writes of each participant, and those of the shared map.
        self.expected: dict[str, dict[str, str]] = {"shared": {}}

    def start(self, id: str, build: Build, seeds: list[str], **options: object) -> Remote:
        """Start a node. `seeds` are ids. A node that ran before gets its address again."""
        process = self.running[id] = Remote(build, self.prefix)
        options = {
            "listen": self.addresses.get(id, "127.0.0.1:0"),
            "seeds": [self.addresses[seed] for seed in seeds],
            "secrets": self.secrets,
            **options,
        }
        process.run("from member import Member")
        process.run("member = Member(name, id, **options)", name=self.name, id=id, options=options)
        process.run("node = member.node")
        self.addresses[id] = process.run("node.address")
        self.expected.setdefault(id, {})
        return process

    def stop(self, id: str) -> set[str]:
        """Close a node. Return the members that it has seen fail."""
        with self.running.pop(id) as process:
            process.run("node.close()")
            assert process.run("member.refusals()") == {}, f"{id} has refused messages"
            return process.run("member.take_failed()")

    def kill(self, id: str) -> None:
        self.running.pop(id).kill()

    def kill_all(self) -> None:
        """Kill all at once, so that none merges the files of the others."""
        for process in self.running.values():
            process.process.kill()
        while self.running:
            self.running.popitem()[1].kill()

    def write(self, id: str, key: str, value: str | None, shared: bool = False) -> int:
        """Set a key, or delete it if the value is None. Return the version."""
        target = "node.shared" if shared else "node.host"
        call = "delete(key)" if value is None else "set(key, value)"
        version = self.running[id].run(f"{target}.{call}", key=key, value=value)
        expected = self.expected["shared" if shared else id]
        if value is None:
            del expected[key]
        else:
            expected[key] = value
        return version

    def take_failed(self) -> set[str]:
        return {id for one in self.running.values() for id in one.run("member.take_failed()")}

    def check_refusals(self) -> None:
        for id, process in self.running.items():
            refusals = process.run("member.refusals()")
            assert not refusals, f"{id} ({process.build}) has refused messages: {refusals}"

    def wait(self, check: Callable[[], None]) -> None:
        """Repeat the assertions of `check` until they hold. No node may refuse a message."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            self.check_refusals()
            try:
                return check()
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.05)

    def wait_for_value(self, code: str, expected: object, ids: Collection[str]) -> None:
        """Wait until an expression has the expected value in each of these processes."""

        def check() -> None:
            for id in ids:
                found = self.running[id].run(code)
                assert found == expected, f"`{code}` is {found} in {id}"

        self.wait(check)

    def wait_for_states(self, **others: str) -> None:
        """Wait until each node sees all running nodes alive, and the `others` in their states."""
        expected = dict.fromkeys(self.running, "alive") | others
        self.wait_for_value("member.states()", expected, self.running)

    def wait_for_keys(self) -> None:
        """Wait until each node has exactly the expected keys."""

        def check() -> None:
            for id in self.running:
                self.check_keys(id)

        self.wait(check)

    def check_keys(self, id: str) -> None:
        maps = self.running[id].run("member.maps()")
        for owner, expected in self.expected.items():
            found = maps.get(owner, {})
            wrong = sorted(key for key in found | expected if found.get(key) != expected.get(key))
            assert not wrong, f"{id} has {len(wrong)} wrong keys of {owner}: {wrong[:10]}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill_all()


def write_and_delete(nodes: Cluster, large_bytes: int) -> None:
    """Let every node write, and then change and delete keys that all others have."""
    ids = list(nodes.running)
    for id in ids:
        large = random.Random(id).randbytes(large_bytes // 2).hex()
        values = {"kept": id, "changed": "1", "deleted": "1", "large": large}
        for key, value in values.items():
            nodes.write(id, key, value)
            nodes.write(id, f"{id}/{key}", value, shared=True)
    nodes.wait_for_keys()
    for id, other in zip(ids, reversed(ids), strict=True):
        for key, value in [("changed", id), ("deleted", None)]:
            nodes.write(id, key, value)
            nodes.write(id, f"{other}/{key}", value, shared=True)
    nodes.wait_for_keys()


def gossip(caller: Remote, callee: Remote, rounds: int) -> None:
    """Carry the datagrams of some rounds between two processes. Each has a variable `host`."""
    for _ in range(rounds):
        message = caller.run("host.initiate(20_000)")
        while message:
            message = callee.run("bytes(host.receive(data, 20_000))", data=message)
            message = caller.run("bytes(host.receive(data, 20_000))", data=message)
