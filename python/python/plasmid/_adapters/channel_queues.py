"""The queues and the groups behind the layer for Django Channels."""

import asyncio
import contextlib
import logging
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable

from ..errors import ClosedError

_log = logging.getLogger("plasmid")


class Queues:
    """The queues and the groups of one process. Any thread can use them."""

    def __init__(self, capacity: Callable[[str], int], expiry: float, group_expiry: float) -> None:
        self.token = uuid.uuid4().hex
        self._capacity, self._expiry, self._group_expiry = capacity, expiry, group_expiry
        self._lock = threading.Lock()
        # Each message and each member of a group has the time at which it expires.
        self._queues: dict[str, deque[tuple[float, bytes]]] = {}
        self._groups: dict[str, dict[str, float]] = {}
        self._waiting: dict[str, dict[asyncio.Event, asyncio.AbstractEventLoop]] = {}
        # The channels without an owner that this process has read.
        self._named: set[str] = set()
        # The channels whose consumers have ended. The next sweep takes them out of their groups.
        self._ended: set[str] = set()
        self._sweeps_at, self._is_closed = 0.0, False

    def is_own(self, channel: str) -> bool:
        return f".{self.token}!" in channel

    def is_read_here(self, channel: str) -> bool:
        return "!" not in channel or self.is_own(channel)

    def apply(self, verb: str, name: str, body: bytes) -> None:
        with self._lock:
            now = time.monotonic()
            self._sweep(now)
            if verb == "send" and self.is_read_here(name):
                self._put(name, body, now)
            elif verb == "group":
                for channel, end in self._groups.get(name, {}).items():
                    if self._is_member(channel, end, now):
                        self._put(channel, body, now)
            elif verb == "add" and self.is_read_here(body.decode()):
                self._groups.setdefault(name, {})[body.decode()] = now + self._group_expiry
            elif verb == "discard":
                self._groups.get(name, {}).pop(body.decode(), None)
            elif verb == "flush":
                self._queues, self._groups = {}, {}

    def free(self, channel: str) -> None:
        """Drop the messages of a channel that nobody will read again, and end its memberships."""
        with self._lock:
            self._queues.pop(channel, None)
            self._ended.add(channel)
            self._sweep(time.monotonic())

    def _is_member(self, channel: str, end: float, now: float) -> bool:
        return end > now and channel not in self._ended

    def _put(self, channel: str, body: bytes, now: float) -> None:
        queue = self._queues.setdefault(channel, deque())
        if len(queue) < self._capacity(channel):
            queue.append((now + self._expiry, body))
        elif self.is_own(channel) or channel in self._named:
            _log.warning("the channel %r is full, and drops a message", channel)
        if len(queue) == 1:
            self._wake(channel)

    def _wake(self, channel: str) -> None:
        for event, loop in self._waiting.get(channel, {}).items():
            # The loop may be closed.
            with contextlib.suppress(RuntimeError):
                loop.call_soon_threadsafe(event.set)

    def _sweep(self, now: float) -> None:
        """Free what has expired."""
        if now < self._sweeps_at:
            return
        self._sweeps_at = now + self._expiry / 4
        for queue in self._queues.values():
            while queue and queue[0][0] <= now:
                queue.popleft()
        self._queues = {name: queue for name, queue in self._queues.items() if queue}
        self._groups = {
            group: alive
            for group, members in self._groups.items()
            if (
                alive := {
                    one: end for one, end in members.items() if self._is_member(one, end, now)
                }
            )
        }
        self._ended.clear()

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            for channel in self._waiting:
                self._wake(channel)

    def _take(self, channel: str) -> bytes | None:
        with self._lock:
            while queue := self._queues.get(channel):
                end, body = queue.popleft()
                if end > time.monotonic():
                    return body
            if self._is_closed:
                raise ClosedError("the channel layer is closed")
            return None

    async def receive(self, channel: str) -> bytes:
        event = asyncio.Event()
        with self._lock:
            self._waiting.setdefault(channel, {})[event] = asyncio.get_running_loop()
            if "!" not in channel:
                self._named.add(channel)
        try:
            while (body := self._take(channel)) is None:
                await event.wait()
                event.clear()
            return body
        finally:
            with self._lock:
                del self._waiting[channel][event]
                if not self._waiting[channel]:
                    del self._waiting[channel]
