"""The two ends of a stream."""

import gc

import pytest
from common import pump

import plasmid


def test_gossip_does_nothing_at_the_responder() -> None:
    responder = plasmid.Host("a").exchange(one_round=False)
    responder.gossip()
    assert responder.transmit() == b""


def test_an_end_keeps_its_host_alive_and_shows_its_rounds() -> None:
    stream, responder = plasmid.Host("a").create_stream(), plasmid.Host("b").exchange()
    gc.collect()
    assert repr(stream) == "plasmid.Stream(rounds=0, finished=False)"
    pump(stream, responder)
    assert repr(stream) == "plasmid.Stream(rounds=1, finished=True)"
    assert repr(responder) == "plasmid.Exchange(rounds=1, finished=True)"


def test_transmit_returns_at_most_max_bytes() -> None:
    stream = plasmid.Host("a").create_stream()
    assert stream.transmit(0) == b""
    whole = [stream.transmit(3)]
    assert len(whole[0]) == 3
    whole.append(stream.transmit(2**64 - 1))
    assert stream.transmit() == b""
    assert len(b"".join(whole)) > 3


def test_a_frame_above_the_limit_is_refused_at_its_first_bytes() -> None:
    host = plasmid.Host("a")
    with pytest.raises(plasmid.LimitError) as caught:
        host.exchange().receive(b"\x81\x80\x10")
    error = caught.value
    assert (error.limit, error.value, error.max) == ("message_bytes", 262_145, 262_144)


@pytest.mark.parametrize("one_round", [True, False])
def test_a_connection_has_one_round_or_many(one_round: bool) -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    stream, responder = a.create_stream(one_round=one_round), b.exchange(one_round=one_round)
    for value in "12":
        b["k"] = value
        stream.gossip()
        pump(stream, responder)
    assert stream.finished is responder.finished is one_round
    assert a.get("k", participant="b") == ("1" if one_round else "2")


@pytest.mark.parametrize("method", ["create_stream", "exchange"])
def test_one_round_must_be_a_bool(method: str) -> None:
    with pytest.raises(TypeError) as caught:
        getattr(plasmid.Host("a"), method)(one_round=None)
    assert caught.value.__notes__ == ["while processing 'one_round'"]


@pytest.mark.parametrize("compression", [True, False])
def test_the_option_compression_shrinks_a_round(compression: bool) -> None:
    a = plasmid.Host("a", compression=compression)
    a["k"] = "v" * 50_000
    stream, responder = plasmid.Host("b", compression=True).create_stream(), a.exchange()
    sent = 0
    while data := stream.transmit():
        responder.receive(data)
        answer = responder.transmit()
        stream.receive(answer)
        sent += len(answer)
    assert stream.finished
    assert (sent < 50_000) is compression
