"""The conversions, errors and threads of `Gossiper`. The transcript gossiper.txt has its rules."""

import itertools
import time
from pathlib import Path
from typing import Any

import pytest
from common import run_concurrently, wait_until

import plasmid
from plasmid import Gossiper, Host


@pytest.mark.parametrize(
    ("encoding", "expected"), [("utf8", "b\udcff"), ("json", "b\udcff"), ("bytes", b"b\xff")]
)
def test_an_address_has_the_type_of_ids(encoding: Any, expected: str | bytes) -> None:
    # Only the gossipers keep these hosts open.
    a, b = Gossiper(Host("a", encoding=encoding), address=1), Gossiper(Host("b"), "b", seeds={1})
    address, datagram = b.transmit()[0]
    assert (address, type(datagram), repr(b)) == ("1", bytes, "plasmid.Gossiper(address='b')")
    a.receive(memoryview(datagram), b"b\xff")
    assert a.transmit()[0][0] == expected


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        ({"address": ("10.0.0.7", 7000)}, TypeError, "not tuple"),
        ({"address": ""}, plasmid.LimitError, "at least 1 byte"),
        ({"seeds": "there"}, TypeError, "a list of addresses"),
        ({"seeds": range(1025)}, plasmid.LimitError, "seeds"),
        ({"budget": 511}, plasmid.BudgetError, "512"),
        ({"interval_ms": -1}, ValueError, "from 0"),
    ],
)
def test_wrong_options_change_nothing(options: Any, error: type[Exception], text: str) -> None:
    host = Host("a")
    with pytest.raises(error, match=text):
        Gossiper(host, **{"address": "here", **options})
    assert host.max_version() == 0


def test_wrong_calls() -> None:
    with Host("a") as host:
        gossiper = Gossiper(host, address="here")
        with pytest.raises(ValueError, match=r"looks like seconds: call transmit\(\)"):
            gossiper.transmit(int(time.time()))
        with pytest.raises(ValueError, match="failed"):
            host.mark("b", "dead")  # type: ignore[arg-type]
    with pytest.raises(plasmid.ClosedError):
        gossiper.transmit()
    with pytest.raises(plasmid.ClosedError):
        gossiper.receive(b"", "there")


def test_a_node_gossips_and_marks_by_itself() -> None:
    with plasmid.Node(plasmid.new_secret()) as node:
        with pytest.raises(ValueError, match="a node gossips"):
            Gossiper(node.host, address="here")
        with pytest.raises(ValueError, match="a node detects failures"):
            node.host.mark("b", "failed")


def test_invalid_datagrams_are_counted_and_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    host = Host("a")
    gossiper = Gossiper(host, address="here")
    for _ in range(3):
        gossiper.receive(Host("b", cluster="other").initiate(1200), "there", 1000)
    assert host.refused_messages["foreign"] == 3
    [warning] = caplog.messages
    assert "cluster" in warning


def test_threads_write_and_transmit_at_once() -> None:
    hosts = {name: Host(name) for name in "ab"}
    gossipers = {name: Gossiper(host, address=name, seeds=["a"]) for name, host in hosts.items()}
    clock, keys = itertools.count(int(time.time() * 1000), 10), itertools.count()

    def carry() -> None:
        for sender, gossiper in gossipers.items():
            for address, datagram in gossiper.transmit(next(clock)):
                gossipers[address].receive(datagram, sender, next(clock))

    def write() -> None:
        for _ in range(100):
            hosts["a"][next(keys)] = "v"
            carry()

    def has_caught_up() -> bool:
        carry()
        return len(hosts["b"].keys("a")) == 300

    run_concurrently(write, write, write)
    wait_until(has_caught_up)


def test_reports_until_a_closed_host_has_stopped(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    host = Host("a", state=plasmid.DurableState(tmp_path / "a"))
    a = Gossiper(host, "A", seeds=["B", "silent", "removed"])
    b = Gossiper(Host("b", encoding="bytes"), "B")
    clock = itertools.count(int(time.time() * 1000), 100)

    def run(seconds: int) -> None:
        for now in itertools.islice(clock, seconds * 10):
            for address, datagram in a.transmit(now):
                if address == "B":
                    b.receive(datagram, "A", now)
            for _, datagram in b.transmit(now):
                a.receive(datagram, "B", now)

    a.remove_seed("removed")
    run(20)
    assert (a.is_ready, a.counters()["failing_seeds"]) == (True, 1)
    assert "'silent'" in caplog.text
    host.close()
    run(1)
    a.transmit(next(clock))  # A gossiper has not left while an answer waits.
    assert a.has_left
    assert b.members()[0]._asdict() == {"id": b"a", "state": "stopped", "address": b"A"}
