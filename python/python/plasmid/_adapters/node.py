"""How every adapter starts and ends its node."""

import asyncio
import contextlib
import dataclasses
import os
import threading
import time
import weakref
from collections.abc import Callable, Mapping
from typing import Any, Generic, TypeVar

from .._native import Node
from ..errors import TimedOutError
from . import uvicorn

_View = TypeVar("_View")

# No call waits for the cluster beyond this many seconds after the start of its node.
MAX_WAIT = 20.0
_STEP = 0.05
# A node that has received this many bytes is getting a state.
_MORE_THAN_REFUSALS = 65_536


@dataclasses.dataclass
class _Running(Generic[_View]):
    node: Node[bytes]
    view: _View
    started_at: float
    has_waited: bool = False


class AdapterNode(Generic[_View]):
    """Gives an adapter one node in each process. That ends with this object, or with the process.

    `attach` makes the adapter's view of a new node. Neither it nor the view may refer to the
    adapter, which would then never be freed. A new node has `patience` seconds to find its cluster.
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
        """Return the view of this process's node. The first call waits for the cluster."""
        running = self._running.get(os.getpid()) or self.start()
        if not running.has_waited:
            self._wait(running.node, running.started_at)
            running.has_waited = True
        return running.view

    async def view_async(self) -> _View:
        """Do the same as `view`, without blocking the event loop."""
        running = self._running.get(os.getpid())
        if running and running.has_waited:
            return running.view
        return await asyncio.to_thread(self.view)

    def close(self) -> None:
        """Close the node of this process. The next use starts another one."""
        _close(self._running)

    def _wait(self, node: Node[bytes], started_at: float) -> None:
        def allowed() -> float:
            stats = node.stats()
            has_source = stats["peers"] > 0 or stats["bytes_in"] > _MORE_THAN_REFUSALS
            is_loading = stats["behind_members"] > 0 or (has_source and stats["rounds"] == 0)
            return MAX_WAIT if is_loading else self._patience

        while time.monotonic() - started_at < allowed():
            with contextlib.suppress(TimedOutError):
                node.wait_ready(_STEP)
                return


def _close(by_process: dict[int, _Running[Any]]) -> None:
    if running := by_process.pop(os.getpid(), None):
        running.node.close()
