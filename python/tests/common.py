"""Functions that several tests use."""

import asyncio
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis.strategies import SearchStrategy

import plasmid

ROOT = Path(__file__).parents[2]

# The timeout of every wait in a test, in seconds. Only a test that hangs reaches it.
TIMEOUT = 240.0

State = dict[str, list[tuple[int, str, str | None]]]


def exchange(a: plasmid.Host[Any], b: plasmid.Host[Any], budget: int | None = None) -> None:
    """Run one round between two hosts, with `a` as the initiator."""
    message = a.initiate(budget)
    while message:
        message = a.receive(b.receive(message, budget), budget)


def pump(stream: plasmid.Stream, responder: plasmid.Exchange) -> None:
    """Move bytes between the two ends of a stream until both have nothing to transmit."""
    while True:
        there = stream.transmit()
        responder.receive(there)
        back = responder.transmit()
        stream.receive(back)
        if not there and not back:
            return


def state(host: plasmid.Host[Any]) -> State:
    """Return a host's stored updates by participant. Omit participants without updates."""
    held = {participant: host.updates(participant) for participant in host.participants()}
    return {participant: updates for participant, updates in held.items() if updates}


def in_sync(hosts: list[plasmid.Host[Any]]) -> bool:
    """Return whether all hosts have the same updates."""
    return all(state(host) == state(hosts[0]) for host in hosts)


def observable_state(host: plasmid.Host[Any]) -> tuple[State, list[str], int, int, int]:
    """Return a host's updates, participants and counters, to check that nothing has changed."""
    return state(host), host.participants(), host.conflicts, host.skipped, host.room_needed


def fuzz(*inputs: SearchStrategy[Any]) -> Callable[[Callable[..., None]], Callable[[int], None]]:
    """Run a test with 100 random inputs, and in the deep tests with 3,000."""

    def decorate(check: Callable[..., None]) -> Callable[[int], None]:
        @pytest.mark.parametrize("count", [100, pytest.param(3000, marks=pytest.mark.deep)])
        def test(count: int) -> None:
            options = settings(max_examples=count, deadline=None, derandomize=True, database=None)
            options(given(*inputs)(check))()

        return test

    return decorate


def open_files() -> list[str]:
    """Return the paths of the files that this process has open."""
    directory = Path("/proc/self/fd")
    if sys.platform != "linux":
        pytest.skip("SKIPPED: this test needs /proc")
    return sorted(os.readlink(file) for file in directory.iterdir() if file.exists())


def run_python(*arguments: str | Path, **options: Any) -> "subprocess.CompletedProcess[str]":
    """Run Python in a new process, which must succeed. The options go to `subprocess.run`."""
    command = [sys.executable, *arguments]
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, **options)
    assert result.returncode == 0, result.stdout + result.stderr
    return result


def run_concurrently(*works: Callable[[], None]) -> None:
    """Run functions in threads at the same time. Raises the first of their exceptions."""
    errors: list[BaseException] = []
    barrier = threading.Barrier(len(works))

    def run(work: Callable[[], None]) -> None:
        barrier.wait()
        try:
            work()
        except BaseException as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(work,)) for work in works]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def wait_until(condition: Callable[[], bool]) -> None:
    """Wait until a condition is true."""
    end = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < end, "timed out waiting for the condition"
        time.sleep(0.005)


async def until(condition: Callable[[], bool]) -> None:
    """Wait until a condition is true, without blocking the event loop."""
    while not condition():
        await asyncio.sleep(0.002)
