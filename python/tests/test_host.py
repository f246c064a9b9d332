"""The basic use of a host."""

import copy
import pickle
from typing import Any

import pytest
from common import exchange, state

import plasmid


def test_two_hosts_exchange_their_maps() -> None:
    a = plasmid.Host("a")
    b = plasmid.Host("b")
    a.set("k", "v")
    d = b.receive(a.initiate())
    a.receive(d)
    exchange(a, b)
    assert b.get("k", participant="a") == "v"


def test_every_set_has_a_new_version() -> None:
    host = plasmid.Host("a")
    assert host.max_version() == 0
    assert host.set("k", "1") == 1
    assert host.set("k", "1") == 2
    assert host.set("l", "2") == 3
    assert host.max_version() == 3
    assert host.history("k") == [(2, "1"), (1, "1")]
    assert host.history("absent") == []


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
    get: Any = host.get
    with pytest.raises(TypeError):
        get("limit", "100", "a")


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


def test_copies_are_read_like_the_hosts_own_map() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    b["l"] = "1"
    b["k"] = "2"
    b["k"] = "3"
    exchange(a, b)
    assert a.participants() == ["a", "b"]
    assert a.get("k", participant="b") == "3"
    assert a.history("k", participant="b") == [(3, "3"), (2, "2")]
    assert a.keys("b") == ["k", "l"]
    assert a.values("b") == ["3", "1"]
    assert a.items("b") == [("k", "3"), ("l", "1")]
    assert a.updates("b") == [(1, "l", "1"), (2, "k", "2"), (3, "k", "3")]
    assert a.max_version("b") == 3
    assert a.max_version("nobody") == 0
    assert a.items("nobody") == []
    assert a.updates("nobody") == []
    # Other hosts do not know a participant that has not written anything.
    assert b.participants() == ["b"]
    assert a.get("k") is None
    assert len(a) == 0


def test_the_empty_id_belongs_to_no_participant() -> None:
    host = plasmid.Host("a")
    host["k"] = "1"
    assert host.get("k", participant=b"") is None
    assert host.items("") == []


def test_without_history_hosts_keep_and_send_only_newest_values() -> None:
    short = plasmid.Host("a", state=plasmid.LocalState(history=False))
    long = plasmid.Host("b")
    for value in range(3):
        short["k"] = value
        long["k"] = value
    exchange(short, long)
    assert short.history("k") == [(3, "2")]
    assert short.history("k", participant="b") == [(3, "2")]
    assert long.history("k", participant="a") == [(3, "2")]
    assert long.history("k") == [(3, "2"), (2, "1"), (1, "0")]


def test_the_same_seed_produces_the_same_messages() -> None:
    def talk(seed: int) -> list[bytes]:
        hosts = [
            plasmid.Host(n, seed=seed, nonce=n, generation=1, ordering="breadth") for n in range(9)
        ]
        for host in hosts:
            for version in range(40):
                host[version] = "x" * 20
            exchange(hosts[0], host)
        late = plasmid.Host("late", seed=seed, nonce=99, generation=1)
        return [hosts[0].receive(late.initiate(600), 600) for _ in range(5)]

    assert talk(1) == talk(1)
    assert talk(1) != talk(2)


def test_hosts_without_a_seed_produce_different_messages() -> None:
    first, second = plasmid.Host("a"), plasmid.Host("a")
    assert first.generation != second.generation
    assert first.initiate() != second.initiate()


def test_the_generation_grows_with_time_and_is_an_option() -> None:
    # The bound is January 2020, in milliseconds since 1970.
    assert plasmid.Host("a").generation >> 16 > 1_577_836_800_000
    assert plasmid.Host("a", generation=7).generation == 7
    old, new = plasmid.Host("a", generation=1), plasmid.Host("a", generation=2)
    reader = plasmid.Host("r")
    old["k"], new["l"] = "old", "new"
    exchange(old, reader)
    exchange(new, reader)
    assert reader.items("a") == [("l", "new")]


def test_hosts_with_the_same_id_count_conflicts() -> None:
    one, two = plasmid.Host("a", generation=1), plasmid.Host("a", generation=1)
    one["k"], two["k"] = "1", "2"
    exchange(one, two)
    exchange(two, one)
    assert one.conflicts > 0
    assert two.conflicts > 0
    assert (one["k"], two["k"]) == ("1", "2")


