"""The types of arguments that the package accepts, and the errors for all others."""

import array
import enum
import re
from collections.abc import Callable
from operator import setitem
from typing import Any

import pytest
from common import exchange

import plasmid

# Without their types, these also take the arguments that a type checker refuses.
Host: Any = plasmid.Host
Node: Any = plasmid.Node
HOST = Host("a")
SNAPSHOT = HOST.snapshot()


class Shape(enum.IntEnum):
    ROUND = 7


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (b"k", "k"),
        (bytearray(b"k"), "k"),
        (memoryview(b"k"), "k"),
        (memoryview(b"k.e.y.")[::2], "key"),
        (array.array("B", b"key"), "key"),
        ("k", "k"),
        ("schlüssel", "schlüssel"),
        ("a\0b", "a\0b"),
        (b"\xff\x00", "\udcff\0"),
        ("\udcff", "\udcff"),
        (0, "0"),
        (-42, "-42"),
        (2**80, "1208925819614629174706176"),
        (Shape.ROUND, "7"),
    ],
)
def test_ids_keys_and_values_can_be_text_bytes_or_ints(given: Any, expected: str) -> None:
    assert plasmid.Host(given, cluster=None).id == expected
    host = plasmid.Host("a", cluster=given)
    host[given] = given
    assert host.items() == [(expected, expected)]
    assert host.get(given, participant="a") == host[given] == expected
    assert host.get_from_all(given) == {"a": expected}
    assert given in host
    assert host.history(given) == [(1, expected)]
    assert [change.key for change in host.changes(prefix=given)[0]] == [None, expected]
    plasmid.Host("b", cluster=expected).receive(host.initiate())
    del host[given]
    with host.batch() as batch:
        batch.set(given, given)
    assert host.delete(given) == 4
    other = plasmid.Host(given, cluster=given)
    other["k"] = "v"
    exchange(host, other)
    assert host.status(given) == "present"
    assert host.acked_version(given) is None
    exchange(other, host)
    assert host.acked_version(given) == 4
    assert None not in (host.last_heard(given), host.staleness(given))
    assert host.evict(given) == 5

    shared = plasmid.Host("a").shared
    shared[given] = given
    assert given in shared
    assert shared[given] == shared.get(given) == shared.setdefault(given, "other") == expected
    assert shared == {expected: expected}
    assert shared.pop(given) == expected


class Real(float):
    def __repr__(self) -> str:
        return "real"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (b"", ""),
        (0.93, "0.93"),
        (1e100, "1e+100"),
        (-0.0, "-0.0"),
        (float("inf"), "inf"),
        (float("nan"), "nan"),
        (Real(0.5), "0.5"),
    ],
)
def test_values_can_also_be_empty_or_floats(given: Any, expected: str) -> None:
    host = plasmid.Host("a")
    host["k"] = given
    assert host["k"] == expected
    with host.batch() as batch:
        batch.set("l", given)
    assert host["l"] == expected


@pytest.mark.parametrize("encoding", ["utf8", "bytes"])
def test_only_json_takes_a_bool(encoding: Any) -> None:
    host = plasmid.Host("a", encoding=encoding)
    for write in host.set, host.shared.set, host.shared.setdefault, host.broadcast:
        with pytest.raises(TypeError, match=r"not bool: .* Use encoding='json'"):
            write("sale", False)


def test_a_program_can_change_its_buffers_after_a_call() -> None:
    host = plasmid.Host("a")
    value = bytearray(b"before")
    host["k"] = value
    value[:] = b"after!"
    assert host["k"] == "before"
    message = bytearray(host.initiate())
    plasmid.Host("b").receive(memoryview(message))


@pytest.mark.parametrize("wrong", [None, True, 1.5, ["k"], object(), array.array("I", [1])])
def test_other_types_are_refused(wrong: Any) -> None:
    host = Host("a")

    def check(calls: list[Callable[..., object]], expected: str, *arguments: object) -> None:
        for call in calls:
            with pytest.raises(TypeError, match=f"expected {expected}, not {type(wrong).__name__}"):
                call(wrong, *arguments)

    text = "str, bytes.* or .*"
    for keys in host, host.shared:
        check([keys.get, keys.__getitem__, keys.__contains__, keys.delete, keys.__delitem__], text)
        check([keys.set, keys.__setitem__, keys.pop], text, "v")
    with host.batch() as batch:
        check([batch.set, host.shared.setdefault], text, "v")
        check([batch.delete, host.get_from_all], text)
    check([Host, host.evict, host.status, host.generation_of], text)
    check([host.last_heard, host.staleness, host.acked_version], text)
    check([Host.restore, host.receive, host.exchange().receive, host.create_stream().receive], ".*")
    assert (host.max_version(), host.shared) == (0, {})


@pytest.mark.parametrize("wrong", ["k", 1, memoryview(array.array("I", [1]))])
def test_messages_cursors_and_snapshots_must_be_bytes(wrong: Any) -> None:
    host = plasmid.Host("a")
    for call in (host.receive, host.changes, plasmid.Host.restore):
        with pytest.raises(TypeError, match="expected bytes, or another object with a buffer"):
            call(wrong)


