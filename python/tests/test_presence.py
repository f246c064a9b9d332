"""The status of participants."""

import pytest
from common import exchange

import plasmid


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


@pytest.mark.parametrize("status", ["", "gone", "Present"])
def test_an_unknown_status_is_refused(status: str) -> None:
    host = plasmid.Host("a")
    text = f"status is 'present' or 'left' or 'evicted', not '{status}'"
    with pytest.raises(ValueError, match=text):
        host.participants(status)  # type: ignore[arg-type]
