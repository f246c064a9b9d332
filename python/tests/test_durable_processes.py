"""Hosts with a file in a process that forks."""

import multiprocessing
from collections.abc import Callable
from pathlib import Path

import pytest
from common import open_files

import plasmid
from plasmid import DurableState, Host

FORK = multiprocessing.get_context("fork")


def in_child(work: Callable[[], None]) -> int | None:
    """Run `work` in a forked child, and return its exit code."""
    process = FORK.Process(target=work)
    process.start()
    process.join()
    return process.exitcode


@pytest.mark.parametrize("relaxed", [False, True])
def test_a_forked_child_cannot_write_to_the_file(path: Path, relaxed: bool) -> None:
    host = Host("a", state=DurableState(path, relaxed=relaxed))
    host["k"] = "v"
    host.tick(1)
    before = path.read_bytes()
    batch = host.batch()
    batch.__enter__()
    batch.set("k", "w")
    uses: list[Callable[[], object]] = [
        lambda: host.set("k", "w"),
        lambda: batch.__exit__(None, None, None),
        lambda: host.tick(2),
        host.leave,
        host.close,
        host.__enter__,
        host.initiate,
    ]

    def child() -> None:
        nonlocal host, batch
        assert host["k"] == "v"
        assert host.state == DurableState(path, relaxed=relaxed)
        for use in uses:
            with pytest.raises(
                plasmid.ConflictError, match="the host belongs to the parent process"
            ):
                use()
        # Neither leaving a `with` block nor dropping the host may change the file.
        assert host.__exit__(None, None, None) is None  # type: ignore[func-returns-value]
        with pytest.raises(plasmid.InUseError):
            Host("a", state=DurableState(path))
        assert str(path) in open_files()
        uses.clear()
        del host, batch, use
        assert str(path) not in open_files()

    assert in_child(child) == 0
    assert path.read_bytes() == before
    host["k"] = "x"
    generation = host.generation
    host.close()
    with Host("a", state=DurableState(path, relaxed=relaxed)) as host:
        assert (host["k"], host.generation) == ("x", generation)


def test_a_forked_child_does_not_lock_a_closed_file(path: Path) -> None:
    host = Host("a", state=DurableState(path))
    host["k"] = "v"
    ours, theirs = FORK.Pipe()

    def child() -> None:
        theirs.recv()
        assert host["k"] == "v"

    process = FORK.Process(target=child, daemon=True)
    process.start()
    host.close()
    with Host("a", state=DurableState(path)) as host:
        assert host["k"] == "v"
        host["k"] = "w"
    ours.send(None)
    process.join()
    assert process.exitcode == 0
    assert Host("a", state=DurableState(path))["k"] == "w"
