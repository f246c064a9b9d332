"""The layer for Django Channels."""

import asyncio
import contextlib
import random
import runpy
import threading
import uuid
from collections.abc import AsyncIterator
from typing import Any

import pytest
from asgiref.sync import async_to_sync
from channels.consumer import AsyncConsumer  # type: ignore[import-untyped]
from channels.exceptions import MessageTooLarge, StopConsumer  # type: ignore[import-untyped]
from channels.layers import get_channel_layer  # type: ignore[import-untyped]
from common import ROOT, TIMEOUT, wait_until
from django.conf import settings as django_settings  # type: ignore[import-untyped]
from django.test import override_settings  # type: ignore[import-untyped]

import plasmid
from plasmid.channels import ChannelLayer

django_settings.configure()


@pytest.fixture
async def layers() -> AsyncIterator[list[ChannelLayer]]:
    settings = runpy.run_path(str(ROOT / "examples/recipes/channel_layer.py"))["CHANNEL_LAYERS"]
    assert settings["default"]["BACKEND"] == f"{ChannelLayer.__module__}.{ChannelLayer.__name__}"
    changes = {"cluster": uuid.uuid4().hex, "channel_capacity": {"tiny.*": 1}}
    both = [ChannelLayer(**settings["default"]["CONFIG"] | changes) for _ in range(2)]
    yield both
    for layer in both:
        await layer.close()


async def test_two_channel_layers_share_their_groups(layers: list[ChannelLayer]) -> None:
    one, other = layers
    near, far = await one.new_channel(), await other.new_channel()
    for channel in (near, far):
        await one.group_add("room", channel)
    await one.group_send("room", {"type": "first", "bytes": b"\xff"})
    await one.group_discard("room", far)
    await one.group_send("room", {"type": "second"})
    await one.send(far, {"type": "direct"})
    assert (
        await other.receive(far) == await one.receive(near) == {"type": "first", "bytes": b"\xff"}
    )
    assert await other.receive(far) == {"type": "direct"}
    assert await one.receive(near) == {"type": "second"}
    with pytest.raises(ValueError, match="another process"):
        await one.receive(far)


async def test_a_megabyte_of_json_arrives_but_more_may_not(layers: list[ChannelLayer]) -> None:
    one, other = layers
    channel, rng = await other.new_channel(), random.Random(1)
    # With its comma, each of these has at most 8 bytes in JSON.
    floats = {"type": "line", "data": [round(rng.random(), 5) for _ in range(131_000)]}
    await one.send(channel, floats)
    assert await other.receive(channel) == floats
    with pytest.raises(MessageTooLarge, match="value_bytes") as caught:
        await one.group_send("room", {"type": "line", "data": rng.randbytes(2**20)})
    assert isinstance(caught.value, plasmid.LimitError)


async def test_a_flush_empties_the_groups_of_another_layer(layers: list[ChannelLayer]) -> None:
    one, other = layers
    channel = await other.new_channel()
    await other.group_add("room", channel)
    await one.flush()
    await one.group_send("room", {"type": "unseen"})
    await one.send(channel, {"type": "direct"})
    assert await other.receive(channel) == {"type": "direct"}


async def test_a_flush_that_reaches_no_seed_fails(cluster: str) -> None:
    layer = ChannelLayer(cluster, seeds=[":1"])
    with pytest.raises(plasmid.TimedOutError, match="refuses"):
        await layer.flush()
    await layer.close()


async def test_a_full_channel_warns(
    layers: list[ChannelLayer], caplog: pytest.LogCaptureFixture
) -> None:
    channel = await layers[0].new_channel("tiny")
    for kind in ("kept", "dropped"):
        await layers[0].send(channel, {"type": kind})
    assert await layers[0].receive(channel) == {"type": "kept"}
    assert "is full" in caplog.text


async def test_closing_a_layer_ends_a_receive(layers: list[ChannelLayer]) -> None:
    waiting = asyncio.ensure_future(layers[0].receive(await layers[0].new_channel()))
    await asyncio.sleep(0)
    await layers[0].close()
    with pytest.raises(plasmid.ClosedError):
        await waiting


async def test_an_invalid_name_is_refused(layers: list[ChannelLayer]) -> None:
    for send in (layers[0].send, layers[0].group_send):
        with pytest.raises(TypeError, match="name must be"):
            await send("a b", {"type": "line"})


class Member(AsyncConsumer):  # type: ignore[misc]
    async def dispatch(self, event: dict[str, Any]) -> None:
        # The inherited method starts a thread for the database, which would outlive the test.
        await getattr(self, event["type"])(event)

    async def join(self, event: dict[str, Any]) -> None:
        await self.channel_layer.group_add("room", self.channel_name)
        event["joined"].set()

    async def fail(self, _event: object) -> None:
        raise ValueError

    async def stop(self, _event: object) -> None:
        raise StopConsumer


@pytest.mark.parametrize("end", ["fail", "stop", "cancel"])
async def test_an_ended_consumer_leaves_no_queue_and_no_membership(
    layers: list[ChannelLayer], end: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    layer, events, joined = layers[0], asyncio.Queue[Any](), asyncio.Event()
    monkeypatch.setattr("channels.consumer.get_channel_layer", lambda _: layer)

    async def serve() -> None:
        with contextlib.suppress(ValueError, asyncio.CancelledError):
            await Member()({}, events.get, None)

    task = asyncio.create_task(serve())
    events.put_nowait({"type": "join", "joined": joined})
    await joined.wait()
    if end == "cancel":
        task.cancel()
    else:
        for kind in (end, "unread"):
            await layer.group_send("room", {"type": kind})
    await task
    await layer.group_send("room", {"type": "late"})
    queues = layer._node.view().queues
    assert not queues._queues
    queues._sweep(queues._sweeps_at)
    assert (queues._groups, queues._ended) == ({}, set())


async def test_another_channel_outlives_its_task_and_a_timeout(layers: list[ChannelLayer]) -> None:
    layer = layers[0]

    async def prepare() -> str:
        channel = await layer.new_channel()
        await layer.group_add("room", channel)
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(layer.receive(channel), 0.01)
        return channel

    channel = await asyncio.create_task(prepare())
    await asyncio.sleep(0)
    await layer.group_send("room", {"type": "kept"})
    assert await asyncio.wait_for(layer.receive(channel), TIMEOUT) == {"type": "kept"}


def test_the_node_of_a_layer_ends_with_overridden_settings(
    node: plasmid.Node, cluster: str
) -> None:
    layer = {"BACKEND": "plasmid.channels.ChannelLayer", "CONFIG": {"cluster": cluster}}
    threads = set(threading.enumerate())
    with override_settings(CHANNEL_LAYERS={"default": layer}):
        async_to_sync(get_channel_layer().group_send)("room", {"type": "line"})
        wait_until(lambda: len(node.members()) == 2)
    wait_until(lambda: len(node.members()) == 1 and set(threading.enumerate()) <= threads)
