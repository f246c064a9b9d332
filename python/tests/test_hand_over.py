"""A closing node hands its shared writes to a member that stays, or it gives a warning."""

import contextlib
import os
import random
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

import pytest
from common import TIMEOUT, wait_until

import plasmid

Process = subprocess.Popen[str]
Log = pytest.LogCaptureFixture

# After a line of input, this program prints the shared key `flag`.
MEMBER = """
import sys, plasmid
with plasmid.Node(sys.argv[1], "member") as node:
    print(node.wait_ready(), flush=True)
    input()
    print(node.shared.get("flag"))
"""


@pytest.fixture
def member(cluster: str) -> Iterator[Process]:
    """Start the first member of the cluster in another process."""
    command, pipe = [sys.executable, "-c", MEMBER, cluster], subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            assert process.stdout
            assert process.stdout.readline() == "False\n"
            yield process
        finally:
            process.kill()


def freeze(process: Process) -> None:
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)


def losses(caplog: Log) -> list[str]:
    return [
        text.partition("the node closes, but ")[2] for text in caplog.messages if "closes," in text
    ]


def test_a_writer_that_has_met_only_a_new_node_waits_for_a_slow_member(
    cluster: str, member: Process, caplog: Log
) -> None:
    freeze(member)
    with plasmid.Node(cluster), plasmid.Node(cluster) as writer:
        writer.wait_joined(TIMEOUT)
        writer.shared["flag"] = "on"
        # Nodes that do not wait are closed before this.
        resume = threading.Timer(0.1, member.send_signal, [signal.SIGCONT])
        resume.start()
    resume.join()
    assert member.communicate("\n", timeout=TIMEOUT)[0] == "on\n"
    assert losses(caplog) == []


def test_a_writer_that_has_met_only_a_new_node_warns(
    cluster: str, member: Process, caplog: Log
) -> None:
    freeze(member)
    with plasmid.Node(cluster), plasmid.Node(cluster) as writer:
        writer.wait_joined(TIMEOUT)
        writer.shared["flag"] = "on"
    assert losses(caplog) == [
        "no other node is known to have received a shared write: "
        "a port of this machine has not answered"
    ]


def test_the_last_node_with_a_write_warns_if_a_member_is_silent(
    cluster: str, member: Process, caplog: Log
) -> None:
    with plasmid.Node(cluster) as reader:
        with plasmid.Node(cluster) as writer:
            assert reader.wait_ready(TIMEOUT)
            assert writer.wait_ready(TIMEOUT)
            wait_until(lambda: len(reader.members()) == len(writer.members()) == 3)
            freeze(member)
            writer.shared["flag"] = "on"
            writer.wait_seen(peers=1, timeout=TIMEOUT)
        assert losses(caplog) == []
    assert losses(caplog) == [
        "no member that stays is known to have the latest shared writes: 'member' does not answer"
    ]


@pytest.mark.deep
def test_the_last_node_with_a_write_warns_if_a_member_has_never_answered(
    cluster: str, member: Process, caplog: Log
) -> None:
    freeze(member)
    with plasmid.Node(cluster) as reader:
        with plasmid.Node(cluster) as writer:
            # The nodes give up on the member's port, and found a cluster of their own.
            reader.wait_ready(TIMEOUT)
            writer.wait_ready(TIMEOUT)
            writer.shared["flag"] = "on"
        assert losses(caplog) == []
    [loss] = losses(caplog)
    assert re.fullmatch(r"no member that stays .*: port \d+ of this machine does not answer", loss)


def test_a_silent_member_that_has_all_writes_causes_no_warning(
    cluster: str, member: Process, caplog: Log
) -> None:
    with plasmid.Node(cluster) as node:
        node.shared["flag"] = "on"
        # The second wait ends after the node has recorded the first one's round.
        node.wait_seen(timeout=TIMEOUT)
        node.wait_seen(timeout=TIMEOUT)
        assert node.wait_ready(TIMEOUT)
        freeze(member)
    assert losses(caplog) == []


def copy_slowly(source: socket.socket, target: socket.socket) -> None:
    """Copy at most 320 kB per second."""
    with contextlib.suppress(OSError):
        while data := source.recv(16_000):
            target.sendall(data)
            time.sleep(len(data) / 320_000)
        target.shutdown(socket.SHUT_WR)


def test_a_writer_waits_while_a_large_state_arrives(cluster: str, caplog: Log) -> None:
    hidden = plasmid.Node(cluster, listen="127.0.0.1:0")
    with hidden, socket.create_server(("127.0.0.1", 0)) as proxy:
        hidden.shared["large"] = random.Random(1).randbytes(1_000_000)
        hidden.wait_ready(TIMEOUT)
        seed = "{}:{}".format(*proxy.getsockname())
        writer = plasmid.Node(cluster, listen="", seeds=[seed])
        assert hidden.address
        host, _, port = hidden.address.rpartition(":")
        with proxy.accept()[0] as near, socket.create_connection((host, int(port))) as far:
            pairs = [(near, far), (far, near)]
            threads = [threading.Thread(target=copy_slowly, args=pair) for pair in pairs]
            for thread in threads:
                thread.start()
            with writer:
                writer.shared["flag"] = "on"
            outcome = hidden.shared.get("flag"), losses(caplog)
            hidden.close()
            for thread in threads:
                thread.join()
    assert outcome == ("on", [])
