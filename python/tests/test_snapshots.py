"""`Host.snapshot` and `Host.restore`."""

from typing import Any

import pytest
from common import exchange, fuzz, observable_state, state, with_valid_checksum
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


def test_a_snapshot_contains_everything() -> None:
    host = full()
    restored = plasmid.Host.restore(host.snapshot())
    assert state(restored) == state(host)
    assert restored.id == "a"
    assert restored.participants(None) == host.participants(None)
    assert [restored.status(name) for name in "abcd"] == ["present", "present", "left", "evicted"]
    assert restored.gc_version() == host.gc_version() == 2
    assert restored.max_version() == host.max_version()
    assert host.set("more", "v") == restored.set("more", "v")
    for one in (host, restored):
        one.tick(1_900_000_000_000)
        assert "short" in one
        one.tick(1_900_000_000_005)
        assert "short" not in one


def test_a_restored_host_has_a_greater_generation() -> None:
    assert plasmid.Host.restore(SNAPSHOT).generation >> 16 > 1_577_836_800_000
    assert plasmid.Host.restore(SNAPSHOT, generation=1).generation > 5
    assert plasmid.Host.restore(SNAPSHOT, generation=70).generation >= 70
    host = full()
    reader = plasmid.Host("r")
    exchange(host, reader)
    host["lost"] = "v"
    exchange(host, reader)
    restored = plasmid.Host.restore(SNAPSHOT, generation=1)
    restored["found"] = "v"
    exchange(restored, reader)
    exchange(restored, reader)
    assert reader.items("a") == restored.items()
    assert ("found" in restored, "lost" in restored) == (True, False)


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


def test_limits_apply_to_changes_after_the_snapshot() -> None:
    host = full()
    host["k"], host["k"], host["l"] = "1", "2", "12345"
    data = host.snapshot()
    assert len(plasmid.Host.restore(data).history("k")) > 1
    restored = plasmid.Host.restore(data, state=plasmid.LocalState(history=False))
    assert [value for _, value in restored.history("k")] == ["2"]
    assert restored.history("k", participant="b") == [(3, "2")]
    assert restored.items() == host.items()
    # Restoring succeeds even if the snapshot exceeds the new limits.
    limits = {"value_bytes": 4, "keys_per_participant": 1, "state_bytes": 1, "participants": 1}
    small = plasmid.Host.restore(data, **limits)  # type: ignore[call-overload]
    assert state(small) == state(host)
    with pytest.raises(plasmid.LimitError) as caught:
        small["m"] = "v"
    assert caught.value.limit == "keys_per_participant"


def test_a_host_that_left_is_present_after_restore() -> None:
    host = full()
    host.leave()
    restored = plasmid.Host.restore(host.snapshot())
    assert (host.status("a"), restored.status("a"), restored.items()) == ("left", "present", [])
    restored["k"] = "v"
    exchange(restored, host)
    assert restored.items("b") == host.items("b") != []


def test_an_empty_host_can_be_restored() -> None:
    host = plasmid.Host.restore(plasmid.Host("a", cluster="red").snapshot(), cluster="red")
    assert (host.id, host.max_version(), host.participants()) == ("a", 0, ["a"])
    host["k"] = "v"


def test_a_snapshot_of_another_cluster_is_refused() -> None:
    with pytest.raises(plasmid.ForeignError):
        plasmid.Host.restore(SNAPSHOT, cluster="other")


def test_damaged_snapshots_are_refused() -> None:
    for length in range(len(SNAPSHOT)):
        with pytest.raises(plasmid.DecodeError):
            plasmid.Host.restore(SNAPSHOT[:length])
    for bit in range(len(SNAPSHOT) * 8):
        changed = bytearray(SNAPSHOT)
        changed[bit // 8] ^= 1 << bit % 8
        with pytest.raises(plasmid.Error) as caught:
            plasmid.Host.restore(changed)
        assert isinstance(caught.value, plasmid.DecodeError | plasmid.ForeignError)
    for other in (b"", b"x", full().initiate(), SNAPSHOT + b"\0", SNAPSHOT * 2):
        with pytest.raises(plasmid.DecodeError):
            plasmid.Host.restore(other)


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
