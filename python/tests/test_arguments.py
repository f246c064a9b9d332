"""The types of arguments that the package accepts, and the errors for all others."""

import array
import enum
from collections.abc import Callable
from typing import Any

import pytest
from common import exchange

import plasmid

MAKE: Any = plasmid.Host
HOST: Any = plasmid.Host("a")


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
    assert host.last_heard(given) is host.staleness(given) is None
    assert host.evict(given) == 5


class Real(float):
    def __repr__(self) -> str:
        return "real"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (0.93, "0.93"),
        (1e100, "1e+100"),
        (-0.0, "-0.0"),
        (float("inf"), "inf"),
        (float("nan"), "nan"),
        (Real(0.5), "0.5"),
        (True, "true"),
        (False, "false"),
    ],
)
def test_values_can_also_be_floats_and_bools(given: float, expected: str) -> None:
    host = plasmid.Host("a")
    host["k"] = given
    assert host["k"] == expected
    with host.batch() as batch:
        batch.set("l", given)
    assert host["l"] == expected


@pytest.mark.parametrize(
    ("wrong", "hint"),
    [
        (None, r"to delete a key, call delete\(key\)"),
        ({"a": 1}, r"convert it to text, as with json.dumps\(\) or str\(\)"),
    ],
)
def test_the_error_for_an_unsupported_value_type_has_a_hint(wrong: Any, hint: str) -> None:
    host = plasmid.Host("a")
    with pytest.raises(TypeError, match=f"not {type(wrong).__name__}: {hint}"):
        host["k"] = wrong
    with pytest.raises(TypeError, match=r"not float: convert it to text, as with str\(\)"):
        host.get(0.5)  # type: ignore[call-overload]


def test_a_value_can_be_empty_but_a_key_cannot() -> None:
    host = plasmid.Host("a")
    host["k"] = b""
    assert host["k"] == ""
    with pytest.raises(plasmid.LimitError, match="a key has at least 1 byte"):
        host[""] = "v"
    with pytest.raises(plasmid.LimitError, match="id_bytes"):
        plasmid.Host("")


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
    host = plasmid.Host("a")
    calls: list[Callable[[], object]] = [
        lambda: plasmid.Host(wrong),
        lambda: host.set(wrong, "v"),
        lambda: host.get_from_all(wrong),
        lambda: host.get(wrong),
        lambda: host[wrong],
        lambda: wrong in host,
        lambda: host.delete(wrong),
        lambda: host.__delitem__(wrong),
        lambda: batch.set(wrong, "v"),
        lambda: batch.delete(wrong),
        lambda: host.evict(wrong),
        lambda: host.status(wrong),
        lambda: host.generation_of(wrong),
        lambda: host.last_heard(wrong),
        lambda: host.staleness(wrong),
        lambda: host.acked_version(wrong),
        lambda: plasmid.Host.restore(wrong),
        lambda: host.receive(wrong),
        lambda: host.exchange().receive(wrong),
        lambda: host.create_stream().receive(wrong),
    ]
    with host.batch() as batch:
        for call in calls:
            with pytest.raises(TypeError, match=f"expected .*, not {type(wrong).__name__}"):
                call()
    assert host.max_version() == 0


@pytest.mark.parametrize("wrong", ["k", 1, memoryview(array.array("I", [1]))])
def test_messages_cursors_and_snapshots_must_be_bytes(wrong: Any) -> None:
    host = plasmid.Host("a")
    for call in (host.receive, host.changes, plasmid.Host.restore):
        with pytest.raises(TypeError, match="expected bytes, or another object with a buffer"):
            call(wrong)


def test_text_that_cannot_be_encoded_is_refused() -> None:
    # `surrogateescape` can only encode the surrogates U+DC80 to U+DCFF.
    with pytest.raises(UnicodeEncodeError):
        plasmid.Host("a").set("\ud800", "v")


NUMBERS: list[tuple[str, Callable[[Any], object]]] = [
    ("seed", lambda number: MAKE("a", seed=number)),
    ("nonce", lambda number: MAKE("a", nonce=number)),
    ("generation", lambda number: MAKE("a", generation=number)),
    ("value_bytes", lambda number: MAKE("a", value_bytes=number)),
    ("ttl_ms", lambda number: plasmid.Host("a").set("k", "v", number)),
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
        with pytest.raises(ValueError, match=r"expected an int from 0 to 2\*\*64 - 1"):
            call(wrong)
    call(0)
    if name not in ("up_to", "generation", "value_bytes"):
        call(2**64 - 1)


@pytest.mark.parametrize(
    ("name", "call"),
    [
        ("id", lambda: MAKE(None)),
        ("seed", lambda: MAKE("a", seed=-1)),
        ("value_bytes", lambda: MAKE("a", value_bytes=2**64)),
        ("state_bytes", lambda: MAKE("a", state_bytes="1")),
        ("ordering", lambda: MAKE("a", ordering=1)),
        ("digests", lambda: MAKE("a", digests=0)),
        ("state", lambda: MAKE("a", state=True)),
        ("auto_compact", lambda: MAKE("a", auto_compact=None)),
        ("cluster", lambda: MAKE("a", cluster=1.5)),
        ("tombstone_age_ms", lambda: MAKE("a", tombstone_age_ms=None)),
        ("departed", lambda: MAKE.restore(HOST.snapshot(), departed=-1)),
        ("data", lambda: MAKE.restore(None)),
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


def test_unknown_options_are_refused() -> None:
    with pytest.raises(TypeError, match=r"argument 'colour'; see help\(plasmid.Host\)"):
        MAKE("a", colour="red")
    for option in ("history", "relaxed"):
        with pytest.raises(TypeError, match=f"argument '{option}': pass state=LocalState"):
            MAKE("a", **{option: False})
    with pytest.raises(ValueError, match="ordering is 'depth' or 'breadth', not 'width'"):
        MAKE("a", ordering="width")
    with pytest.raises(ValueError, match="digests is 'smallest' or 'plain' or 'sketch', not 'all'"):
        MAKE("a", digests="all")
    with pytest.raises(TypeError):
        MAKE("a", state=True)
    with pytest.raises(TypeError):
        MAKE("a", "breadth")
    with pytest.raises(TypeError):
        MAKE()
    with pytest.raises(ValueError, match="mode is 'pull' or 'push-pull', not 'push'"):
        HOST.create_stream(mode="push")


def test_streams_and_batches_have_no_public_constructor() -> None:
    for end in (plasmid.Stream, plasmid.Exchange, plasmid.Batch):
        make: Any = end
        with pytest.raises(TypeError):
            make()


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
    MAKE("a", **{limit: minimum})
    MAKE("a", **{limit: maximum})
    for value in {max(minimum, 1) - 1, maximum + 1} - {minimum}:
        with pytest.raises(plasmid.LimitError) as caught:
            MAKE("a", **{limit: value})
        assert caught.value.limit == limit
        assert caught.value.value == value
        assert caught.value.max == (minimum if value < minimum else maximum)
