"""Hosts and nodes with `encoding="json"`."""

import json
import pickle
import shutil
import subprocess
from collections.abc import Callable
from http import HTTPMethod, HTTPStatus
from typing import Any

import pytest
from common import TIMEOUT, exchange, run_python
from hypothesis import given, settings
from hypothesis import strategies as st

import plasmid

# Values, and the bytes that JavaScript stores for them.
VECTORS: list[tuple[Any, bytes]] = [
    (None, b"null"),
    (False, b"false"),
    (True, b"true"),
    (-17, b"-17"),
    (0.1, b"0.1"),
    (1e100, b"1e+100"),
    ("", b'""'),
    ("false", b'"false"'),
    ("grün 🦠\u2028\x7f", '"grün 🦠\u2028\x7f"'.encode()),
    ('"\\/\n\t\0\x1f', rb'"\"\\/\n\t\u0000\u001f"'),
    ("\udcff\\\ud800", rb'"\udcff\\\ud800"'),
    ({"b": [1, {}, []], "ä": None}, '{"b":[1,{},[]],"ä":null}'.encode()),
]

INVALID = [b"", b"off", b"NaN", b"[-Infinity]", b"{'a': 1}", b"[1,", b"1 2", b'"\xff"', b'"\n"']
INVALID += [b"\xef\xbb\xbf1", b"[" * 100_000, b"1" * 5000]


def host(id: str = "a") -> plasmid.Host[Any]:
    return plasmid.Host(id, encoding="json")


def reader_of(raw: bytes) -> plasmid.Host[Any]:
    """Return a host whose own and shared key "k" has these bytes, between two valid values."""
    writer = plasmid.Host("a")
    for key, value in (("a", b"1"), ("k", raw), ("z", b"2")):
        writer[key] = writer.shared[key] = value
    return plasmid.Host.restore(writer.snapshot(), encoding="json")


@pytest.mark.parametrize(("value", "raw"), VECTORS)
def test_the_bytes_are_those_of_javascript(value: Any, raw: bytes) -> None:
    writer, peer = host(), plasmid.Host("b", encoding="bytes")
    writer["k"] = writer.shared["k"] = value
    exchange(peer, writer)
    assert peer.get("k", participant="a") == peer.shared["k"] == raw
    assert repr(reader_of(raw)["k"]) == repr(value)


@pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
def test_javascript_writes_these_vectors() -> None:
    code = "for (const one of JSON.parse(process.argv[1])) console.log(JSON.stringify(one))"
    values = json.dumps([value for value, _ in VECTORS])
    printed = subprocess.check_output(["node", "-e", code, values], timeout=TIMEOUT)
    assert printed.splitlines() == [raw for _, raw in VECTORS]


FLOATS = st.floats(allow_nan=False, allow_infinity=False)
SCALARS = st.one_of(st.none(), st.booleans(), st.integers(), FLOATS, st.text())


@pytest.mark.parametrize("count", [100, pytest.param(3000, marks=pytest.mark.deep)])
def test_any_value_comes_back_with_its_types(count: int) -> None:
    @settings(max_examples=count, deadline=None, derandomize=True, database=None)
    @given(st.recursive(SCALARS, lambda one: st.lists(one) | st.dictionaries(st.text(), one)))
    def check(value: Any) -> None:
        writer = host()
        writer["k"] = value
        assert repr(writer["k"]) == repr(value)
        raw = plasmid.Host.restore(writer.snapshot())["k"]
        assert raw == json.dumps(value, ensure_ascii=False, separators=(",", ":"))

    check()


def test_big_ints_tuples_and_enums_are_converted() -> None:
    writer = host()
    writer["k"] = (2**80 + 1, HTTPStatus.OK, HTTPMethod.GET)
    assert repr(writer["k"]) == repr([2**80 + 1, 200, "GET"])
    assert reader_of(b' { "a" : 1.0 }\r\n')["k"] == {"a": 1}


@pytest.mark.parametrize("value", [None, False, {"a": [1]}])
def test_every_call_uses_the_encoding(value: Any) -> None:
    a = host()
    shared = a.shared
    with a.batch() as batch:
        batch.set(7, value)
    assert a["7"] == a.get("7", "default") == value
    assert (a.items(), a.values(), "7" in a) == ([("7", value)], [value], True)
    assert a.get_from_all(7) == a.get_from_alive(7) == {"a": value}
    assert shared.setdefault("k", value) == shared.setdefault("k", "other") == value
    shared.update({"l": value}, m=value)
    assert shared == dict(shared) == dict(shared.items()) == dict.fromkeys("klm", value)
    assert (shared.get("k", "default"), "k" in shared) == (value, True)
    assert [one.value for one in a.changes()[0] if one.kind == "set"] == [value] * 4
    assert (shared.pop("l", "default"), shared.popitem()) == (value, ("k", value))
    assert (shared.pop("l", "default"), list(shared.values())) == ("default", [value])
    del a[7]
    assert a.history(7) == [(2, plasmid.DELETED), (1, value)]
    assert a.updates() == [(1, "7", value), (2, "7", plasmid.DELETED)]


