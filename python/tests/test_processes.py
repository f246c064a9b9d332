"""Forks: the parent keeps its hosts, and the child creates its own."""

import multiprocessing
from collections.abc import Callable
from multiprocessing.connection import Connection

import pytest
from common import state

import plasmid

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


HOST = plasmid.Host("parent")
HOST["k"] = "v"
BATCH = HOST.batch()
BATCH.__enter__()
BATCH.set("k", "w")
STREAM, EXCHANGE = HOST.create_stream(), HOST.exchange()
SYN = plasmid.Host("other").initiate()


USES: list[Callable[[], object]] = [
    lambda: HOST.set("k", "w"),
    lambda: HOST.set("k", "w", ttl_ms=1),
    lambda: HOST.__setitem__("k", "w"),
    lambda: HOST.delete("k"),
    lambda: HOST.__delitem__("k"),
    HOST.batch,
    lambda: BATCH.__exit__(None, None, None),
    lambda: HOST.tick(1),
    HOST.compact,
    HOST.leave,
    HOST.renew,
    lambda: HOST.evict("other"),
    HOST.initiate,
    lambda: HOST.receive(SYN),
    lambda: HOST.receive(b""),
    STREAM.transmit,
    lambda: STREAM.receive(b""),
    EXCHANGE.transmit,
    lambda: EXCHANGE.receive(b""),
    HOST.create_stream,
    HOST.exchange,
]


def use(number: int) -> str:
    """Try `USES[number]` on the inherited host in a pool worker. Return the error message."""
    assert HOST["k"] == "v"
    assert HOST.items() == [("k", "v")]
    assert repr(HOST)
    assert HOST.max_version() == STREAM.rounds + 1 == 1
    assert HOST.status("parent") == "present"
    assert [change.kind for change in HOST.changes()[0]] == ["join", "set"]
    assert plasmid.Host.restore(HOST.snapshot())["k"] == "v"
    with pytest.raises(plasmid.ConflictError) as caught:
        USES[number]()
    assert HOST.updates() == [(1, "k", "v")]
    return str(caught.value)


def test_a_forked_child_can_only_read_the_host_of_its_parent() -> None:
    with FORK.Pool(2) as pool:
        texts = set(pool.map(use, range(len(USES))))
    text = "the host belongs to the parent process; create a host with a new id after a fork"
    assert texts == {text}
    # The parent can still use its host.
    assert HOST.receive(plasmid.Host("other").initiate())


def fork_chain(pipe: "Connection[bytes, bytes]", left: int) -> None:
    """Create and use a host in this process, and in a chain of `left` forked descendants."""
    host = plasmid.Host(left)
    host["k"] = "v"
    if left:
        process = FORK.Process(target=fork_chain, args=(pipe, left - 1))
        process.start()
        process.join()
        assert process.exitcode == 0
        host["k"] = "w"
    pipe.send_bytes(host["k"].encode())


def test_every_child_can_create_a_host() -> None:
    ours, theirs = FORK.Pipe()
    process = FORK.Process(target=fork_chain, args=(theirs, 2))
    process.start()
    assert [ours.recv_bytes() for _ in range(3)] == [b"v", b"w", b"w"]
    process.join()
    assert process.exitcode == 0


def test_a_forked_child_cannot_use_the_gossiper_of_its_parent() -> None:
    gossiper = plasmid.Gossiper(plasmid.Host("a"), address="here", seeds=["there"])

    def gossip() -> None:
        for call in gossiper.transmit, gossiper.timeout_ms:
            with pytest.raises(plasmid.ConflictError):
                call()

    process = FORK.Process(target=gossip)
    process.start()
    process.join()
    assert process.exitcode == 0
    assert gossiper.transmit()[0][0] == "there"
