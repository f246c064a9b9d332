"""Messages."""

import asyncio
import itertools
from typing import Any

import pytest
from common import exchange, run_concurrently

import plasmid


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


def test_threads_that_share_a_reader_get_each_message_once_and_in_order() -> None:
    host = plasmid.Host("a", encoding="json")
    messages, taken = host.messages(), []
    for number in range(20_000):
        host.broadcast("topic", number)
    host.close()

    def read() -> None:
        numbers: list[Any] = [one.value for one in itertools.islice(messages, 4000)]
        numbers += [one.value for one in messages.drain()]
        assert numbers == sorted(numbers)
        taken.extend(numbers)

    run_concurrently(read, read, read, read)
    assert sorted(taken) == list(range(20_000))


def test_drain_takes_all_waiting_messages_and_never_waits() -> None:
    host = plasmid.Host("a", encoding="json")
    messages = host.messages()
    assert messages.drain() == []
    for count in (1, 64, 65, 128, 300):
        for number in range(count):
            host.broadcast("topic", number)
        assert [one.value for one in [next(messages), *messages.drain()]] == list(range(count))
    for number in range(64):
        host.broadcast("topic", number)
    host.close()
    assert len(messages.drain()) == 64
    assert messages.drain() == []
    messages.close()
    assert messages.drain() == []


def test_a_close_keeps_the_messages_that_the_reader_has_fetched() -> None:
    host = plasmid.Host("a")
    with host.messages() as messages:
        for value in "abc":
            host.broadcast("topic", value)
        next(messages)
    assert [one.value for one in [next(messages), *messages.drain()]] == ["b", "c"]
