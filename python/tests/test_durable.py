"""Hosts with a file: the option, errors, threads and closing."""

import copy
import errno
import pickle
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from common import calls_that_need_an_open_host, exchange, open_files, run_concurrently, state

import plasmid
from plasmid import DurableState, Host, LocalState


def test_durable_state_has_value_semantics(path: Path) -> None:
    durable = DurableState(path, relaxed=True)
    assert durable == DurableState(str(path), True, True)
    assert hash(durable) == hash(DurableState(str(path), relaxed=True))
    for other in (
        DurableState(path),
        DurableState(path, False, True),
        DurableState(path.parent, relaxed=True),
        LocalState(),
    ):
        assert durable != other
    assert (durable.path, durable.history, durable.relaxed) == (str(path), True, True)
    assert repr(durable) == f"plasmid.DurableState({str(path)!r}, history=True, relaxed=True)"
    assert eval(repr(durable)) == durable
    assert pickle.loads(pickle.dumps(durable)) == copy.copy(durable) == durable
    # A path can contain invalid UTF-8.
    strange = "\udcff'"
    assert DurableState(strange).path == strange
    assert eval(repr(DurableState(strange))) == DurableState(strange)
    with pytest.raises(AttributeError):
        durable.path = "b"  # type: ignore[misc]
    # Creating a DurableState does not create the file.
    assert not any(path.parent.iterdir())


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        (None, "not NoneType"),
        (b"a.state", "with os.fsdecode"),
        (7, "not int"),
        ("", "non-empty path"),
    ],
)
def test_a_wrong_path_is_refused(wrong: Any, text: str) -> None:
    with pytest.raises(ValueError if wrong == "" else TypeError, match=text) as caught:
        DurableState(wrong)
    assert caught.value.__notes__ == ["while processing 'path'"]


def test_a_host_returns_its_state_option(path: Path) -> None:
    assert Host("a").state == LocalState()
    assert Host("a", state=LocalState(history=False)).state == LocalState(history=False)
    with Host("a", state=DurableState(path)) as host:
        assert host.state == DurableState(path)
    restored = Host.restore(host.snapshot(), state=LocalState(history=False))
    assert restored.state == LocalState(history=False)


def test_a_host_is_closed_when_its_last_reference_is_dropped(path: Path) -> None:
    durable = DurableState(path, relaxed=True)
    host = Host("a", state=durable)
    host["k"] = "v"
    generation = host.generation
    stream = host.create_stream()
    del host
    with pytest.raises(plasmid.InUseError):
        Host("a", state=durable)  # the stream keeps the host open
    del stream
    host = Host("a", state=durable)
    assert (host["k"], host.generation) == ("v", generation)


def test_history_and_relaxed_can_change_between_restarts(path: Path) -> None:
    with Host("a", state=DurableState(path)) as host:
        host["k"] = "v"
        host["k"] = "w"
    with Host("a", state=DurableState(path, history=False, relaxed=True)) as host:
        assert host.history("k") == [(2, "w")]
        host["k"] = "x"
    with Host("a", state=DurableState(path)) as host:
        assert host.history("k")[0] == (3, "x")


def test_restore_refuses_a_file(path: Path) -> None:
    restore: Any = Host.restore
    with pytest.raises(TypeError, match="a restored host is in memory") as caught:
        restore(Host("a").snapshot(), state=DurableState(path))
    assert caught.value.__notes__ == ["while processing 'state'"]
    assert not any(path.parent.iterdir())


def create_file(path: Path) -> bytes:
    """Create a state file with several changes, and return its contents."""
    with Host("a", state=DurableState(path)) as host:
        for count in range(5):
            host[f"key {count}"] = f"value {count}"
    return path.read_bytes()


def flipped(data: bytes) -> bytes:
    at = data.index(b"value 1")
    return data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :]


INVALID_FILES: list[tuple[Callable[[bytes], bytes], type[plasmid.Error], str]] = [
    (lambda _: b"GET / HTTP/1.1\r\n\r\n" * 9, plasmid.DamagedError, "not a plasmid state file"),
    (
        lambda _: b"",
        plasmid.DamagedError,
        "is damaged at byte 0: keep a copy of it, and then restore a backup",
    ),
    (flipped, plasmid.DamagedError, "is damaged at byte"),
    (
        lambda data: data[:16] + (9).to_bytes(4, "little") + data[20:],
        plasmid.DamagedError,
        r"a newer version of plasmid has written .* \(format 9\)",
    ),
    (lambda _: Host("a").snapshot()[:-1], plasmid.DamagedError, "not a whole snapshot"),
    (
        lambda _: Host("b").snapshot(),
        plasmid.ForeignError,
        "belongs to another participant or cluster",
    ),
]


