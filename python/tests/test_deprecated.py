"""The warnings of the deprecated names. `make test-compat` checks what these names do."""

import inspect
from collections.abc import Callable
from typing import Any, assert_type

import pytest
from common import run_python

import plasmid
from plasmid import Host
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


# This test has its own process, because `CursorError` stays in `Error.__subclasses__()`.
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
