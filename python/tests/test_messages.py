"""Messages, and the layer for Django Channels."""

import asyncio
import runpy
import uuid
from collections.abc import AsyncIterator

import pytest
from common import ROOT, exchange
from django.conf import settings as django_settings  # type: ignore[import-untyped]

import plasmid
from plasmid.channels import ChannelLayer

# Otherwise Django raises an error in the tests that inspect all objects.
django_settings.configure()


def test_a_reader_gets_decoded_messages_and_gaps_and_ends_with_its_host() -> None:
    a, b = plasmid.Host("a", encoding="json"), plasmid.Host("b")
    messages = a.messages("chat/")
    a.broadcast("chat/1", None)
    exchange(a, b)
    b.send("a", "chat/2", "[1]")
    exchange(a, b)
    a.evict("b")
    a.close()
    assert [(type(one), *one) for one in messages] == [
        (plasmid.Message, "message", "chat/1", None, "a"),
        (plasmid.Message, "message", "chat/2", [1], "b"),
        (plasmid.Gap, "gap", None, None, "b"),
    ]


async def test_a_loop_times_out_waits_and_ends_when_its_reader_is_closed() -> None:
    host = plasmid.Host("a")
    with pytest.raises(plasmid.TimedOutError):
        next(host.messages(timeout=0))
    messages, loop = host.messages(), asyncio.get_running_loop()
    loop.call_later(0.01, host.broadcast, "topic", 17)
    values = []
    async for message in messages:
        values.append(message.value)
        loop.call_later(0.01, messages.close)
    assert values == ["17"]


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
