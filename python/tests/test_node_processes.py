"""Nodes and their processes: forks, Ctrl-C, a blocked GIL, and process exit."""

import os
import signal
import subprocess
import time
from collections.abc import Callable

import pytest
from common import TIMEOUT, Program, freeze, in_child, wait_until

import plasmid

# A member that a test has frozen must not be shown as failed, however slow that test is.
START = """
import ctypes, sys, plasmid
node = plasmid.Node(sys.argv[1], failure_timeout_ms=600_000)
"""


def program(code: str, cluster: str) -> Program:
    env = os.environ | {"PYTHONWARNINGS": "error"}
    return Program(START + code, cluster, stderr=subprocess.PIPE, env=env)


def child(parent: plasmid.Node, cluster: str) -> None:
    uses: list[Callable[[], object]] = [
        lambda: parent["k"],
        lambda: parent.shared.get("k"),
        lambda: len(parent.shared),
        lambda: parent.totals("hits/").get("k"),
        lambda: parent.host.changes(),
        lambda: parent.live("k").copy(),
        parent.members,
        lambda: parent.__setitem__("k", "w"),
        lambda: parent.wait_joined(TIMEOUT),
        lambda: parent.join("127.0.0.1"),
        lambda: parent.leave(TIMEOUT),
        parent.close,
    ]
    for use in uses:
        with pytest.raises(plasmid.ConflictError):
            use()
    parent.__exit__(None, None, None)
    with plasmid.Node(cluster, "child") as node:
        node.wait_joined(TIMEOUT)
        assert node.get("k", participant="parent") == "v"


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_child_cannot_read_change_or_close_the_node_of_its_parent(cluster: str) -> None:
    with plasmid.Node(cluster, "parent") as node:
        node["k"] = "v"
        assert in_child(child, node, cluster) == 0
        wait_until(lambda: node.host.status("child") == "left")
        node["k"] = "w"


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_child_gets_nothing_that_a_reader_has_buffered(cluster: str) -> None:
    def read() -> None:
        for reader in readers:
            with pytest.raises(plasmid.ConflictError):
                next(reader)

    with plasmid.Node(cluster) as node:
        readers = node.messages("news"), node.changes(prefix="news")
        for number in range(9):
            node.broadcast("news", number)
            node[f"news/{number}"] = number
        assert all(next(reader) for reader in readers)
        assert in_child(read) == 0


@pytest.mark.parametrize(
    "call",
    [
        "node.wait_joined(3600)",
        "node.wait_joined()",
        "node.wait_seen(peers=1)",
        "list(node.changes())",
    ],
)
def test_control_c_interrupts_every_wait(cluster: str, call: str) -> None:
    code = f"""
with node:
    try:
        print("waiting", flush=True)
        {call}
    except KeyboardInterrupt:
        print("interrupted")
"""
    with program(code, cluster) as process:
        assert process.read_line() == "waiting"
        time.sleep(0.2)
        process.send_signal(signal.SIGINT)
        assert process.communicate(timeout=TIMEOUT) == ("interrupted\n", "")


def test_control_c_interrupts_leave(cluster: str) -> None:
    code = """
node.wait_joined()
print("joined", flush=True)
sys.stdin.readline()
try:
    print("leaving", flush=True)
    node.leave(3600)
except KeyboardInterrupt:
    print("interrupted")
"""
    with program(code, cluster) as a, program("sys.stdin.readline()", cluster) as b:
        assert a.read_line() == "joined"
        # Freeze the only peer, so that `leave` blocks.
        freeze(b)
        a.write_line()
        assert a.read_line() == "leaving"
        time.sleep(0.2)
        a.send_signal(signal.SIGINT)
        assert a.communicate(timeout=TIMEOUT) == ("interrupted\n", "")


def test_a_node_gossips_while_the_gil_is_held(cluster: str) -> None:
    # A call through PyDLL does not release the GIL.
    code = "node['k'] = 'v'; print('busy', flush=True); ctypes.PyDLL(None).pause()"
    with program(code, cluster) as process, plasmid.Node(cluster, "b") as b:
        assert process.read_line() == "busy"
        wait_until(lambda: "v" in b.host.get_from_all("k").values())


def test_a_program_can_end_while_its_node_writes_to_the_log(cluster: str) -> None:
    code = "node.join(*(f'file:/nowhere/{number}' for number in range(200))); node['k'] = 'v'"
    for pause in range(5):
        with program(f"{code}; import time; time.sleep({pause / 100})", cluster) as process:
            output, _ = process.communicate(timeout=TIMEOUT)
            assert (process.returncode, output) == (0, "")