async def test_nodes_share_json(cluster: str) -> None:
    with plasmid.Node(cluster, "a", encoding="json") as a, plasmid.Node(cluster) as text:
        text.shared["bad"] = "off"
        text.shared["good"] = "[false]"
        seen: dict[str, Any] = {}
        async for change in a.changes():
            if change.kind == "set" and len(seen := seen | {change.key: change.value}) == 2:
                break
        assert (seen["bad"].raw, seen["good"]) == (b"off", [False])
        a["k"] = None
        assert (a["k"], a.get("k", 1), a.get_from_alive("k")) == (None, None, {"a": None})


def test_what_json_cannot_hold_is_refused() -> None:
    loop: list[Any] = []
    loop.append(loop)
    a = host()
    for value, error, text in [
        (float("nan"), ValueError, "JSON has no number nan"),
        ([float("-inf")], ValueError, "JSON has no number -inf"),
        (loop, ValueError, "contains itself"),
        (10**5000, ValueError, "digits"),
        (b"k", TypeError, "for JSON, not bytes"),
        ({"a": {1}}, TypeError, "for JSON, not set"),
        ({1: "a"}, TypeError, "expected str as the key of a dict in JSON, not int"),
    ]:
        with pytest.raises(error, match=text):
            a["k"] = value
        with pytest.raises(error, match=text):
            a.shared.update({"fine": 1, "k": value})
    assert (len(a), len(a.shared)) == (0, 0)


@pytest.mark.parametrize("raw", INVALID, ids=lambda raw: repr(raw[:12]))
def test_reading_an_invalid_value_raises_and_changes_nothing(raw: bytes) -> None:
    a = reader_of(raw)
    reads: list[Callable[[str], object]] = [a.get, a.__getitem__, a.shared.get, a.shared.pop]
    reads.append(lambda key: a.shared.setdefault(key, 1))
    for read in reads:
        with pytest.raises(plasmid.DecodeError, match='a value of "k" is not JSON'):
            read("k")
    assert a.keys() == list(a.shared) == ["a", "k", "z"]


@pytest.mark.parametrize(
    ("read", "expected"),
    [
        (lambda a: a.items(), [("a", 1), ("z", 2)]),
        (lambda a: a.values(), [1, 2]),
        (lambda a: list(a.shared.items()), [("a", 1), ("z", 2)]),
        (lambda a: a.get_from_all("k"), {"b": 3}),
        (lambda a: a.get_from_alive("k"), {"b": 3}),
    ],
)
def test_collections_skip_an_invalid_value_with_one_warning(
    read: Callable[[plasmid.Host[Any]], object], expected: object, caplog: pytest.LogCaptureFixture
) -> None:
    a, b = reader_of(b"off"), host("b")
    b["k"] = 3
    exchange(a, b)
    assert read(a) == read(a) == expected
    (message,) = caplog.messages
    assert message.startswith("""host 'a': a value of "k" is not JSON""")


def test_an_invalid_value_does_not_end_a_loop(caplog: pytest.LogCaptureFixture) -> None:
    a = reader_of(b"off")
    ((_, invalid),) = a.history("k")
    assert isinstance(invalid, plasmid.InvalidValue)
    assert (invalid.raw, bool(invalid)) == (b"off", False)
    assert caplog.messages == [f"host 'a': {invalid.error}"]
    assert invalid not in (None, False, "off", b"off", 0)
    assert pickle.loads(pickle.dumps(invalid)) == invalid
    assert [value for _, _, value in a.updates()] == [1, invalid, 2]
    assert [a.shared.popitem()[1] for _ in range(3)] == [1, invalid, 2]
    a = reader_of(b"off")
    a.close()
    assert [one.value for one in plasmid.Changes(a) if one.kind == "set"] == [1, invalid, 2] * 2


def test_a_program_can_end_while_its_threads_convert_values() -> None:
    code = """
import sys, threading, plasmid
host, started = plasmid.Host("a", encoding="json"), threading.Barrier(5)

def work():
    host["k"] = {"a": ["b", 1.5]}
    started.wait()
    while True:
        host["k"] = host["k"]

sys.setswitchinterval(1e-5)
host["k"] = host.get("k", "warm"); host["k"]
for _ in range(4):
    threading.Thread(target=work, daemon=True).start()
started.wait()
"""
    for _ in range(5):
        assert run_python("-c", code).stderr == ""


def test_the_other_encodings_are_the_values_of_text() -> None:
    assert plasmid.Host("a", encoding="utf8").id == "a"
    assert plasmid.Host("a", encoding="bytes").id == b"a"
