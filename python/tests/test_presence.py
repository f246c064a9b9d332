"""The status of participants, `last_heard`, `staleness` and acknowledged versions."""

import pytest
from common import exchange

import plasmid

# A time in 2030, so that the generations of new hosts are not ahead of it.
NOW = 1_900_000_000_000


def pair() -> tuple[plasmid.Host, plasmid.Host]:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    for host in (a, b):
        host["k"] = "v"
    return a, b


def test_participants_can_be_selected_by_status() -> None:
    hosts = [plasmid.Host(name) for name in "abcd"]
    for host in hosts:
        host["k"] = "v"
    for host in hosts[1:]:
        exchange(hosts[0], host)
    a, b, *_ = hosts
    b.leave()
    exchange(a, b)
    a.evict("c")
    assert a.participants() == a.participants("present") == ["a", "d"]
    assert a.participants(status="left") == ["b"]
    assert a.participants("evicted") == ["c"]
    assert a.participants(None) == ["a", "b", "c", "d"]
    assert [a.status(name) for name in "abcde"] == ["present", "left", "evicted", "present", None]
    assert repr(a).endswith("participants=2)")


def test_the_number_of_departed_participants_is_limited() -> None:
    host = plasmid.Host("a", departed=2)
    for number in range(5):
        other = plasmid.Host(number, generation=number + 1)
        other["k"] = "v"
        exchange(host, other)
        host.evict(number)
    assert host.participants("evicted") == ["3", "4"]
    assert host.forgotten == 3


def test_silent_participants_are_evicted_after_evict_after_ms() -> None:
    strict, patient = plasmid.Host("a", evict_after_ms=1000), plasmid.Host("c")
    other = plasmid.Host("b")
    other["k"] = "v"
    for host in (strict, patient):
        host.tick(NOW)
        exchange(host, other)
        # A long gap between two ticks does not count as silence of the peer.
        host.tick(NOW + 60_000)
        assert host.status("b") == "present"
        for passed in range(0, 2000, 200):
            host.tick(NOW + 60_000 + passed)
    assert strict.status("b") == "evicted"
    assert patient.status("b") == "present"


def test_without_a_clock_ages_are_unknown() -> None:
    a, b = pair()
    exchange(a, b)
    assert a.last_heard("b") is None
    assert a.staleness("b") is None


def test_last_heard_and_staleness_are_durations() -> None:
    a, b = pair()
    a.tick(NOW)
    b.tick(NOW)
    exchange(a, b)
    exchange(b, a)
    assert a.last_heard("b") == a.staleness("b") == 0
    a.tick(NOW + 70)
    assert a.last_heard("b") == a.staleness("b") == 70
    assert a.last_heard("a") == a.staleness("a") == 0
    assert a.last_heard("nobody") is None
    assert a.staleness("nobody") is None


def test_a_peer_acknowledges_in_its_own_messages() -> None:
    a, b = pair()
    assert a.acked_version("b") is None
    exchange(a, b)
    exchange(b, a)
    assert a.acked_version("b") == b.acked_version("a") == 1
    a["k"] = "w"
    assert a.acked_version("b") == 1
    exchange(b, a)
    exchange(b, a)
    assert a.acked_version("b") == 2
    assert a.acked_version("nobody") is None


def test_a_peer_that_only_answers_acknowledges_too() -> None:
    a, b = pair()
    silent = plasmid.Host("silent")
    for host in (b, silent):
        for version in range(1, 4):
            exchange(a, host)
            exchange(a, host)
            assert a.acked_version(host.id) == version == a.max_version()
            a["k"] = version
        exchange(a, host)
        # A host that is in sync still answers every Syn, with a short message that ends the round.
        for _ in range(6):
            answer = host.receive(a.initiate())
            assert 0 < len(answer) < 100
            assert not answer.again
            assert a.receive(answer) == b""
        a = plasmid.Host("a")
        a["k"] = "v"


def test_a_peer_without_a_copy_acknowledges_version_0() -> None:
    a, b = pair()
    a.receive(b.initiate())
    assert a.acked_version("b") == 0
    # After a new generation of either host, earlier acknowledgements do not count.
    exchange(a, b)
    exchange(a, b)
    assert a.acked_version("b") == 1
    a.renew()
    assert a.acked_version("b") is None
    exchange(a, b)
    exchange(a, b)
    assert a.acked_version("b") == 1
    again = plasmid.Host("b", generation=b.generation + 1)
    a.receive(again.initiate())
    assert a.acked_version("b") == 0


@pytest.mark.parametrize("status", ["", "gone", "Present"])
def test_an_unknown_status_is_refused(status: str) -> None:
    host = plasmid.Host("a")
    text = f"status is 'present' or 'left' or 'evicted', not '{status}'"
    with pytest.raises(ValueError, match=text):
        host.participants(status)  # type: ignore[arg-type]
