"""Hosts with a file in several processes, which are killed or forked."""

import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from common import open_files

import plasmid
from plasmid import DurableState, Host

FORK = multiprocessing.get_context("fork")

# A program that writes until it is killed. It prints its generation, then each completed count.
WRITER = """
import sys
from plasmid import DurableState, Host

host = Host("a", state=DurableState(sys.argv[1], relaxed=sys.argv[2] == "relaxed"))
print(host.generation, flush=True)
count = 0
while True:
    with host.batch() as batch:
        batch.set("a", count)
        batch.set("b", count)
    host.set("last", count)
    print(count, flush=True)
    count += 1
"""


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "a.state"


def killed_after(lines: int, path: Path, how: str = "strict") -> list[int]:
    """Kill a writing process after some lines. Returns all numbers that it has printed."""
    command = [sys.executable, "-c", WRITER, str(path), how]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as writer:
        assert writer.stdout is not None
        printed = [int(writer.stdout.readline()) for _ in range(lines)]
        with pytest.raises(plasmid.InUseError):
            Host("a", state=DurableState(path))
        writer.kill()
        # The last line can be incomplete.
        printed += [int(line) for line in writer.stdout.read().split("\n")[:-1]]
    assert writer.returncode == -signal.SIGKILL
    return printed


def test_completed_writes_survive_a_killed_process(path: Path) -> None:
    count = 0
    generations = set()
    for lines in (2, 20, 50):
        generation, *printed = killed_after(lines, path)
        generations.add(generation)
        with Host("a", state=DurableState(path)) as host:
            generations.add(host.generation)
            # The write in progress may have survived too, but never partially.
            assert int(host["last"]) in (printed[-1], printed[-1] + 1)
            assert host["a"] == host["b"]
            assert int(host["a"]) - printed[-1] in (0, 1, 2)
            assert host.max_version() >= count + 2 * len(printed)
            count = host.max_version()
            assert host.conflicts == 0
    assert len(generations) == 1


def test_a_killed_relaxed_host_starts_a_new_generation(path: Path) -> None:
    generation, *printed = killed_after(20, path, "relaxed")
    with Host("a", state=DurableState(path, relaxed=True)) as host:
        assert host.generation > generation
        # The host may have lost its last changes, but never just a part of a batch.
        assert int(host.get("last") or "0") <= printed[-1] + 1
        assert host.get("a") == host.get("b")
        host["k"] = "v"
    # After a close, the host continues in the same generation.
    with Host("a", state=DurableState(path, relaxed=True)) as again:
        assert again.generation == host.generation
        assert again["k"] == "v"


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


def test_a_forked_child_does_not_close_the_file_of_its_parent(path: Path) -> None:
    # `middle` forks a child that drops the host, and then kills itself. If the child had marked the
    # file as cleanly closed, the reopened host would keep its generation.
    ours, theirs = FORK.Pipe()

    def middle() -> None:
        host = Host("a", state=DurableState(path, relaxed=True))
        host["k"] = "v"
        host.tick(1)

        def child() -> None:
            nonlocal host
            with pytest.raises(plasmid.ConflictError):
                host.close()
            assert str(path) in open_files()
            del host
            assert str(path) not in open_files()

        theirs.send((host.generation, in_child(child)))
        os.kill(os.getpid(), signal.SIGKILL)

    assert in_child(middle) == -signal.SIGKILL
    generation, exitcode = ours.recv()
    assert exitcode == 0
    with Host("a", state=DurableState(path, relaxed=True)) as host:
        assert host["k"] == "v"
        assert host.generation > generation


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