NUMBERS: list[tuple[str, Callable[[Any], object]]] = [
    ("seed", lambda number: Host("a", seed=number)),
    ("nonce", lambda number: Host("a", nonce=number)),
    ("generation", lambda number: Host("a", generation=number)),
    ("value_bytes", lambda number: Host("a", value_bytes=number)),
    ("ttl_ms", lambda number: plasmid.Host("a").set("k", "v", number)),
    ("ttl_ms", lambda number: plasmid.Host("a").shared.set("k", "v", ttl_ms=number)),
    ("now_ms", lambda number: plasmid.Host("a").tick(number)),
    ("up_to", lambda number: plasmid.Host("a").compact(number)),
    ("limit", lambda number: plasmid.Host("a").changes(limit=number)),
]


@pytest.mark.parametrize(("name", "call"), NUMBERS)
def test_numbers_are_ints_of_64_bits(name: str, call: Callable[[Any], object]) -> None:
    for wrong in (True, 1.0, "1"):
        with pytest.raises(TypeError, match="expected int, not") as mistyped:
            call(wrong)
        assert mistyped.value.__notes__ == [f"while processing '{name}'"]
    for wrong in (-1, 2**64):
        with pytest.raises(ValueError, match=r"expected an int from 0 to 2\*\*64 - 1") as outside:
            call(wrong)
        assert outside.value.__notes__ == [f"while processing '{name}'"]
    call(0)
    if name not in ("up_to", "generation", "value_bytes"):
        call(2**64 - 1)


@pytest.mark.parametrize(
    ("name", "call"),
    [
        ("id", lambda: Host(None)),
        ("state_bytes", lambda: Host("a", state_bytes="1")),
        ("ordering", lambda: Host("a", ordering=1)),
        ("digests", lambda: Host("a", digests=0)),
        ("state", lambda: Host("a", state=True)),
        ("auto_compact", lambda: Host("a", auto_compact=None)),
        ("cluster", lambda: Host("a", cluster=1.5)),
        ("tombstone_age_ms", lambda: Host("a", tombstone_age_ms=None)),
        ("departed", lambda: Host.restore(SNAPSHOT, departed=-1)),
        ("data", lambda: Host.restore(None)),
        ("status", lambda: HOST.participants(1)),
        ("prefix", lambda: HOST.changes(prefix=1.5)),
        ("participant", lambda: HOST.changes(participant=[])),
        ("cursor", lambda: HOST.changes("text")),
        ("participant", lambda: HOST.evict(None)),
        ("value", lambda: HOST.set("k", None)),
        ("budget", lambda: HOST.initiate(-1)),
        ("data", lambda: HOST.receive("text")),
        ("one_round", lambda: HOST.exchange("pull")),
        ("mode", lambda: HOST.create_stream(mode=1)),
        ("max", lambda: HOST.exchange().transmit("1")),
    ],
)
def test_errors_name_the_wrong_argument(name: str, call: Callable[[], object]) -> None:
    with pytest.raises((TypeError, ValueError)) as caught:
        call()
    assert caught.value.__notes__ == [f"while processing '{name}'"]


