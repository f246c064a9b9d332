"""Functions that several tests use."""

import asyncio
import multiprocessing
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager, suppress
from functools import partial
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

import plasmid

ROOT = Path(__file__).parents[2]

# The timeout of every wait in a test, in seconds. Only a test that hangs reaches it.
TIMEOUT = 240.0

# The system gives out the lowest free descriptor, and the process of the tests never has this many.
MAX_DESCRIPTORS = 4096

NOW = 1_700_000_000_000

State = dict[str, list[tuple[int, str, str | None]]]
End = tuple[asyncio.StreamReader, asyncio.StreamWriter]


# The calls that change a host. It should have the key "k", and know the participant "peer".
WRITES: dict[str, Callable[[plasmid.Host], object]] = {
    "set": lambda host: host.set("k", "w"),
    "set_expiring": lambda host: host.set("k", "w", ttl_ms=1),
    "setitem": lambda host: host.__setitem__("k", "w"),
    "delete": lambda host: host.delete("k"),
    "delitem": lambda host: host.__delitem__("k"),
    "tick": lambda host: host.tick(NOW + 1000),
    "compact": lambda host: host.compact(),
    "leave": lambda host: host.leave(),
    "renew": lambda host: host.renew(),
    "evict": lambda host: host.evict("peer"),
}


def calls_that_need_an_open_host(host: plasmid.Host) -> list[Callable[[], object]]:
    """Prepare the calls that a host refuses after its close, and in a forked child."""
    stream, responder = host.create_stream(), host.exchange()
    batch = host.batch().__enter__()
    batch.set("k", "w")
    return [
        *(partial(write, host) for write in WRITES.values()),
        lambda: host.__delitem__("absent"),
        lambda: host.shared.set("flag", "off"),
        lambda: host.shared.delete("flag"),
        lambda: host.shared.pop("flag"),
        lambda: host.shared.update(flag="off"),
        host.shared.clear,
        host.batch,
        lambda: batch.__exit__(None, None, None),
        host.__enter__,
        host.initiate,
        lambda: host.receive(plasmid.Host("other").initiate()),
        lambda: host.receive(b""),
        host.create_stream,
        host.exchange,
        stream.transmit,
        responder.transmit,
        lambda: stream.receive(b""),
        lambda: responder.receive(b""),
    ]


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


@asynccontextmanager
async def connection() -> AsyncIterator[tuple[End, End]]:
    """Yield the readers and writers of both ends of a connection with small buffers."""
    sockets = socket.socketpair()
    for one in sockets:
        one.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16384)
    near, far = [await asyncio.open_connection(sock=one) for one in sockets]
    try:
        async with asyncio.timeout(TIMEOUT):
            yield near, far
    finally:
        for _, writer in (near, far):
            writer.transport.abort()
        await asyncio.sleep(0)


def state(host: plasmid.Host[Any]) -> State:
    """Return a host's stored updates by participant. Omit participants without updates."""
    held = {participant: host.updates(participant) for participant in host.participants()}
    return {participant: updates for participant, updates in held.items() if updates}


def file_id(file: Path | int) -> tuple[int, int]:
    """Return the device and the number of a file, which a path or a descriptor names."""
    status = os.stat(file)
    return status.st_dev, status.st_ino


def open_files() -> list[tuple[int, int]]:
    """Return the `file_id` of each descriptor that this process has open."""
    if sys.platform == "win32":
        pytest.skip("SKIPPED: this test needs the descriptors of Unix")
    files = []
    for descriptor in range(MAX_DESCRIPTORS):
        with suppress(OSError):
            files.append(file_id(descriptor))
    return sorted(files)


def freeze(process: "subprocess.Popen[Any]") -> None:
    """Stop a process, and wait until all its threads stand still."""
    process.send_signal(signal.SIGSTOP)
    _, status = os.waitpid(process.pid, os.WUNTRACED)
    assert os.WIFSTOPPED(status)


def run_python(*arguments: str | Path, status: int = 0, **options: Any) -> CompletedProcess[str]:
    """Run Python in a new process, which must end with `status`. The options go to `Popen`."""
    command = [sys.executable, *arguments]
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, **options)
    assert result.returncode == status, result.stdout + result.stderr
    return result


@contextmanager
def running(*command: object, **options: Any) -> Iterator["subprocess.Popen[Any]"]:
    """Run a program until the block ends, and then stop it. The options go to `Popen`."""
    with subprocess.Popen(list(map(str, command)), **options) as process:
        try:
            yield process
        finally:
            process.terminate()
            try:
                process.wait(TIMEOUT)
            finally:
                process.kill()


@contextmanager
def server(command: str, **options: Any) -> Iterator[int]:
    """Run a server until the block ends. `FD` in the command is a socket. Yields its port."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        name, *words = command.replace("FD", str(listener.fileno())).split()
        program = Path(sys.executable).with_name(name)
        with running(program, *words, pass_fds=[listener.fileno()], **options):
            yield listener.getsockname()[1]


class Program(subprocess.Popen[str]):
    """Python code in a process that the test talks to. The end of its `with` block kills it."""

    def __init__(self, code: str, *arguments: str, **options: Any) -> None:
        command = [sys.executable, "-u", "-c", code, *arguments]
        pipe = subprocess.PIPE
        super().__init__(command, stdin=pipe, stdout=pipe, text=True, **options)

    def read_line(self) -> str:
        assert self.stdout
        return str(self.stdout.readline()).removesuffix("\n")

    def write_line(self, line: str = "") -> None:
        print(line, file=self.stdin, flush=True)

    def __exit__(self, *exception: Any) -> None:
        self.kill()
        super().__exit__(*exception)


def in_child(work: Callable[..., None], *arguments: object) -> int | None:
    """Run `work` in a forked child, and return its exit code."""
    process = multiprocessing.get_context("fork").Process(target=work, args=arguments)
    process.start()
    process.join()
    return process.exitcode


def run_concurrently(*works: Callable[[], None]) -> None:
    """Run functions in threads at the same time. Raises the exception of one that fails."""
    barrier = threading.Barrier(len(works))
    with ThreadPoolExecutor(len(works), initializer=barrier.wait) as threads:
        for result in [threads.submit(work) for work in works]:
            result.result()


@contextmanager
def repeating(step: Callable[[], object]) -> Iterator[None]:
    """Repeat a step in another thread until the block ends. Its exception is raised then."""
    is_over = threading.Event()

    def repeat() -> None:
        while not is_over.is_set():
            step()

    with ThreadPoolExecutor(1) as thread:
        result = thread.submit(repeat)
        try:
            yield
        finally:
            is_over.set()
            result.result()


def wait_until(condition: Callable[[], bool]) -> None:
    """Wait until a condition is true."""
    end = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < end, "timed out waiting for the condition"
        time.sleep(0.005)


async def until(condition: Callable[[], bool]) -> None:
    """Wait until a condition is true, without blocking the event loop."""
    async with asyncio.timeout(TIMEOUT):
        while not condition():
            await asyncio.sleep(0.002)
