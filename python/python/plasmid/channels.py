"""A channel layer for Django Channels. This module needs `pip install channels msgpack`."""

import asyncio
import contextlib
import logging
import os
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable
from typing import Any

import msgpack  # type: ignore[import-untyped]
from channels.layers import BaseChannelLayer  # type: ignore[import-untyped]

from ._messages import Messages
from ._native import Node
from .errors import ClosedError, TimedOutError

__all__ = ["ChannelLayer"]

_PREFIX = "channels/"
_READY_TIMEOUT = 20.0
_log = logging.getLogger("plasmid")


class _Channels:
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
                    if end > now:
                        self._put(channel, body, now)
            elif verb == "add" and self.is_read_here(body.decode()):
                self._groups.setdefault(name, {})[body.decode()] = now + self._group_expiry
            elif verb == "discard":
                self._groups.get(name, {}).pop(body.decode(), None)
            elif verb == "flush":
                self._queues, self._groups = {}, {}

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
            if (alive := {channel: end for channel, end in members.items() if end > now})
        }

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


class _Worker:
    """The node of one process. A thread reads it, because Django uses many event loops."""

    def __init__(self, node: Node[bytes], channels: _Channels) -> None:
        self.node, self.channels, self.pid = node, channels, os.getpid()
        self._token = channels.token.encode()
        messages = node.messages(_PREFIX)
        threading.Thread(target=self._read, args=[messages], name="plasmid", daemon=True).start()
        with contextlib.suppress(TimedOutError):
            node.wait_ready(_READY_TIMEOUT)

    def _read(self, messages: Messages[bytes]) -> None:
        for message in messages:
            if message.kind == "gap":
                sender = message.sender.decode(errors="replace")
                _log.warning("the channel layer may have lost messages of %r", sender)
            elif not message.value.startswith(self._token):
                topic = message.topic.decode(errors="replace").removeprefix(_PREFIX)
                verb, _, name = topic.partition("/")
                with contextlib.suppress(UnicodeDecodeError):
                    self.channels.apply(verb, name, message.value[len(self._token) :])
        self.channels.close()

    def publish(self, verb: str, name: str, body: bytes, channel: str = "") -> None:
        """Apply an event here at once, and elsewhere unless it is about an own `channel`."""
        if not self.channels.is_own(channel):
            self.node.broadcast(f"{_PREFIX}{verb}/{name}", self._token + body)
        self.channels.apply(verb, name, body)


class ChannelLayer(BaseChannelLayer):  # type: ignore[misc]
    """The backend `plasmid.channels.ChannelLayer`. Each process starts a node at its first use.

    The other keys of `CONFIG` are the options of `plasmid.Node.from_env`.
    """

    extensions = ("groups", "flush")

    def __init__(
        self,
        cluster: str = "channels",
        expiry: float = 60,
        group_expiry: float = 86400,
        capacity: int = 65536,
        channel_capacity: dict[str, int] | None = None,
        **options: Any,
    ) -> None:
        super().__init__(expiry=expiry, capacity=capacity)
        self.channel_capacity = self.compile_capacities(channel_capacity or {})
        self.group_expiry, self._cluster, self._options = group_expiry, cluster, options
        self._worker: _Worker | None = None
        # A child must not wait for a lock that a thread of its parent has held.
        self._locks: dict[int, threading.Lock] = {}

    def _start(self) -> _Worker:
        with self._locks.setdefault(os.getpid(), threading.Lock()):
            if not self._worker or self._worker.pid != os.getpid():
                node = Node.from_env(self._cluster, encoding="bytes", **self._options)
                channels = _Channels(self.get_capacity, self.expiry, self.group_expiry)
                self._worker = _Worker(node, channels)
            return self._worker

    async def _started(self) -> _Worker:
        if self._worker and self._worker.pid == os.getpid():
            return self._worker
        return await asyncio.to_thread(self._start)

    async def new_channel(self, prefix: str = "specific") -> str:
        return f"{prefix}.{(await self._started()).channels.token}!{uuid.uuid4().hex}"

    async def send(self, channel: str, message: dict[str, Any]) -> None:
        self.require_valid_channel_name(channel)
        (await self._started()).publish("send", channel, msgpack.packb(message), channel)

    async def receive(self, channel: str) -> Any:
        self.require_valid_channel_name(channel)
        channels = (await self._started()).channels
        if not channels.is_read_here(channel):
            raise ValueError(f"the channel {channel!r} belongs to another process")
        return msgpack.unpackb(await channels.receive(channel), strict_map_key=False)

    async def group_send(self, group: str, message: dict[str, Any]) -> None:
        self.require_valid_group_name(group)
        (await self._started()).publish("group", group, msgpack.packb(message))

    async def group_add(self, group: str, channel: str) -> None:
        await self._change_group("add", group, channel)

    async def group_discard(self, group: str, channel: str) -> None:
        await self._change_group("discard", group, channel)

    async def _change_group(self, verb: str, group: str, channel: str) -> None:
        self.require_valid_group_name(group)
        self.require_valid_channel_name(channel)
        (await self._started()).publish(verb, group, channel.encode(), channel)

    async def flush(self) -> None:
        (await self._started()).publish("flush", "", b"")

    async def close(self) -> None:
        """Close the node of this process. The next use starts another one."""
        worker, self._worker = self._worker, None
        if worker and worker.pid == os.getpid():
            await asyncio.to_thread(worker.node.close)