# The wrong calls by their exception, each with a pattern for its text.
REFUSALS: dict[type[Exception], list[tuple[Callable[[], object], str]]] = {
    TypeError: [
        (lambda: Host(), ""),
        (lambda: Host("a", "breadth"), ""),
        (lambda: Host("a", text=1), ""),
        (lambda: Host("a", state=True), ""),
        (lambda: Host("a", colour="red"), r"argument 'colour'; see help\(plasmid.Host\)"),
        (lambda: Host("a", valueBytes=1), r"Did you mean 'value_bytes'\?$"),
        (lambda: Host("a", history=False), "argument 'history': pass state=LocalState"),
        (lambda: Host("a", relaxed=False), "argument 'relaxed': pass state=LocalState"),
        (lambda: Host("a", path="state"), "argument 'path': pass state="),
        (lambda: Host("a", seeds=[]), "unexpected keyword argument 'seeds'"),
        (lambda: Host("a", seeds=[]), r"to create a plasmid.Node or a plasmid.Gossiper\?$"),
        (lambda: Host("a", encoding="json", text=False), "got both 'encoding' and 'text'"),
        (lambda: Host("a", secrets=[None]), "expected str or bytes as a secret, not NoneType"),
        (lambda: Host.restore(), ""),
        (lambda: Host.restore(SNAPSHOT, "b"), ""),
        (lambda: Host.restore(SNAPSHOT, id="b"), r"Host.restore\(\) got an unexpected .* 'id'"),
        (lambda: Host.restore(SNAPSHOT, colour="red"), "unexpected keyword argument 'colour'"),
        (lambda: Node("shop", seeds="127.0.0.1"), "expected a list of str, not str"),
        (lambda: Node("shop", seeds=[7527]), "expected str, not int"),
        (lambda: Node("shop", path=7), "str"),
        (lambda: Node("shop", state=HOST.state), "unexpected keyword argument 'state': pass path="),
        (lambda: Node("shop", ports=1), "unexpected keyword argument 'ports'; see help"),
        (lambda: Node("shop", seed=[]), r"keyword argument 'seed'.* Did you mean 'seeds'\?$"),
        (lambda: Node("shop", secret="x"), r"help\(plasmid.Node\). Did you mean 'secrets'\?$"),
        (lambda: Node.from_env("shop", port=1), r"Did you mean 'listen'\?$"),
        (lambda: HOST.get("k", "default", "a"), ""),
        (lambda: HOST.get(0.5), r"not float: convert it to text, as with str\(\)"),
        (lambda: setitem(HOST, "k", None), r"not NoneType: to delete a key, call delete\(key\)"),
        (
            lambda: setitem(HOST, "k", {}),
            r"not dict: convert it to text, as with json.dumps\(\) or str\(\)",
        ),
        (lambda: HOST.shared.set("k", {}), "expected str, bytes.* or .*, not dict"),
        (lambda: HOST.shared.setdefault("k", None), "expected str, bytes.* or .*, not NoneType"),
        (lambda: HOST.changes("load"), "pass prefix=$"),
        (lambda: HOST.wait_seen(0.5), "pass timeout=$"),
        (lambda: HOST.wait_seen(peers="b"), ""),
        (lambda: HOST.wait_seen(timeout="1"), ""),
        (lambda: HOST.initiate(type("int", (), {"__module__": "other"})()), "not other.int$"),
        (lambda: HOST.exchange(read_only="no"), "bool"),
        # These classes have no public constructor.
        (plasmid.Batch, ""),
        (plasmid.Exchange, ""),
        (plasmid.SharedMap, ""),
        (plasmid.Stream, ""),
    ],
    ValueError: [
        (lambda: Host("a", ordering="width"), "ordering is 'depth' or 'breadth', not 'width'"),
        (lambda: Host("a", digests="x"), "digests is 'smallest' or 'plain' or 'sketch', not 'x'"),
        (lambda: Host("a", encoding="xml"), "encoding is 'utf8' or 'bytes' or 'json', not 'xml'"),
        (lambda: Node.from_env(), "set PLASMID_CLUSTER"),
        (lambda: HOST.create_stream(mode="push"), "mode is 'pull' or 'push-pull', not 'push'"),
        (lambda: HOST.participants(""), "status is 'present' or 'left' or 'evicted', not ''"),
        (lambda: HOST.participants("gone"), "status is .*, not 'gone'"),
        (lambda: HOST.participants("Present"), "status is .*, not 'Present'"),
        (lambda: HOST.wait_seen(version=-1), ""),
        (lambda: HOST.wait_seen(timeout=-1), ""),
    ],
    # `surrogateescape` can only encode the surrogates U+DC80 to U+DCFF.
    UnicodeEncodeError: [(lambda: HOST.set("\ud800", "v"), "")],
    plasmid.LimitError: [
        (lambda: Host(""), "id_bytes"),
        (lambda: Node("shop", "x" * 200), ""),
        (lambda: setitem(HOST, "", "v"), "a key has at least 1 byte"),
    ],
    plasmid.UnknownParticipantError: [
        (lambda: HOST.evict("nobody"), "^this host has never heard of the participant 'nobody'$")
    ],
    plasmid.OwnParticipantError: [
        (lambda: HOST.evict("a"), "^a host cannot evict itself, but it can leave$")
    ],
}


@pytest.mark.parametrize(
    ("error", "call", "pattern"), [(error, *row) for error in REFUSALS for row in REFUSALS[error]]
)
def test_a_wrong_call_says_why_and_changes_nothing(
    error: type[Exception], call: Callable[[], object], pattern: str
) -> None:
    with pytest.raises(error) as caught:
        call()
    # Unlike `match`, this leaves out the notes of the exception.
    assert re.search(pattern, str(caught.value))
    assert (HOST.max_version(), HOST.shared) == (0, {})


@pytest.mark.parametrize(
    ("limit", "minimum", "maximum"),
    [
        ("key_bytes", 1, 65535),
        ("value_bytes", 0, 256 << 20),
        ("message_bytes", 512, 256 << 20),
        ("participants", 1, 2**32 - 1),
        ("participant_bytes", 1, 1 << 30),
        ("generation", 0, 2**63 - 1),
        ("departed", 0, 2**32 - 1),
        ("change_records", 0, 2**32 - 1),
    ],
)
def test_options_have_ranges(limit: str, minimum: int, maximum: int) -> None:
    Host("a", **{limit: minimum})
    Host("a", **{limit: maximum})
    for value in {max(minimum, 1) - 1, maximum + 1} - {minimum}:
        with pytest.raises(plasmid.LimitError) as caught:
            Host("a", **{limit: value})
        assert caught.value.limit == limit
        assert caught.value.value == value
        assert caught.value.max == (minimum if value < minimum else maximum)
