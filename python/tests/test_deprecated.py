"""The warnings and results of the deprecated names. test_deprecated_aio.py runs the drivers."""

import inspect
import pickle
import typing
from collections.abc import Callable
from typing import Any, assert_type

import pytest
from common import exchange, pump, run_python

import plasmid
from plasmid import DeleteChange, Host, ParticipantChange, SetChange
from plasmid.aio import Changes, DatagramGossip, Gossip

# Type checkers know `Change` only as a union.
Change: Any = plasmid.Change


def run(program: str) -> list[str]:
    return run_python("-W", "always", "-c", inspect.cleandoc(program)).stderr.splitlines()


def check_warning(use: Callable[[], object], text: str) -> None:
    """Expect exactly one warning, for the line of `use`."""
    with pytest.warns(DeprecationWarning, match=text) as caught:
        use()
    line = use.__code__.co_firstlineno
    assert [(one.filename, one.lineno) for one in caught] == [(__file__, line)]


@pytest.mark.parametrize(
    ("use", "text"),
    [
        (lambda: Host("a", compress=True), "compress is deprecated: use compression=True"),
        (lambda: Host.restore(Host("a").snapshot(), compaction="manual"), "auto_compact=False"),
        (lambda: assert_type(Host("a", text=False, remembered_deletes=1).id, bytes), "no effect"),
        (lambda: Host("a").history("k", "b"), r"use history\(key, participant=id\)"),
        (lambda: Change("set", "a", "k", "v", 1, 1), "use SetChange"),
        (lambda: isinstance(1, Change), "use SetChange, DeleteChange or ParticipantChange"),
        (lambda: Gossip(Host("a")), "deprecated: use plasmid.Node"),
        (lambda: Gossip[str](Host("a")), "deprecated: use plasmid.Node"),
        (lambda: DatagramGossip(Host("a")), "deprecated: use plasmid.Node"),
    ],
)
def test_each_name_warns_at_the_line_of_its_caller(use: Callable[[], object], text: str) -> None:
    check_warning(use, text)


@pytest.mark.filterwarnings("ignore:aio.Gossip is deprecated")
async def test_the_changes_of_a_driver_warn() -> None:
    async with Gossip(Host("a", text=False)) as gossip:
        check_warning(lambda: assert_type(gossip.changes(), Changes[bytes]), "use plasmid.Changes")


def test_a_warning_can_be_an_error() -> None:
    with pytest.raises(DeprecationWarning):
        plasmid.Host("a", compress=True)


@pytest.mark.parametrize("end", [True, False])
def test_end_selects_one_round_or_many_without_a_warning(end: bool) -> None:
    a, b = Host("a"), Host("b")
    stream, responder = a.create_stream(end=end), b.exchange(end=end)
    for value in "12":
        b["k"] = value
        stream.gossip()
        pump(stream, responder)
    assert stream.finished is responder.finished is end
    assert a.get("k", participant="b") == ("1" if end else "2")


@pytest.mark.parametrize("method", ["create_stream", "exchange"])
def test_end_and_one_round_exclude_each_other(method: str) -> None:
    call = getattr(Host("a"), method)
    text = rf"{method}\(\) got both 'one_round' and 'end'"
    with pytest.raises(TypeError, match=text):
        call(one_round=True, end=True)
    with pytest.raises(TypeError, match=text):
        call(False, end=True)
    for name in ("end", "one_round"):
        with pytest.raises(TypeError) as caught:
            call(**{name: None})
        assert caught.value.__notes__ == [f"while processing '{name}'"]


@pytest.mark.parametrize("compress", [True, False])
def test_compress_sets_compression(compress: bool) -> None:
    with pytest.deprecated_call(match=f"compress is deprecated: use compression={compress}"):
        a = Host("a", compress=compress)
    a["k"] = "v" * 50_000
    stream, responder = Host("b", compression=True).create_stream(), a.exchange()
    sent = 0
    while data := stream.transmit():
        responder.receive(data)
        stream.receive(answer := responder.transmit())
        sent += len(answer)
    assert stream.finished
    assert (sent < 50_000) is compress


@pytest.mark.parametrize(("compaction", "is_automatic"), [("auto", True), ("manual", False)])
def test_compaction_sets_auto_compact(compaction: Any, is_automatic: bool) -> None:
    with pytest.deprecated_call(match=f"compaction is deprecated: use auto_compact={is_automatic}"):
        host = Host.restore(Host("a").snapshot(), compaction=compaction)
    host.tick(1)
    host["k"] = "v"
    del host["k"]
    for hour in range(1, 4):
        host.tick(hour * 3_600_000)
    assert (host.gc_version() > 0) is is_automatic


def test_remembered_deletes_has_no_effect() -> None:
    def greeting(**options: Any) -> bytes:
        return Host("a", generation=1, nonce=2, seed=3, **options).initiate()

    with pytest.deprecated_call():
        assert greeting(remembered_deletes=2**32 - 1) == greeting()


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        ({"compress": True, "compression": True}, TypeError, "both 'compression' and 'compress'"),
        ({"auto_compact": True, "compaction": "auto"}, TypeError, "both 'auto_compact' and 'comp"),
        ({"compress": "yes"}, TypeError, "while processing 'compress'"),
        ({"compaction": True}, TypeError, "while processing 'compaction'"),
        ({"compaction": "never"}, ValueError, "compaction is 'auto' or 'manual', not 'never'"),
        ({"remembered_deletes": -1}, ValueError, "while processing 'remembered_deletes'"),
        ({"remembered_deletes": 2**32}, plasmid.LimitError, "remembered_deletes is 4294967296"),
    ],
)
def test_wrong_options_are_refused(options: Any, error: type[Exception], text: str) -> None:
    with pytest.raises(error, match=text):
        Host("a", **options)


