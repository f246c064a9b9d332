"""Forks: the parent keeps its hosts, and the child creates its own."""

import contextlib
import multiprocessing
from multiprocessing.connection import Connection
from pathlib import Path

import pytest
from common import calls_that_need_an_open_host, file_id, in_child, open_files, repeating, state

import plasmid
from plasmid import DurableState, Host

FORK = multiprocessing.get_context("fork")


def child(inherited: plasmid.Host, pipe: "Connection[bytes, bytes]") -> None:
    # The child can only read the host of its parent.
    own = plasmid.Host("child")
    own["from"] = inherited["from"] + " and child"
    pipe.send_bytes(own.receive(pipe.recv_bytes()))
    own.receive(pipe.recv_bytes())
    assert state(own) == {"parent": inherited.updates()} | {"child": own.updates()}


def test_hosts_survive_a_fork() -> None:
    host = plasmid.Host("parent")
    host["from"] = "parent"
    ours, theirs = FORK.Pipe()
    process = FORK.Process(target=child, args=(host, theirs))
    process.start()
    ours.send_bytes(host.initiate())
    ours.send_bytes(host.receive(ours.recv_bytes()))
    process.join()
    assert process.exitcode == 0
    assert host.get("from", participant="child") == "parent and child"
    assert host.conflicts == 0
    assert set(state(host)) == {"child", "parent"}


@pytest.mark.parametrize("storage", ["in memory", "in a file", "relaxed"])
def test_a_forked_child_can_only_read_the_host_of_its_parent(path: Path, storage: str) -> None:
    durable = DurableState(path, relaxed=storage == "relaxed")
    option = plasmid.LocalState() if storage == "in memory" else durable
    host = Host("parent", state=option)
    host["k"] = "v"
    host.tick(1)
    stream, calls = host.create_stream(), [*calls_that_need_an_open_host(host), host.close]
    files = {file: file.read_bytes() for file in path.parent.glob(path.name)}
    text = "^the host belongs to the parent process; after a fork, create a node or a host with"

    def child() -> None:
        nonlocal host, stream
        while calls:
            with pytest.raises(plasmid.ConflictError, match=text):
                calls.pop(0)()
        assert host["k"] == Host.restore(host.snapshot())["k"] == "v"
        assert host.items() == [("k", "v")]
        assert host.updates() == [(1, "k", "v")]
        assert host.max_version() == stream.rounds + 1 == 1
        assert host.status("parent") == "present"
        assert [change.kind for change in host.changes()[0]] == ["join", "set"]
        assert host.state == option
        assert repr(host)
        # Neither leaving a `with` block nor dropping the host may change the file.
        assert host.__exit__(None, None, None) is None  # type: ignore[func-returns-value]
        if option is durable:
            with pytest.raises(plasmid.InUseError):
                Host("parent", state=durable)
            assert file_id(path) not in open_files()
            del host, stream

    assert in_child(child) == 0
    assert {file: file.read_bytes() for file in files} == files
    # The parent can still use its host.
    assert host.receive(Host("other").initiate())
    host["k"] = "x"
    host.close()
    if option is durable:
        with Host("parent", state=durable) as again:
            assert (again["k"], again.generation) == ("x", host.generation)


def test_every_child_can_create_a_host() -> None:
    def write_around_a_fork(descendants: int) -> None:
        host = Host(descendants)
        host["k"] = "v"
        if descendants:
            assert in_child(write_around_a_fork, descendants - 1) == 0
        host["k"] += "w"
        assert host["k"] == "vw"

    write_around_a_fork(3)


def test_a_forked_child_cannot_use_the_gossiper_of_its_parent() -> None:
    host = plasmid.Host("a")
    gossiper = plasmid.Gossiper(host, address="here", seeds=["there"])

    def gossip() -> None:
        for call in gossiper.transmit, gossiper.timeout_ms, host.shared.keys:
            with pytest.raises(plasmid.ConflictError):
                call()

    assert in_child(gossip) == 0
    assert gossiper.transmit()[0][0] == "there"


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_child_does_not_wait_for_a_thread_of_its_parent() -> None:
    host = Host("a")
    messages = host.messages()

    def read() -> None:
        for number in range(200):
            host.broadcast("topic", number)
        messages.drain()

    def child() -> None:
        with messages, contextlib.suppress(plasmid.ConflictError):
            messages.drain()

    with repeating(read):
        assert [in_child(child) for _ in range(50)] == [0] * 50


def test_a_forked_child_does_not_lock_a_closed_file(path: Path) -> None:
    host = Host("a", state=DurableState(path))
    host["k"] = "v"
    ours, theirs = FORK.Pipe()

    def child() -> None:
        theirs.recv()
        assert host["k"] == "v"

    process = FORK.Process(target=child, daemon=True)
    process.start()
    host.close()
    with Host("a", state=DurableState(path)) as host:
        assert host["k"] == "v"
        host["k"] = "w"
    ours.send(None)
    process.join()
    assert process.exitcode == 0
    assert Host("a", state=DurableState(path))["k"] == "w"
