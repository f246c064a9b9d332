"""How every adapter starts and ends its node."""

import asyncio
import contextlib
import dataclasses
import os
import threading
import time
import weakref
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Generic, TypeVar

from .._native import Node
from ..errors import TimedOutError, UnconfirmedError
from . import uvicorn

_View = TypeVar("_View")
_Result = TypeVar("_Result")

# The seconds that a new node has to get ready, and that members have to confirm a change.
MAX_WAIT = 20.0
_STEP = 0.05


@dataclasses.dataclass
class _Running(Generic[_View]):
    node: Node[bytes]
    view: _View
    started_at: float
    # Whether the node is ready, or has had all of its time for that.
    has_waited: bool = False


class AdapterNode(Generic[_View]):
    """Gives an adapter one node in each process. That ends with this object, or with the process.

    `attach` makes the adapter's view of a new node. Neither it nor the view may refer to the
    adapter, which would then never be freed. A new node has `patience` seconds to get ready. After
    that, a call waits only while the node is loading a state.
    """

    def __init__(
        self,
        cluster: str,
        options: Mapping[str, Any],
        attach: Callable[[Node[bytes]], _View],
        patience: float,
    ) -> None:
        self._cluster, self._options = cluster, options
        self._attach, self._patience = attach, patience
        # The keys are process ids. A child must use neither the node nor the lock of its parent.
        self._running: dict[int, _Running[_View]] = {}
        self._locks: dict[int, threading.Lock] = {}
        # The extension closes nodes at the exit, after the exit handlers that may need them.
        weakref.finalize(self, _close, self._running).atexit = False

    def __repr__(self) -> str:
        # This starts no node, and leaves out the options, which can hold secrets.
        running = self._running.get(os.getpid())
        return repr(running.node) if running else "not running"

    def start(self) -> _Running[_View]:
        """Start the node of this process, unless it runs. This does not wait for the cluster."""
        pid = os.getpid()
        with self._locks.setdefault(pid, threading.Lock()):
            if not (running := self._running.get(pid)):
                uvicorn.close_before_last_signal(self)
                node = Node.from_env(self._cluster, encoding="bytes", **self._options)
                running = self._running[pid] = _Running(node, self._attach(node), time.monotonic())
            return running

    def view(self) -> _View:
        """Return the view of this process's node. A new node can make this wait."""
        running = self._running.get(os.getpid()) or self.start()
        while not running.has_waited:
            age = time.monotonic() - running.started_at
            is_patient = age < self._patience or running.node.stats()["loading"]
            if age >= MAX_WAIT or _is_ready(running.node, _STEP if is_patient else 0):
                running.has_waited = True
            elif not is_patient:
                break
        return running.view

    async def view_async(self) -> _View:
        """Do the same as `view`, without blocking the event loop."""
        return await self.run(self.view)

    async def run(self, call: Callable[..., _Result], *arguments: Any, **named: Any) -> _Result:
        """Call a function that uses `view`. While that can wait, the call runs in a thread."""
        running = self._running.get(os.getpid())
        if running and running.has_waited:
            return call(*arguments, **named)
        return await asyncio.to_thread(call, *arguments, **named)

    def age(self) -> float:
        """Return the seconds since the start of this process's node."""
        return time.monotonic() - self.start().started_at

    def ready_view(self) -> _View:
        """Return the view once the node has the state of its cluster, or raise `TimedOutError`."""
        running = self.start()
        running.node.wait_ready(max(0, MAX_WAIT - self.age()))
        return running.view

    @contextlib.contextmanager
    def confirmation(self) -> Iterator[None]:
        """Wait until all live members have the changes of the block, or raise `TimedOutError`."""
        node = self.start().node
        _check_contact(node)
        yield
        node.wait_seen(peers="all", timeout=MAX_WAIT)
        # That wait also ends when the last member has failed.
        _check_contact(node)

    def close(self) -> None:
        """Close the node of this process. The next use starts another one."""
        _close(self._running)


def _is_ready(node: Node[bytes], timeout: float) -> bool:
    try:
        node.wait_ready(timeout)
    except TimedOutError:
        return False
    return True


def _check_contact(node: Node[bytes]) -> None:
    """Raise if the node is alone, although its seeds say that it should not be."""
    stats = node.stats()
    if stats["members_alive"] == 1 and stats["failing_seeds"] > 0:
        problems = "; ".join(node.report()["problems"])
        raise TimedOutError(f"no other member can confirm the change: {problems}")


def _close(by_process: dict[int, _Running[Any]]) -> None:
    if running := by_process.pop(os.getpid(), None):
        # Frameworks close their adapters while they shut down. The node has logged the loss.
        with contextlib.suppress(UnconfirmedError):
            running.node.close()
