"""A channel layer for Django Channels. This module needs `pip install channels msgpack`."""

from ._adapters import extras

extras.require("channels")

import asyncio
import contextlib
import functools
import inspect
import logging
import threading
import uuid
import weakref
import zlib
from datetime import timedelta
from types import FrameType
from typing import Any, cast

import msgpack  # type: ignore[import-untyped]
from channels.consumer import AsyncConsumer  # type: ignore[import-untyped]
from channels.exceptions import ChannelFull, MessageTooLarge  # type: ignore[import-untyped]
from channels.layers import BaseChannelLayer  # type: ignore[import-untyped]

from ._adapters.channel_queues import Queues
from ._adapters.node import MAX_WAIT, AdapterNode
from ._arguments import seconds
from ._messages import Messages
from ._native import Node
from .errors import LimitError

__all__ = ["ChannelLayer"]

_PREFIX = "channels/"
# The start of a compressed message. MessagePack never uses this byte as a type.
_COMPRESSED = b"\xc1"
_log = logging.getLogger("plasmid")


class _Worker:
    """The node of one process. A thread reads it, because Django uses many event loops."""

    def __init__(self, layer: "ChannelLayer", node: Node[bytes]) -> None:
        # `layer` is a weak proxy. A bound method of it would keep the layer and its node for good.
        self.queues = Queues(
            lambda name: layer.get_capacity(name), layer.expiry, layer.group_expiry
        )
        self._node, self._token = node, self.queues.token.encode()
        messages = node.messages(_PREFIX)
        threading.Thread(target=self._read, args=[messages], name="plasmid", daemon=True).start()

    def _read(self, messages: Messages[bytes]) -> None:
        for message in messages:
            if message.kind == "gap":
                sender = message.sender.decode(errors="replace")
                named = repr(sender) if sender else "any member"
                _log.warning("the channel layer may have lost messages of %s", named)
            elif not message.value.startswith(self._token):
                topic = message.topic.decode(errors="replace").removeprefix(_PREFIX)
                verb, _, name = topic.partition("/")
                # Any member can write to this topic, and the layer can be gone.
                with contextlib.suppress(UnicodeDecodeError, ReferenceError):
                    self.queues.apply(verb, name, message.value[len(self._token) :])
        self.queues.close()

    def publish(self, verb: str, name: str, body: bytes, channel: str = "") -> None:
        """Apply an event here at once, and elsewhere unless it is about an own `channel`."""
        if not self.queues.is_own(channel):
            self._node.broadcast(f"{_PREFIX}{verb}/{name}", self._token + body)
        self.queues.apply(verb, name, body)

    def send(self, verb: str, name: str, message: dict[str, Any], channel: str = "") -> None:
        """Publish a message, and compress it if it is too large otherwise.

        Every layer must carry 1 MB of JSON. In MessagePack, its floats can take twice as much.
        """
        body = msgpack.packb(message)
        with contextlib.suppress(LimitError):
            self.publish(verb, name, body, channel)
            return
        try:
            self.publish(verb, name, _COMPRESSED + zlib.compress(body), channel)
        except LimitError as error:
            if error.limit != "value_bytes":
                raise
            from ._adapters.too_large import TooLargeError

            raise TooLargeError(*error.args) from None


class ChannelLayer(BaseChannelLayer):  # type: ignore[misc]
    """The backend `plasmid.channels.ChannelLayer`. Each process starts a node at its first use.

    The other keys of `CONFIG` are the options of `plasmid.Node.from_env`.
    """

    extensions = ("groups", "flush")
    ChannelFull = ChannelFull
    MessageTooLarge = MessageTooLarge

    if not hasattr(BaseChannelLayer, "require_valid_group_name"):
        # Channels up to 4.2.0 has other names for these.
        require_valid_channel_name = BaseChannelLayer.valid_channel_name
        require_valid_group_name = BaseChannelLayer.valid_group_name

    def __init__(
        self,
        cluster: str = "channels",
        expiry: float | timedelta = 60,
        group_expiry: float | timedelta = 86400,
        capacity: int = 65536,
        channel_capacity: dict[str, int] | None = None,
        **options: Any,
    ) -> None:
        super().__init__(expiry=seconds("expiry", expiry), capacity=capacity)
        self.channel_capacity = self.compile_capacities(channel_capacity or {})
        self.group_expiry = seconds("group_expiry", group_expiry)
        attach = functools.partial(_Worker, cast("ChannelLayer", weakref.proxy(self)))
        # A job that sends and ends before it has found its cluster would lose the message.
        self._node = AdapterNode(cluster, options, attach, patience=MAX_WAIT)

    def __repr__(self) -> str:
        return f"plasmid.channels.ChannelLayer({self._node!r})"

    async def new_channel(self, prefix: str = "specific") -> str:
        queues = (await self._node.view_async()).queues
        channel = f"{prefix}.{queues.token}!{uuid.uuid4().hex}"
        if _starts_a_consumer(inspect.currentframe()) and (task := asyncio.current_task()):
            task.add_done_callback(lambda _: queues.free(channel))
        return channel

    async def send(self, channel: str, message: dict[str, Any]) -> None:
        self.require_valid_channel_name(channel)
        (await self._node.view_async()).send("send", channel, message, channel)

    async def receive(self, channel: str) -> Any:
        self.require_valid_channel_name(channel)
        queues = (await self._node.view_async()).queues
        if not queues.is_read_here(channel):
            raise ValueError(f"the channel {channel!r} belongs to another process")
        body = await queues.receive(channel)
        if body.startswith(_COMPRESSED):
            body = zlib.decompress(body.removeprefix(_COMPRESSED))
        return msgpack.unpackb(body, strict_map_key=False)

    async def group_send(self, group: str, message: dict[str, Any]) -> None:
        self.require_valid_group_name(group)
        (await self._node.view_async()).send("group", group, message)

    async def group_add(self, group: str, channel: str) -> None:
        await self._change_group("add", group, channel)

    async def group_discard(self, group: str, channel: str) -> None:
        await self._change_group("discard", group, channel)

    async def _change_group(self, verb: str, group: str, channel: str) -> None:
        self.require_valid_group_name(group)
        self.require_valid_channel_name(channel)
        (await self._node.view_async()).publish(verb, group, channel.encode(), channel)

    async def flush(self) -> None:
        await asyncio.to_thread(self._flush)

    def _flush(self) -> None:
        worker = self._node.ready_view()
        with self._node.confirmation():
            worker.publish("flush", "", b"")

    async def close(self) -> None:
        """Close the node of this process. The next use starts another one."""
        await asyncio.to_thread(self._node.close)


def _starts_a_consumer(frame: FrameType | None) -> bool:
    """Return whether this call of `new_channel` makes the own channel of a consumer.

    Channels does not tell a layer when a consumer ends, but its task ends too. Other channels can
    outlive the task that made them. A cancelled `receive` proves nothing, as a timeout causes one.
    """
    while frame and frame.f_code.co_name == "new_channel":
        frame = frame.f_back
    if not frame or frame.f_code.co_name != "__call__":
        return False
    return isinstance(frame.f_locals.get("self"), AsyncConsumer)
