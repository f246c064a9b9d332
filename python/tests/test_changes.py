"""`Host.changes`: pages, cursors and the classes of changes."""

import copy
import pickle

import pytest
from common import exchange

import plasmid

RESET = plasmid.ParticipantChange("reset", "", None, None, 0, 0, False)


def test_a_cursor_can_be_any_bytes_like_object() -> None:
    host = plasmid.Host("a")
    _, cursor = host.changes()
    assert host.changes(bytearray(cursor))[0] == host.changes(memoryview(cursor))[0] == []


def test_a_page_has_at_most_limit_changes() -> None:
    host = plasmid.Host("a")
    for key in range(2000):
        host[key] = "v"
    assert len(host.changes()[0]) == 1024
    assert len(host.changes(limit=10)[0]) == 10


def test_an_empty_page_means_that_there_are_no_more_changes() -> None:
    # The case to hit: the filter empties the last page, while a participant of an earlier page has
    # changed. The order of participants depends on their ids, so try several ids.
    keys = []
    for number in range(20):
        host, other = plasmid.Host(number), plasmid.Host("other")
        for one in (host, other):
            one["x"], one["y"] = "1", "2"
        exchange(host, other)
        cursor = None
        for _ in range(2):
            changes, cursor = host.changes(cursor, limit=1, prefix="k")
            assert [change.kind for change in changes] == ["join"]
        host["k"] = "v"
        changes, cursor = host.changes(cursor, limit=1, prefix="k")
        keys.append([change.key for change in changes])
    assert keys == [["k"]] * 20


@pytest.mark.parametrize("cursor", [b"", b"x", bytes(40), b"\xff" * 100])
def test_an_invalid_cursor_causes_a_reset(cursor: bytes) -> None:
    host = plasmid.Host("a")
    host["k"] = "v"
    assert host.changes(cursor)[0] == [RESET, *host.changes()[0]]


def test_a_change_is_an_immutable_named_tuple() -> None:
    change = plasmid.SetChange("set", "a", "k", "7", version=3, generation=2, shared=False)
    assert isinstance(change, plasmid.SetChange)
    kind, participant, key, value, version, generation, shared = change
    assert (kind, participant, key, value) == ("set", "a", "k", "7")
    assert (version, generation) == (change.version, change.generation) == (3, 2)
    assert shared is change.shared is False
    assert {change} == {plasmid.SetChange("set", "a", "k", "7", 3, 2, False)}
    assert pickle.loads(pickle.dumps(change)) == copy.deepcopy(change) == change
    numbers = "version=3, generation=2, shared=False"
    assert repr(change) == f"SetChange(kind='set', participant='a', key='k', value='7', {numbers})"
    with pytest.raises(AttributeError):
        change.kind = "delete"  # type: ignore[misc, assignment]


def test_the_class_of_a_change_matches_its_kind() -> None:
    host = plasmid.Host("a")
    host["k"], host["l"] = "v", "w"
    first, cursor = host.changes()
    del host["k"]
    kinds = {change.kind: type(change) for change in first + host.changes(cursor)[0]}
    assert kinds == {
        "join": plasmid.ParticipantChange,
        "set": plasmid.SetChange,
        "delete": plasmid.DeleteChange,
    }