@pytest.mark.parametrize(("change", "error", "text"), INVALID_FILES)
def test_a_wrong_file_is_refused_and_not_changed(
    path: Path, change: Callable[[bytes], bytes], error: type[plasmid.Error], text: str
) -> None:
    valid = create_file(path)
    wrong = change(valid)
    path.write_bytes(wrong)
    for _ in range(2):
        with pytest.raises(error, match=text) as caught:
            Host("a", state=DurableState(path))
        assert type(caught.value) is error
        assert f"'{path}'" in str(caught.value)
        if isinstance(caught.value, OSError):
            assert (caught.value.errno, caught.value.filename) == (None, str(path))
    assert path.read_bytes() == wrong
    # Restoring the valid contents makes the file usable again.
    path.write_bytes(valid)
    with Host("a", state=DurableState(path)) as host:
        assert host["key 1"] == "value 1"


def test_io_errors_are_os_errors(path: Path) -> None:
    file = path.parent / "file"
    file.touch()
    places = {
        path.parent / "missing" / "a.state": (errno.ENOENT, "open", "its directory does not exist"),
        file / "a.state": (errno.ENOTDIR, "open", "a part of its path is not a directory"),
        path.parent: (errno.EISDIR, "read", "it is a directory, not a file"),
    }
    if sys.platform == "win32":
        # Windows does not tell a file in the path from a missing directory.
        del places[file / "a.state"]
    for place, (number, doing, reason) in places.items():
        with pytest.raises(OSError, match="cannot") as caught:
            Host("a", state=DurableState(place))
        error = caught.value
        assert type(error) is plasmid.StoreError
        assert str(error) == f"cannot {doing} '{place}': {reason}"
        assert (error.errno, error.filename) == (number, str(place))
        same = pickle.loads(pickle.dumps(error))
        assert (str(same), same.errno, same.filename) == (str(error), number, str(place))
    # This path is refused before any system call, so there is no errno.
    with pytest.raises(
        plasmid.StoreError, match=r"unexpected NUL byte|cannot contain NULs"
    ) as caught:
        Host("a", state=DurableState("nul\0byte"))
    assert (caught.value.errno, caught.value.filename) == (None, "nul\0byte")


@pytest.mark.parametrize("storage", ["in memory", "in a file", "relaxed"])
def test_a_closed_host_can_only_be_read(path: Path, storage: str) -> None:
    durable = DurableState(path, relaxed=storage == "relaxed")
    peer = Host("peer")
    peer["p"] = "v"
    with Host("a", state=LocalState() if storage == "in memory" else durable) as host:
        host["k"] = "v"
        exchange(host, peer)
        host.shared["flag"] = "on"
        cursor = host.changes()[1]
        calls = calls_that_need_an_open_host(host)
    for call in calls:
        with pytest.raises(plasmid.ClosedError, match="the host is closed"):
            call()
    assert (host["k"], dict(host.shared)) == ("v", {"flag": "on"})
    assert state(host) == {"a": [(1, "k", "v")], "peer": [(1, "p", "v")]}
    assert host.changes(cursor)[0] == []
    assert len(host.changes()[0]) == 5
    assert Host.restore(host.snapshot()).get("p", participant="peer") == "v"
    host.close()
    if storage != "in memory":
        with Host("a", state=durable) as host:
            assert state(host) == {"a": [(1, "k", "v")], "peer": [(1, "p", "v")]}


def test_the_end_of_the_block_closes_the_host(path: Path) -> None:
    host = Host("a", state=DurableState(path))
    with pytest.raises(KeyError), host as same:
        assert same is host
        host["k"] = "v"
        raise KeyError
    with pytest.raises(plasmid.ClosedError):
        host["k"] = "w"
    assert Host("a", state=DurableState(path))["k"] == "v"


@pytest.mark.parametrize("times", [10, pytest.param(200, marks=pytest.mark.deep)])
@pytest.mark.parametrize("relaxed", [False, True])
def test_completed_writes_survive_a_concurrent_close(path: Path, relaxed: bool, times: int) -> None:
    # The threads write while the host closes.
    for _ in range(times):
        host = Host("a", state=DurableState(path, relaxed=relaxed))
        done: dict[int, int] = {}

        def write(number: int, host: Host = host, done: dict[int, int] = done) -> None:
            for count in range(1000):
                try:
                    host.set(number, count)
                except plasmid.ClosedError:
                    return
                done[number] = count

        run_concurrently(host.close, *(lambda number=number: write(number) for number in range(8)))
        with Host("a", state=DurableState(path)) as host:
            assert {number: int(host[number]) for number in done} == done


def test_a_closed_host_leaves_no_file_open(path: Path) -> None:
    before = open_files()
    for count in range(20):
        host = Host("a", state=DurableState(path))
        assert len(open_files()) == len(before) + 2
        host["k"] = count
        if count % 2:
            host.close()
            assert open_files() == before
        del host
        assert open_files() == before
        with pytest.raises(plasmid.ForeignError):
            Host("b", state=DurableState(path))
        assert open_files() == before