def test_history_takes_the_participant_by_position() -> None:
    a, b = Host("a"), Host("b")
    a["k"], b["k"] = "own", "other"
    exchange(a, b)
    for participant, value in (("b", "other"), (None, "own")):
        with pytest.deprecated_call(match=r"use history\(key, participant=id\)"):
            assert a.history("k", participant) == [(1, value)]
    assert a.history(key="k", participant="b") == [(1, "other")]
    history: Any = a.history
    with pytest.raises(TypeError, match="at most one participant"):
        history("k", "b", participant="b")
    with pytest.raises(TypeError, match="at most one participant"):
        history("k", "b", "c")


def test_change_creates_the_changes_of_a_host_with_bytes() -> None:
    host = Host("a", text=False, generation=2)
    host["k"] = 7
    (join, write), cursor = host.changes()
    del host["k"]
    (delete,), _ = host.changes(cursor)
    for change, arguments in (
        (join, ("join", "a", None, None, 1)),
        (write, ("set", b"a", bytearray(b"k"), 7, 1)),
        (delete, ("delete", "a", "k", None, 2)),
    ):
        with pytest.deprecated_call(match=f"use {type(change).__name__}"):
            made = Change(*arguments, generation=2)
        assert (type(made), made) == (type(change), change)
    with pytest.raises(ValueError, match="'gone' is no kind of change"):
        Change("gone", "a", None, None, 1, 1)
    with pytest.raises(TypeError, match="expected str, bytes or int, not bool"):
        Change("set", "a", True, "v", 1, 1)
    with pytest.raises(TypeError, match="not str\nwhile processing 'version'"):
        Change("set", "a", "k", "v", "1", 1)
    with pytest.raises(ValueError, match="while processing 'generation'"):
        Change("set", "a", "k", "v", 1, -1)


def test_a_pickled_change_of_the_first_release_loads() -> None:
    data = b"cplasmid\nChange\n(Vset\nC\x01aC\x01kC\x01vK\x03K\x02tR."
    with pytest.deprecated_call(match="use SetChange"):
        assert pickle.loads(data) == SetChange("set", b"a", b"k", b"v", 3, 2, False)


def test_change_works_in_isinstance_and_in_patterns() -> None:
    host = Host("a")
    host["k"] = "v"
    join, write = host.changes()[0]
    for thing, expected in ((join, True), (write, True), (tuple(write), False)):
        with pytest.deprecated_call(match="use SetChange, DeleteChange or ParticipantChange"):
            assert isinstance(thing, Change) is expected
    found = None
    subject: Any = write
    with pytest.deprecated_call(match="Change as a class"):
        match subject:
            case Change(kind="set", key=key, value=value):
                found = key, value
    assert found == ("k", "v")


def test_change_is_still_a_union() -> None:
    (variable,) = Change.__parameters__
    classes: Any = (SetChange, DeleteChange, ParticipantChange)
    members = tuple(one[variable] for one in classes)
    union = members[0] | members[1] | members[2]
    assert typing.get_args(Change) == members
    assert typing.get_origin(Change) is typing.get_origin(union)
    assert (Change, hash(Change), repr(Change)) == (union, hash(union), repr(union))
    assert Change[bytes] == union[bytes]
    assert Change | None == None | Change == union | None


# These tests have their own process, because `CursorError` stays in `Error.__subclasses__()`.
def test_cursor_error_exists() -> None:
    lines = run("""
        import pickle, warnings, plasmid
        from plasmid import CursorError
        assert plasmid.errors.CursorError is CursorError
        assert CursorError.__bases__ == (plasmid.Error, ValueError) and CursorError.code == 12
        assert not hasattr(plasmid.errors, "absent")
        warnings.simplefilter("ignore")
        assert type(pickle.loads(pickle.dumps(CursorError("text")))) is CursorError
    """)
    text = "DeprecationWarning: CursorError is deprecated: Host.changes returns"
    assert {line.partition(text)[0] for line in lines if text in line} == {
        "<string>:2: ",
        "<string>:3: ",
    }


def test_the_changes_of_a_driver_raise_cursor_error_instead_of_a_reset() -> None:
    run("""
        import asyncio, plasmid, pytest

        async def main():
            async with plasmid.aio.Gossip(plasmid.Host("a")) as gossip:
                changes = gossip.changes(b"no cursor")
                for _ in range(2):
                    with pytest.raises(plasmid.CursorError, match="cannot resume"):
                        await anext(changes)
                assert changes.cursor == b"no cursor"

        asyncio.run(main())
    """)


def test_a_program_without_deprecated_names_sees_none_of_them() -> None:
    lines = run("""
        import plasmid
        from plasmid import *
        from plasmid.aio import *
        from plasmid.errors import *
        assert Changes is plasmid.Changes
        assert "CursorError" not in [one.__name__ for one in Error.__subclasses__()]
    """)
    assert lines == []
