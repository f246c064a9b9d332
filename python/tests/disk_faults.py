"""Hosts with files on a disk that hangs or fails. `test_disks.py` runs these tests.

Each test unblocks the disk itself. So it deadlocks if a thread holds the GIL or the host's lock
while waiting for the disk.
"""

import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from common import NOW, TIMEOUT, WRITES, exchange, in_child, state, wait_until

import plasmid
from plasmid import DurableState, Host


class Disk:
    """Controls the disk through the files that `disk.c` looks for."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    @contextmanager
    def fault(self, kind: str) -> Iterator[None]:
        """Make fsync hang ("stopped") or fail ("broken") during the block."""
        (self.directory / kind).touch()
        try:
            yield
        finally:
            (self.directory / kind).unlink()

    @property
    def is_waited_for(self) -> bool:
        return (self.directory / "waiting").exists()

    def wait(self, working: Future[Any]) -> None:
        """Wait until a thread blocks in fsync. Fail if `working` finishes first."""
        while not self.is_waited_for:
            assert not working.done(), f"the call did not wait for the disk: {working.exception()}"
            time.sleep(0.001)


@pytest.fixture
def disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Disk:
    directory = tmp_path / "disk"
    directory.mkdir()
    monkeypatch.setenv("DISK", str(directory))
    return Disk(directory)


@pytest.fixture
def threads() -> Iterator[ThreadPoolExecutor]:
    with ThreadPoolExecutor() as threads:
        yield threads


def gossip(peer: Host, host: Host) -> object:
    """Do two rounds between a peer and a host. Returns the peer's copy of the host's updates."""
    exchange(peer, host)
    exchange(host, peer)
    return peer.updates(host.id)


def test_changes_are_invisible_until_they_are_on_the_disk(
    disk: Disk, path: Path, threads: ThreadPoolExecutor
) -> None:
    peer = Host("peer")
    host = Host("a", state=DurableState(path))
    host["k"] = "old"
    old = [(1, "k", "old")]
    assert gossip(peer, host) == old
    cursor = host.changes()[1]

    def write() -> int:
        with host.batch() as batch:
            batch.set("k", "newer")
        return batch.version

    with disk.fault("stopped"):
        writing = threads.submit(host.set, "k", "new")
        disk.wait(writing)
        other = threads.submit(write)
        for _ in range(20):
            assert host["k"] == "old"
            assert host.history("k") == [(1, "old")]
            assert host.items() == [("k", "old")]
            assert host.updates() == old
            assert host.max_version() == 1
            assert host.changes(cursor, participant="a")[0] == []
            assert "max_version=1" in repr(host)
            assert Host.restore(host.snapshot())["k"] == "old"
            # Gossip works in both directions, but the unsynced change is not sent.
            assert gossip(peer, host) == old
            version = peer.set("p", "v")
            gossip(peer, host)
            assert host.max_version("peer") == version
        assert not writing.done()
        assert not other.done()
    assert {writing.result(), other.result()} == {2, 3}
    assert host.max_version() == 3
    assert len(host.updates()) == 3
    assert gossip(peer, host) == host.updates()
    assert [change.key for change in host.changes(cursor, participant="a")[0]] == ["k"]


# The calls that wait for the disk. Those whose name says so get a relaxed host.
BLOCKING_CALLS: dict[str, Callable[[Host], object]] = {
    **WRITES,
    "tick, relaxed": WRITES["tick"],
    "close": Host.close,
    "close, relaxed": Host.close,
    "the end of a block": lambda host: host.__exit__(None, None, None),
}


@pytest.mark.parametrize("verb", BLOCKING_CALLS)
def test_readers_do_not_wait_for_the_disk(
    disk: Disk, path: Path, threads: ThreadPoolExecutor, verb: str
) -> None:
    work, relaxed = BLOCKING_CALLS[verb], verb.endswith("relaxed")
    host = Host("a", state=DurableState(path, relaxed=relaxed))
    peer = Host("peer", generation=1)
    peer["p"] = "v"
    host.tick(NOW)
    host["k"] = "u"
    host["k"] = "v"
    host.set("lease", "mine", ttl_ms=1000)
    exchange(host, peer)
    with disk.fault("stopped"):
        working = threads.submit(work, host)
        disk.wait(working)
        assert host["k"] == "v"
        assert not working.done()
    working.result()
    host.close()
    with Host("a", state=DurableState(path)) as again:
        assert state(again) == state(host)
        assert again.generation == host.generation


def test_other_threads_run_while_a_host_is_opened_or_dropped(
    disk: Disk, path: Path, threads: ThreadPoolExecutor
) -> None:
    hosts: list[Host] = []
    for work in (lambda: hosts.append(Host("a", state=DurableState(path))), hosts.clear):
        with disk.fault("stopped"):
            working: Future[None] = threads.submit(work)
            disk.wait(working)
            assert not working.done()
        working.result()
        (disk.directory / "waiting").unlink()


def test_a_relaxed_host_does_not_wait_for_the_disk(
    disk: Disk, path: Path, threads: ThreadPoolExecutor
) -> None:
    peer = Host("peer")
    host = Host("a", state=DurableState(path, relaxed=True))
    with disk.fault("stopped"):
        host["k"] = "v"
        assert gossip(peer, host) == [(1, "k", "v")]
        assert not disk.is_waited_for
        ticking = threads.submit(host.tick, NOW)
        disk.wait(ticking)
        # Writes do not block even while `tick` waits for the disk in another thread.
        for count in range(100):
            host["k"] = "\0" * 5000 + str(count)
        assert host["k"].endswith("\x0099")
        assert not ticking.done()
    ticking.result()


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_fork_during_a_write_leaves_the_child_usable(
    disk: Disk, path: Path, threads: ThreadPoolExecutor
) -> None:
    host = Host("a", state=DurableState(path))
    host["k"] = "old"

    # The child must not wait for a lock that a thread of the parent held.
    def child() -> None:
        assert host["k"] == "old"
        with pytest.raises(plasmid.ConflictError):
            host["k"] = "mine"
        with pytest.raises(plasmid.ConflictError):
            host.close()

    with disk.fault("stopped"):
        writing = threads.submit(host.set, "k", "new")
        disk.wait(writing)
        assert in_child(child) == 0
        assert not writing.done()
    assert writing.result() == 2
    assert host["k"] == "new"


def test_other_threads_run_while_a_relaxed_host_rewrites_its_file(
    disk: Disk, path: Path, threads: ThreadPoolExecutor
) -> None:
    host = Host("a", state=DurableState(path, relaxed=True))

    def write() -> None:
        # Write enough to make the host rewrite its file several times.
        for count in range(1000):
            host["k"] = "\0" * 2000 + str(count)

    with disk.fault("stopped"):
        writing = threads.submit(write)
        disk.wait(writing)
        assert len(host["k"]) > 2000
        assert not writing.done()
    writing.result()
    host.close()
    with Host("a", state=DurableState(path)) as again:
        assert again["k"].endswith("\x00999")


WRITING_CALLS: dict[str, Callable[[Host], object]] = {
    **WRITES,
    "batch": lambda host: host.batch().__enter__().__exit__(None, None, None),
    "close": lambda host: host.close(),
}


def test_after_a_disk_error_the_host_never_writes_again(disk: Disk, path: Path) -> None:
    # A default generation would be too far ahead of NOW. `tick` sets the clock even if it fails.
    peer = Host("peer", generation=1)
    host = Host("a", state=DurableState(path))
    host["k"] = "old"
    old = gossip(peer, host)
    with disk.fault("broken"), pytest.raises(plasmid.StoreError) as first:
        host["k"] = "new"
    assert type(first.value) is plasmid.StoreError
    assert "Input/output error" in str(first.value)
    # The host never writes again, even if the disk works again.
    for work in WRITING_CALLS.values():
        # Reading and gossip still work.
        assert host["k"] == "old"
        assert gossip(peer, host) == old == host.updates()
        version = peer.set("p", "v")
        exchange(peer, host)
        assert host.max_version("peer") == version
        with pytest.raises(plasmid.StoreError) as caught:
            work(host)
        assert str(caught.value) == str(first.value)
    # The first `close`, in the loop, raised the error. A second call does not.
    host.close()
    with pytest.raises(plasmid.ClosedError):
        host["k"] = "newest"
    with Host("a", state=DurableState(path)) as again:
        assert again["k"] in ("old", "new")
        assert again.generation == host.generation
        again["k"] = "newest"
        assert gossip(peer, again) == again.updates()
        assert (again.conflicts, peer.skipped) == (0, 0)


@pytest.mark.parametrize("relaxed", [False, True])
def test_the_end_of_the_block_raises_a_disk_error(disk: Disk, path: Path, relaxed: bool) -> None:
    with pytest.raises(plasmid.StoreError, match="Input/output error"):  # noqa: SIM117
        with Host("a", state=DurableState(path, relaxed=relaxed)) as host:
            host["k"] = "v"
            (disk.directory / "broken").touch()
    # Dropping the host must not raise, although the disk is still broken.
    del host
    (disk.directory / "broken").unlink()
    assert Host("a", state=DurableState(path))["k"] == "v"


def test_a_host_is_not_opened_if_its_file_cannot_be_written(disk: Disk, path: Path) -> None:
    with disk.fault("broken"), pytest.raises(plasmid.StoreError, match="Input/output error"):
        Host("a", state=DurableState(path))
    Host("a", state=DurableState(path)).close()


@pytest.mark.parametrize("relaxed", [False, True])
def test_a_node_gossips_while_the_disk_hangs(
    disk: Disk, path: Path, threads: ThreadPoolExecutor, cluster: str, relaxed: bool
) -> None:
    with (
        plasmid.Node(cluster, "b") as b,
        plasmid.Node(cluster, "a", path=path, relaxed=relaxed) as a,
    ):
        a.wait_joined(TIMEOUT)
        with disk.fault("stopped"):
            # A relaxed node calls fsync from a background thread, so the disk blocks in both modes.
            writing = threads.submit(a.host.set, "k", "v")
            wait_until(lambda: disk.is_waited_for)
            b["p"] = "v"
            wait_until(lambda: a.get("p", participant="b") == "v")
            if relaxed:
                wait_until(lambda: b.get("k", participant="a") == "v")
            else:
                assert b.get("k", participant="a") is None
        writing.result()
        wait_until(lambda: b.get("k", participant="a") == "v")
    assert Host("a", state=DurableState(path), cluster=cluster)["k"] == "v"


def test_a_node_gossips_after_a_disk_error(disk: Disk, path: Path, cluster: str) -> None:
    with plasmid.Node(cluster, "b") as b:
        a = plasmid.Node(cluster, "a", path=path)
        a.wait_joined(TIMEOUT)
        with disk.fault("broken"), pytest.raises(plasmid.StoreError, match="Input/output error"):
            a["k"] = "v"
        b["p"] = "v"
        wait_until(lambda: a.get("p", participant="b") == "v")
        with pytest.raises(plasmid.StoreError, match="Input/output error"):
            a.close()
