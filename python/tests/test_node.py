"""Nodes: discovery, replication, closing and arguments."""

import json
import logging
import socket
import threading
from pathlib import Path

import pytest
from common import TIMEOUT, open_files, run_concurrently, wait_until

import plasmid
import plasmid.aio


def test_a_node_is_used_like_the_map_of_its_host(node: plasmid.Node, cluster: str) -> None:
    node["load"] = 17
    assert node.host["load"] == "17"
    with pytest.raises(TypeError, match="not iterable"):
        list(node)  # type: ignore[call-overload]
    assert isinstance(node.host, plasmid.Host)
    assert node.host.state == plasmid.LocalState(history=False)
    with node.host.batch() as batch:
        batch.set("k", "v")
    assert node["k"] == "v"
    with plasmid.Node(cluster, b"\xff", text=False) as binary:
        assert binary.id == b"\xff"


def test_a_node_chooses_its_id_and_its_port(cluster: str) -> None:
    with plasmid.Node(cluster) as a, plasmid.Node(cluster) as b:
        assert a.address is not None
        host, port = a.address.split(":")
        assert host == "127.0.0.1"
        assert a.id == f"{socket.gethostname()}:{port}"
        assert a.id != b.id
        assert repr(a) == f"plasmid.Node('{a.id}', address='{a.address}')"
    assert repr(a) == f"plasmid.Node('{a.id}', closed)"


def test_members_have_a_state_an_address_a_machine_and_a_zone(cluster: str) -> None:
    with plasmid.Node(cluster + " alone", "b", listen="") as b:
        assert b.members() == [plasmid.Member("b", "alive", None)]
        assert b.address is None
    with plasmid.Node(cluster, "a", zone="eu-1a") as a, plasmid.Node(cluster, "b", listen="") as b:
        b.wait_joined(TIMEOUT)
        wait_until(lambda: len(a.members()) == 2 and a.members() == b.members())
        first, second = a.members()
        assert (first.id, first.state, first.address) == tuple(first) == ("a", "alive", a.address)
        assert tuple(second) == ("b", "alive", None)
        assert (first.zone, second.zone) == ("eu-1a", None)
        assert first.machine is not None
        assert first.machine == second.machine


