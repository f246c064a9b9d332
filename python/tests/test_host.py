"""The basic use of a host."""

import copy
import pickle
from collections.abc import Callable
from typing import Any

import pytest
from common import exchange

import plasmid


def test_a_host_is_a_mapping_of_its_own_keys() -> None:
    host = plasmid.Host("a")
    assert host  # even if it is empty
    host["l"] = "2"
    host["k"] = "1"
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


@pytest.mark.parametrize("id", ["nobody", "", b""])
def test_an_unknown_or_empty_id_has_no_keys(id: str | bytes) -> None:
    host = plasmid.Host("a")
    host["k"] = "1"
    assert host.get("k", participant=id) is None
    assert host.get("k", 100, participant=id) == 100
    assert host.items(id) == []
    assert host.updates(id) == []


def test_an_evicted_participant_does_not_count_as_present() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    b["k"] = "v"
    exchange(a, b)
    assert repr(a).endswith("participants=2)")
    a.evict("b")
    assert a.participants("present") == ["a"]
    assert repr(a).endswith("participants=1)")


def test_the_default_generation_grows_with_time() -> None:
    # The bound is January 2020, in milliseconds since 1970.
    for host in plasmid.Host("a"), plasmid.Host.restore(plasmid.Host("a", generation=5).snapshot()):
        assert host.generation >> 16 > 1_577_836_800_000


def test_repr_contains_the_id_and_the_version() -> None:
    host = plasmid.Host("it's")
    host["k"] = "1"
    assert repr(host) == """plasmid.Host("it's", max_version=1, participants=1)"""
    assert repr(plasmid.LocalState()) == "plasmid.LocalState(history=True)"


@pytest.mark.parametrize("protocol", range(pickle.HIGHEST_PROTOCOL + 1))
def test_a_host_cannot_be_pickled(protocol: int) -> None:
    with pytest.raises(TypeError, match="cannot be pickled or copied"):
        pickle.dumps(plasmid.Host("a"), protocol)


@pytest.mark.parametrize("copier", [copy.copy, copy.deepcopy, pickle.dumps])
def test_a_host_and_its_parts_cannot_be_copied(copier: Callable[[object], object]) -> None:
    host = plasmid.Host("a")
    with pytest.raises(TypeError, match="cannot be pickled or copied"):
        copier(host)
    for part in (host.shared, host.create_stream(), host.exchange()):
        with pytest.raises(TypeError):
            copier(part)


def test_local_state_has_value_semantics() -> None:
    state = plasmid.LocalState(history=False)
    assert state == plasmid.LocalState(False)
    assert state != plasmid.LocalState()
    assert hash(state) == hash(plasmid.LocalState(False))
    assert pickle.loads(pickle.dumps(state)) == copy.deepcopy(state) == state
    with pytest.raises(AttributeError):
        state.history = True  # type: ignore[misc]


def test_an_answer_is_bytes_with_a_flag() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["large"] = bytes(5000)
    unfinished, empty = b.receive(a.receive(b.initiate(1200), 1200), 1200), b.receive(b"")
    assert (unfinished.again, empty.again, empty) == (True, False, b"")
    for answer in unfinished, empty:
        assert isinstance(answer, plasmid.Answer)
        assert type(pickle.loads(pickle.dumps(answer))) is type(answer)


def test_restore_takes_the_options_of_a_host() -> None:
    options: dict[str, Any] = {"ordering": "breadth", "cluster": "", "value_bytes": 4, "seed": 1}
    host = plasmid.Host.restore(bytearray(plasmid.Host("a").snapshot()), **options)
    with pytest.raises(plasmid.LimitError):
        host["k"] = "12345"