def test_a_large_update_is_sent_in_fragments() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["large"] = bytes(5000)
    for _ in range(5):
        answer = a.receive(b.initiate(512), 512)
        assert 0 < len(answer) <= 512
        b.receive(answer, 512)
        assert b.max_version("a") == 0
    for _ in range(20):
        exchange(b, a, 512)
    assert b.get("large", participant="a") == "\0" * 5000


def test_a_large_update_is_sent_whole_if_the_budget_allows_it() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["large"] = bytes(5000)
    exchange(b, a, 512)
    assert b.max_version("a") == 0
    assert a.room_needed > 5000
    exchange(b, a, a.room_needed)
    assert b.get("large", participant="a") == "\0" * 5000


def test_the_largest_update_arrives() -> None:
    a, b = plasmid.Host("a", message_bytes=512), plasmid.Host("b", message_bytes=512)
    with pytest.raises(plasmid.LimitError) as caught:
        a["k"] = bytes(512)
    assert (caught.value.limit, caught.value.max) == ("message_bytes", 512)
    # The limit also counts the key and the length prefixes, so subtract that overhead.
    value = "\0" * (512 - (caught.value.value - 512))
    with pytest.raises(plasmid.LimitError):
        a["k"] = value + "\0"
    a["k"] = value
    for _ in range(3):
        exchange(b, a)
    assert b.get("k", participant="a") == value


def test_fragment_bytes_limits_unfinished_updates() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b", fragment_bytes=1000)
    a["large"] = bytes(5000)
    for _ in range(20):
        exchange(b, a, 512)
    assert b.max_version("a") == 0
    assert b.skipped > 0


def test_with_a_budget_of_0_there_is_no_answer() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"], b["k"] = "1", "2"
    syn_ack = b.receive(a.initiate())
    assert a.receive(syn_ack, 0) == b""
    assert a.get("k", participant="b") == "2"
    assert b.receive(a.initiate(), budget=0) == b""


def test_refused_updates_are_counted() -> None:
    small = plasmid.Host("a", keys_per_participant=2)
    large = plasmid.Host("b")
    for key in range(3):
        large[key] = "v"
    exchange(small, large)
    assert small.skipped == 1
    assert small.max_version("b") == 2


def test_an_empty_message_does_nothing() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"] = "v"
    b.receive(a.receive(b.receive(a.initiate())))
    assert a.receive(b"") == b""
    assert b.get("k", participant="a") == "v"


def test_messages_can_arrive_late_twice_and_in_any_order() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    messages = []
    for value in range(5):
        a["k"] = value
        messages.append(a.receive(b.initiate()))
    for message in [*reversed(messages), *messages, *messages]:
        b.receive(message, 0)
    assert state(b) == state(a)
    assert b.conflicts == a.conflicts == 0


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


def test_hosts_without_a_seed_choose_at_random() -> None:
    def ranges() -> list[bytes]:
        """Return Syns that are too small for the whole digest, so each covers a random range."""
        host = plasmid.Host("a", nonce=1, generation=1)
        for owner in owners:
            host.receive(owner.receive(host.initiate()))
        return [host.initiate(512) for _ in range(8)]

    owners = [plasmid.Host(f"owner-{number}", generation=1) for number in range(80)]
    for owner in owners:
        owner["key"] = "value"
    assert ranges() != ranges()


def test_default_nonces_differ() -> None:
    # Only the nonce differs between these two.
    a, twin = plasmid.Host("a", generation=1), plasmid.Host("a", generation=1)
    twin.receive(a.initiate())
    assert twin.conflicts == 1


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
    assert not b.receive(b"").again


def test_only_one_host_starts_another_round() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["large"], b["large"] = bytes(20_000), bytes(20_000)
    initiator, peer, message = a, b, a.initiate(1200)
    rounds = 0
    while message:
        rounds += 1
        answers = [peer.receive(message, 1200)]
        answers.append(initiator.receive(answers[0], 1200))
        answers.append(peer.receive(answers[1], 1200))
        wanting = [
            host for host, one in zip((peer, initiator, peer), answers, strict=True) if one.again
        ]
        assert len(wanting) <= 1
        message = b""
        for host in wanting:
            initiator, peer, message = host, a if host is b else b, host.initiate(1200)
    assert 15 < rounds < 30
    assert a.get("large", participant="b") == b.get("large", participant="a") == "\0" * 20_000