def test_a_program_follows_changes(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as a, plasmid.Node(cluster, "b") as b:
        a["load"], a["name"] = 1, "a"
        a.shared["load"] = 2
        changes = b.changes(prefix="load")
        seen: dict[bool, str] = {}
        for change in changes:
            if change.kind == "set":
                assert (change.participant, change.key) == ("a", "load")
                seen[change.shared] = change.value
                if len(seen) == 2:
                    break
        assert seen == {False: "1", True: "2"}
        threading.Timer(0.01, b.close).start()
        # The iteration ends when the timer closes the node.
        assert "set" not in [change.kind for change in changes]
    # The iterator keeps the node alive, although it holds the only reference.
    assert next(plasmid.Node(cluster, "a").changes()).kind == "join"


def test_a_node_waits_until_others_have_its_writes(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as a, plasmid.Node(cluster, "b") as b:
        a.shared["k"] = "v"
        a.wait_seen(peers=1, timeout=TIMEOUT)
        assert b.shared["k"] == "v"
        version = a.host.set("k", "w")
        a.wait_seen(version, 1, TIMEOUT)
        assert b.get("k", participant="a") == "w"
        with pytest.raises(TimeoutError, match="everything that this host held"):
            a.wait_seen(peers=2, timeout=0.1)


async def test_a_node_waits_for_all_members_or_for_another_machine(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as a:
        a.wait_seen(a.shared.set("k", "alone"), "all", TIMEOUT)
        with plasmid.Node(cluster, "b") as b:
            await plasmid.aio.wait_ready(b, TIMEOUT)
            await plasmid.aio.wait_seen(b, b.shared.set("k", "v"), "all", TIMEOUT)
            assert a.shared["k"] == "v"
            with pytest.raises(TimeoutError, match="other machine"):
                b.wait_seen(timeout=0.1, machines=1)
            with pytest.raises(TimeoutError, match="other machine"):
                await plasmid.aio.wait_seen(b, timeout=0.1, machines=1)


def test_a_closed_node_has_handed_over_its_writes(node: plasmid.Node, cluster: str) -> None:
    with plasmid.Node(cluster, "b") as b:
        b.wait_joined(TIMEOUT)
        b.shared["result"] = "42"
    wait_until(lambda: node.shared.get("result") == "42" and node.host.status("b") == "left")
    assert b.shared["result"] == "42"
    with pytest.raises(plasmid.ClosedError):
        b["k"] = "v"
    with pytest.raises(plasmid.ClosedError):
        b.wait_joined(TIMEOUT)
    with pytest.raises(plasmid.ClosedError):
        b.__enter__()
    b.close()


def test_leave_waits_until_peers_confirm(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as a, plasmid.Node(cluster, "b") as b:
        b.wait_joined(TIMEOUT)
        b.leave(TIMEOUT)
        assert a.host.status("b") == "left"


def test_a_node_with_a_file_continues_after_a_restart(cluster: str, path: Path) -> None:
    with plasmid.Node(cluster, path=path) as node:
        id = node.id
        node["k"] = "v"
        node.shared["flag"] = "on"
        assert node.host.state == plasmid.DurableState(path, history=False)
        with pytest.raises(plasmid.InUseError):
            plasmid.Node(cluster, path=path)
        # A second node gets another port, and so another default id.
        with plasmid.Node(cluster, path=path.with_name("other")) as other:
            assert other.id != id
    with plasmid.Node(cluster, listen="", path=path, relaxed=True) as node:
        assert (node.id, node["k"], node.shared["flag"]) == (id, "v", "on")


def test_the_host_keeps_its_node_running(node: plasmid.Node, cluster: str) -> None:
    host = plasmid.Node(cluster, "a").host
    node.wait_joined(TIMEOUT)
    host["k"] = "v"
    wait_until(lambda: node.get("k", participant="a") == "v")
    host.close()
    wait_until(lambda: node.host.status("a") == "left")


def test_closed_nodes_leave_no_thread_and_no_descriptor(cluster: str) -> None:
    def threads() -> set[object]:
        return {*Path("/proc/self/task").iterdir(), *threading.enumerate()}

    def use() -> None:
        with plasmid.Node(cluster) as node:
            node["k"] = "v"
        plasmid.Node(cluster)  # closed when it is garbage-collected

    others = threads()
    use()
    wait_until(lambda: threads() <= others)
    before = set(open_files())
    for _ in range(10):
        run_concurrently(*[use] * 3)
    wait_until(lambda: threads() <= others)
    # Not `==`: a file that an earlier test left open may have been closed meanwhile.
    assert set(open_files()) <= before


def test_a_node_finds_seeds(cluster: str, tmp_path: Path) -> None:
    seeds = tmp_path / "seeds"
    secret = plasmid.new_secret()
    with plasmid.Node(cluster, "a", secrets=[secret], listen="127.0.0.2") as a:
        assert a.address
        seeds.write_text(a.address)
        with plasmid.Node(cluster, "b", secrets=[secret], seeds=[f"file:{seeds}"]) as b:
            b.wait_joined(TIMEOUT)
        with plasmid.Node(cluster, "c", secrets=[secret]) as c:
            c.join(a.address, "localhost")
            c.wait_joined(TIMEOUT)


def test_problems_are_logged_and_reported(cluster: str, caplog: pytest.LogCaptureFixture) -> None:
    with plasmid.Node(f"{cluster} 2", "other") as other:
        assert other.address
        with plasmid.Node(cluster, "a", seeds=[other.address]) as node:
            problem = (
                f"{other.address} has closed the connection: give both nodes the same cluster name "
                "and the same secrets, but different ids. Without a secret, also run them as one "
                "user"
            )
            wait_until(lambda: f"host 'a': {problem}" in caplog.messages)
            with pytest.raises(TimeoutError) as caught:
                node.wait_joined(0)
            assert str(caught.value) == problem
            report = node.report()
            assert report["problems"] == [problem]
            assert report["id"] == "a"
            assert json.loads(json.dumps(report)) == report
    assert {(record.name, record.levelno) for record in caplog.records} == {
        ("plasmid", logging.WARNING)
    }


def test_stats_are_numbers(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as a, plasmid.Node(cluster, "b") as b:
        b.wait_joined(TIMEOUT)
        stats = b.stats()
        assert stats["rounds"] > 0
        assert stats["bytes_in"] > 0
        assert stats["bytes_out"] > 0
        wait_until(lambda: a.stats()["peers"] > 0)
        refused = {name: count for name, count in stats.items() if name.startswith("refused_")}
        assert refused == {f"refused_{reason}": 0 for reason in b.host.refused_messages}


def test_addresses_that_cannot_be_used_are_refused(node: plasmid.Node, cluster: str) -> None:
    with pytest.raises(plasmid.AddressError, match='cannot listen on "x y"') as caught:
        plasmid.Node(cluster, listen="x y")
    assert isinstance(caught.value, ValueError)
    with pytest.raises(plasmid.AddressError, match='"a b" is not an address'):
        plasmid.Node(cluster, seeds=["a b"])
    with pytest.raises(plasmid.AddressError, match="give all nodes the same secret"):
        plasmid.Node(cluster, seeds=["10.0.0.7"])
    with pytest.raises(plasmid.AddressError, match="correct the name"):
        plasmid.Node(cluster, seeds=["loclahost.invalid:7527"])
    with pytest.raises(plasmid.AddressError, match="cannot advertise"):
        plasmid.Node(cluster, advertise="x y")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        with pytest.raises(OSError, match="another program uses the port"):
            plasmid.Node(cluster, listen=f"127.0.0.1:{port}")
    with pytest.raises(plasmid.AddressError, match="is not an address"):
        node.join("127.0.0.1", "a b")


def test_wrong_timeouts_are_refused(node: plasmid.Node) -> None:
    with pytest.raises(ValueError, match="non-negative number of seconds"):
        node.wait_joined(-1)
    with pytest.raises(TypeError, match="expected seconds, not str"):
        node.wait_joined("1")  # type: ignore[arg-type]
