"""The basic use of a host."""

import copy
import pickle
from typing import Any

import pytest
from common import exchange

import plasmid


def test_a_missing_key_is_none_or_raises_a_key_error() -> None:
    host = plasmid.Host("a")
    assert host.get("absent") is None
    assert host.get("absent", participant="nobody") is None
    with pytest.raises(KeyError) as caught:
        host["absent"]
    assert caught.value.args == ("absent",)


def test_get_has_a_default_like_that_of_a_dict() -> None:
    host = plasmid.Host("a")
    assert host.get("limit", "100") == "100"
    assert host.get("limit", 100, participant="nobody") == 100
    host["limit"] = 7
    assert host.get("limit", "100") == "7"


def test_one_call_returns_a_key_of_every_participant() -> None:
    hosts = [plasmid.Host(name) for name in "abc"]
    for load, host in enumerate(hosts[1:]):
        host["load"] = load
        exchange(hosts[0], host)
    assert hosts[0].get_from_all("load") == {"b": "0", "c": "1"}
    assert hosts[0].get_from_all("absent") == {}


def test_a_host_is_a_mapping_of_its_own_keys() -> None:
    host = plasmid.Host("a")
    assert host  # even if it is empty
    host["l"] = "2"
    host["k"] = "1"
    assert host["k"] == "1"
    assert "k" in host
    assert "absent" not in host
    assert len(host) == 2
    assert list(host) == host.keys() == ["k", "l"]
    assert host.values() == ["1", "2"]
    assert host.items() == [("k", "1"), ("l", "2")]
    assert dict(host) == {"k": "1", "l": "2"}
    # Unlike a dict, a host does not support reversed().
    with pytest.raises(TypeError, match="not reversible"):
        reversed(host)


def test_a_host_can_change_during_an_iteration() -> None:
    host = plasmid.Host("a")
    host["k"] = "1"
    for key in host:
        host[key + "'"] = "2"
    assert len(host) == 2


def test_the_empty_id_belongs_to_no_participant() -> None:
    host = plasmid.Host("a")
    host["k"] = "1"
    assert host.get("k", participant=b"") is None
    assert host.items("") == []
    assert host.updates("") == []


def test_an_evicted_participant_does_not_count_as_present() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    b["k"] = "v"
    exchange(a, b)
    assert repr(a).endswith("participants=2)")
    a.evict("b")
    assert a.participants("present") == ["a"]
    assert repr(a).endswith("participants=1)")


def test_the_generation_grows_with_time_and_is_an_option() -> None:
    # The bound is January 2020, in milliseconds since 1970.
    assert plasmid.Host("a").generation >> 16 > 1_577_836_800_000
    assert plasmid.Host("a", generation=7).generation == 7


def test_repr_contains_the_id_and_the_version() -> None:
    host = plasmid.Host("it's")
    host["k"] = "1"
    assert repr(host) == """plasmid.Host("it's", max_version=1, participants=1)"""
    assert repr(plasmid.LocalState()) == "plasmid.LocalState(history=True)"


@pytest.mark.parametrize("protocol", range(pickle.HIGHEST_PROTOCOL + 1))
def test_a_host_cannot_be_pickled(protocol: int) -> None:
    with pytest.raises(TypeError, match="cannot be pickled or copied"):
        pickle.dumps(plasmid.Host("a"), protocol)


def test_hosts_and_streams_cannot_be_copied() -> None:
    host = plasmid.Host("a")
    for copier in (copy.copy, copy.deepcopy):
        with pytest.raises(TypeError, match="cannot be pickled or copied"):
            copier(host)
    for end in (host.create_stream(), host.exchange()):
        with pytest.raises(TypeError):
            pickle.dumps(end)


def test_local_state_has_value_semantics() -> None:
    state = plasmid.LocalState(history=False)
    assert state == plasmid.LocalState(False)
    assert state != plasmid.LocalState()
    assert hash(state) == hash(plasmid.LocalState(False))
    assert pickle.loads(pickle.dumps(state)) == copy.deepcopy(state) == state
    with pytest.raises(AttributeError):
        state.history = True  # type: ignore[misc]


def test_again_is_true_while_the_peer_has_more_updates() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["large"] = bytes(5000)
    rounds = 0
    again = True
    while again:
        rounds += 1
        answer = b.receive(a.receive(b.initiate(1200), 1200), 1200)
        assert isinstance(answer, plasmid.Answer)
        assert type(pickle.loads(pickle.dumps(answer))) is type(answer)
        again = answer.again
    assert 4 < rounds < 10
    assert b.get("large", participant="a") == "\0" * 5000
    assert b.receive(b"") == b""
    assert not b.receive(b"").again


SNAPSHOT = plasmid.Host("a", generation=5).snapshot()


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
