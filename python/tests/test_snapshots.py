"""`Host.snapshot` and `Host.restore`."""

from typing import Any

import pytest
from common import exchange, fuzz, observable_state, with_valid_checksum
from hypothesis import strategies as st

import plasmid


def full() -> plasmid.Host:
    """Create a host with everything that a snapshot can contain."""
    host = plasmid.Host("a", generation=5, seed=1, nonce=1, auto_compact=False)
    others = [plasmid.Host(name, generation=1, seed=2, nonce=2) for name in "bcd"]
    for one in (host, *others):
        for value in range(3):
            one["k"] = value
        exchange(host, one)
    host.delete("k")
    others[1].leave()
    exchange(host, others[1])
    host.evict("d")
    with host.batch() as batch:
        batch.set("l", "v")
        batch.set("m", "v")
    host.compact(2)
    host.set("short", "v", ttl_ms=5)
    return host


SNAPSHOT = full().snapshot()


def test_a_restored_host_has_a_greater_generation() -> None:
    assert plasmid.Host.restore(SNAPSHOT).generation >> 16 > 1_577_836_800_000
    assert plasmid.Host.restore(SNAPSHOT, generation=1).generation > 5
    assert plasmid.Host.restore(SNAPSHOT, generation=70).generation >= 70


def test_restore_takes_the_options_of_a_host() -> None:
    options: dict[str, Any] = {"ordering": "breadth", "cluster": "", "value_bytes": 4, "seed": 1}
    host = plasmid.Host.restore(
        bytearray(SNAPSHOT), state=plasmid.LocalState(history=False), **options
    )
    with pytest.raises(plasmid.LimitError):
        host["k"] = "12345"
    host["n"], host["n"] = "1", "2"
    assert [value for _, value in host.history("n")] == ["2"]
    restore: Any = plasmid.Host.restore
    for wrong in ({"id": "b"}, {"colour": "red"}):
        text = rf"Host.restore\(\) got an unexpected keyword argument '{next(iter(wrong))}'"
        with pytest.raises(TypeError, match=text):
            restore(SNAPSHOT, **wrong)
    with pytest.raises(TypeError):
        restore(SNAPSHOT, "b")
    with pytest.raises(TypeError):
        restore()


def check_usable(host: plasmid.Host) -> None:
    """Check that a host works: reading, writing, gossip, snapshots and leaving."""
    for participant in host.participants(None):
        versions = [version for version, _, _ in host.updates(participant)]
        assert versions == sorted(versions)
        assert max(versions, default=0) <= host.max_version(participant) < 2**60
        assert (host.gc_version(participant) or 0) <= host.max_version(participant)
        assert dict(host.items(participant)).keys() == set(host.keys(participant))
        if host.status(participant) != "present":
            assert host.updates(participant) == []
    again = plasmid.Host.restore(host.snapshot())
    assert observable_state(again) == observable_state(host)
    changes, cursor = host.changes()
    assert [c.participant for c in changes if c.key is None] == [
        *dict.fromkeys(change.participant for change in changes)
    ]
    if host.status(host.id) != "present":
        host.renew()
    host["own"] = "v"
    peer = plasmid.Host("of nobody else")
    peer["own"] = "v"
    # Set the clock. With the time in a corrupted snapshot, the host could refuse the peer's
    # generation as too far ahead.
    now = 1_900_000_000_000
    host.tick(now)
    for _ in range(3):
        exchange(peer, host, 600)
        exchange(host, peer)
    assert peer.participants(None) == host.participants(None)
    # Compare only the newest values: the history in a corrupted snapshot can have more replaced
    # values than its versions allow.
    for participant in host.participants():
        assert peer.items(participant) == host.items(participant)
    host.set("short", "v", ttl_ms=5)
    host.tick(now + 10_000_000_000)
    host.compact()
    assert "short" not in host
    exchange(peer, host)
    host.leave()
    exchange(peer, host)
    assert peer.status(host.id) == "left"
    assert host.changes(cursor)[0]


@fuzz(
    st.lists(st.tuples(st.integers(0, 2**16), st.integers(1, 255)), min_size=1, max_size=4),
    st.binary(max_size=40),
)
def test_a_corrupted_snapshot_is_refused_or_gives_a_usable_host(
    flips: list[tuple[int, int]], junk: bytes
) -> None:
    changed = bytearray(SNAPSHOT)
    for at, mask in flips:
        changed[at % len(changed)] ^= mask
    for data in (
        bytes(changed),
        with_valid_checksum(bytes(changed)),
        junk,
        with_valid_checksum(SNAPSHOT[:8] + junk + bytes(4)),
        with_valid_checksum(SNAPSHOT[: len(junk) - 44] + junk),
    ):
        try:
            host = plasmid.Host.restore(data)
        except (plasmid.DecodeError, plasmid.ForeignError, plasmid.LimitError):
            continue
        # With a correct checksum, changed bytes can be a valid snapshot. Then the host must work.
        check_usable(host)
