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


@pytest.mark.parametrize("end", [True, False])
def test_end_selects_one_round_or_many_without_a_warning(end: bool) -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    stream, responder = a.create_stream(end=end), b.exchange(end=end)
    for value in "12":
        b["k"] = value
        stream.gossip()
        pump(stream, responder)
    assert stream.finished is responder.finished is end
    assert a.get("k", participant="b") == ("1" if end else "2")


@pytest.mark.parametrize("method", ["create_stream", "exchange"])
def test_end_and_one_round_exclude_each_other(method: str) -> None:
    call = getattr(plasmid.Host("a"), method)
    text = rf"{method}\(\) got both 'one_round' and 'end'"
    with pytest.raises(TypeError, match=text):
        call(one_round=True, end=True)
    with pytest.raises(TypeError, match=text):
        call(False, end=True)
    for name in ("end", "one_round"):
        with pytest.raises(TypeError) as caught:
            call(**{name: None})
        assert caught.value.__notes__ == [f"while processing '{name}'"]
