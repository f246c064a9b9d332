"""The two ends of a stream."""

import gc

import pytest
from common import observable_state, pump, state

import plasmid


def pair() -> tuple[plasmid.Host, plasmid.Host]:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"], b["l"] = "1", "2"
    return a, b


def test_in_pull_mode_only_the_initiator_receives_updates() -> None:
    a, b = pair()
    stream, responder = a.create_stream(), b.exchange()
    assert not stream.finished
    assert not responder.finished
    pump(stream, responder)
    assert stream.finished
    assert responder.finished
    assert stream.rounds == responder.rounds == 1
    assert a.get("l", participant="b") == "2"
    assert b.participants() == ["b"]
    stream.gossip()
    assert stream.transmit() == b""


@pytest.mark.parametrize("chunk", [1, 2, 7, None])
def test_in_push_pull_mode_both_ends_receive_updates(chunk: int | None) -> None:
    a, b = pair()
    pump(a.create_stream(mode="push-pull"), b.exchange(), chunk)
    assert state(a) == state(b) == {"a": [(1, "k", "1")], "b": [(1, "l", "2")]}


def test_a_connection_can_carry_many_rounds() -> None:
    a, b = pair()
    stream, responder = (
        a.create_stream(one_round=False, mode="push-pull"),
        b.exchange(one_round=False),
    )
    assert stream.transmit() == b""
    for number in range(5):
        a["k"], b["l"] = number, number
        stream.gossip()
        responder.gossip()
        pump(stream, responder)
        assert state(a) == state(b)
    assert stream.rounds == responder.rounds == 5
    assert not stream.finished
    assert not responder.finished


def test_the_next_round_starts_after_the_last_message() -> None:
    a, b = pair()
    stream, responder = (
        a.create_stream(one_round=False, mode="push-pull"),
        b.exchange(one_round=False),
    )
    stream.gossip()
    responder.receive(stream.transmit())
    stream.receive(responder.transmit())
    stream.gossip()
    # These are the Ack of the first round and the Syn of the second one.
    ack, syn = stream.transmit(), stream.transmit()
    assert ack
    assert syn
    assert stream.transmit() == b""
    assert responder.rounds == 0
    responder.receive(ack + syn)
    assert b.get("k", participant="a") == "1"
    stream.receive(responder.transmit())
    assert stream.rounds == 2
    pump(stream, responder)
    assert stream.rounds == responder.rounds == 2


def test_repr_contains_the_number_of_rounds() -> None:
    stream, responder = plasmid.Host("a").create_stream(), plasmid.Host("b").exchange()
    assert repr(stream) == "plasmid.Stream(rounds=0, finished=False)"
    pump(stream, responder)
    assert repr(stream) == "plasmid.Stream(rounds=1, finished=True)"
    assert repr(responder) == "plasmid.Exchange(rounds=1, finished=True)"


def test_transmit_returns_at_most_max_bytes() -> None:
    a, _ = pair()
    stream = a.create_stream()
    assert stream.transmit(0) == b""
    whole = [stream.transmit(3)]
    assert len(whole[0]) == 3
    whole.append(stream.transmit(2**64 - 1))
    assert stream.transmit() == b""
    assert len(b"".join(whole)) > 3


def test_an_error_ends_a_stream_and_changes_nothing() -> None:
    a, b = pair()
    stream, responder = a.create_stream(), b.exchange()
    responder.receive(stream.transmit())
    answer = bytearray(responder.transmit())
    answer[-1] ^= 1
    before = observable_state(a)
    for _ in range(2):
        with pytest.raises(plasmid.DecodeError):
            stream.receive(answer)
    assert stream.transmit() == b""
    assert not stream.finished
    assert observable_state(a) == before


def test_a_frame_above_the_limit_is_refused_at_its_first_bytes() -> None:
    host = plasmid.Host("a")
    with pytest.raises(plasmid.LimitError) as caught:
        host.exchange().receive(b"\x81\x80\x10")
    error = caught.value
    assert (error.limit, error.value, error.max) == ("message_bytes", 262_145, 262_144)


def test_a_stream_keeps_its_host_alive() -> None:
    ends = plasmid.Host("a").create_stream(), plasmid.Host("b").exchange()
    gc.collect()
    pump(*ends)
    assert ends[0].finished


def test_a_host_can_have_many_streams_at_once() -> None:
    a, _ = pair()
    others = [plasmid.Host(number) for number in range(20)]
    for other in others:
        other["k"] = "v"
    ends = [(other.create_stream(mode="push-pull"), a.exchange()) for other in others]
    while not all(stream.finished for stream, _ in ends):
        for stream, responder in ends:
            responder.receive(stream.transmit(5))
            stream.receive(responder.transmit(5))
    assert len(a.participants()) == 21
