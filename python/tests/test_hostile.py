"""Corrupt and random input. The host must refuse it, or accept it without harm."""

import pytest
from common import exchange, fuzz, observable_state, state, with_valid_checksum
from hypothesis import strategies as st

import plasmid


def sample_host() -> plasmid.Host:
    """Create a deterministic host with copies of two other participants."""
    host = plasmid.Host("a", seed=1, nonce=1, generation=1)
    for name in ("b", "c"):
        other = plasmid.Host(name, seed=2, nonce=2, generation=1)
        for key in range(4):
            other[key] = f"{name} {key}"
        exchange(host, other)
    host["k"] = "v"
    return host


def messages() -> list[bytes]:
    """Return a valid Syn, SynAck and Ack for the host of `sample_host`, with new updates."""
    peer = plasmid.Host("p", seed=3, nonce=3, generation=1)
    exchange(peer, sample_host())
    peer["news"] = "of p"
    other = plasmid.Host("c", seed=2, nonce=9, generation=2)
    other["news"] = "of c"
    exchange(peer, other)
    syn = peer.initiate()
    syn_ack = peer.receive(sample_host().initiate())
    ack = peer.receive(sample_host().receive(syn))
    return [syn, syn_ack, ack]


MESSAGES = messages()

# The errors that invalid input may raise.
REFUSALS = (
    plasmid.DecodeError,
    plasmid.ForeignError,
    plasmid.LimitError,
    plasmid.UnknownSecretError,
)


def check_harmless(host: plasmid.Host, message: bytes) -> None:
    """Check that the message leaves the host's own map intact, and changes nothing if refused."""
    own, before = host.updates(), observable_state(host)
    try:
        host.receive(message)
    except plasmid.Error as error:
        assert isinstance(error, REFUSALS)
        assert observable_state(host) == before
    assert host.updates() == own


def check_refused(host: plasmid.Host, message: bytes | bytearray) -> None:
    with pytest.raises(plasmid.DecodeError):
        host.receive(message)


@fuzz(st.binary(max_size=300))
def test_random_bytes_change_nothing(data: bytes) -> None:
    host = sample_host()
    check_harmless(host, data)
    check_harmless(host, with_valid_checksum(b"\x01" + data))


@fuzz(
    st.sampled_from(MESSAGES),
    st.lists(st.tuples(st.integers(0, 2**16), st.integers(1, 255)), min_size=1, max_size=4),
    st.booleans(),
)
def test_corrupted_messages_do_no_harm(
    message: bytes, flips: list[tuple[int, int]], fix_checksum: bool
) -> None:
    changed = bytearray(message)
    for at, mask in flips:
        changed[at % len(changed)] ^= mask
    check_harmless(
        sample_host(), with_valid_checksum(bytes(changed)) if fix_checksum else bytes(changed)
    )


def test_every_truncated_message_is_refused() -> None:
    for message in MESSAGES:
        host = sample_host()
        before = observable_state(host)
        # Start at 1: an empty message is valid, because it is the answer that ends a round.
        for length in range(1, len(message)):
            check_refused(host, message[:length])
            # With a correct checksum, a message that ends between two sections can be valid.
            check_harmless(sample_host(), with_valid_checksum(message[: length + 3]))
        assert observable_state(host) == before
        host.receive(message)


def test_every_flipped_bit_is_refused() -> None:
    for message in MESSAGES:
        host = sample_host()
        before = observable_state(host)
        for bit in range(len(message) * 8):
            changed = bytearray(message)
            changed[bit // 8] ^= 1 << bit % 8
            check_refused(host, changed)
        assert observable_state(host) == before


@fuzz(st.sampled_from([0, 1]), st.binary(max_size=300), st.integers(1, 7))
def test_random_bytes_on_a_stream_change_nothing(which: int, data: bytes, chunk: int) -> None:
    host = sample_host()
    end = host.create_stream(one_round=False) if which else host.exchange(one_round=False)
    own = host.updates()
    end.transmit()
    try:
        for at in range(0, len(data), chunk):
            end.receive(data[at : at + chunk])
    except plasmid.DecodeError:
        assert end.transmit() == b""
    except plasmid.LimitError as error:
        assert error.limit == "message_bytes"
    assert host.updates() == own
    # The host can still gossip with a correct peer.
    reader = plasmid.Host("r")
    exchange(reader, host)
    assert state(reader) == state(host)
