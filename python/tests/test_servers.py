"""The programs of examples/servers under real servers, which start killed processes again."""

import json
import os
import shutil
import signal
import sys
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from subprocess import check_output

import pytest
from common import ROOT, TIMEOUT, running, server, wait_until

import plasmid

PROGRAMS = ROOT / "examples" / "servers"

# Uvicorn kills workers that miss a health check. Its default timeout of 5 seconds is too short on a
# busy machine. A longer timeout can also delay the restart of a killed worker.
UVICORN = "uvicorn --fd FD --workers 3 --timeout-worker-healthcheck 25 asgi:app"
GUNICORN = (
    "gunicorn --bind fd://FD --timeout 300 --no-control-socket"
    " --preload --config python:preload preload:app"
)
SUPERVISORD = "supervisor.supervisord --nodaemon --configuration supervisord.conf"


@pytest.fixture
def node(cluster: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[plasmid.Node]:
    """Return a node of the cluster that the programs join."""
    monkeypatch.setenv("CLUSTER", cluster)
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.setenv("PLASMID_DATA_DIR", str(tmp_path / "data"))
    with plasmid.Node(cluster, "test") as node:
        yield node


def workers(node: plasmid.Node) -> dict[str, int]:
    """Return the process id of each worker, by node id."""
    return {id: int(pid) for id, pid in node.host.get_from_all("pid").items()}


@pytest.mark.parametrize(
    "command",
    [pytest.param(UVICORN, marks=pytest.mark.deep), GUNICORN],
    ids=["uvicorn", "gunicorn"],
)
def test_the_workers_of_a_server_share_a_flag(node: plasmid.Node, command: str) -> None:
    def request(method: str, path: str) -> bytes:
        with closing(HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
            connection.request(method, path)
            response = connection.getresponse()
            assert response.status == 200
            return response.read()

    def wait_until_seen_by(pids: set[int]) -> None:
        """Send requests until each of these processes has answered that the flag is on."""
        seen = set()

        def ask() -> bool:
            answer = json.loads(request("GET", "/"))
            if answer["sale"] == "on":
                seen.add(int(answer["pids"][answer["worker"]]))
            return seen == pids

        wait_until(ask)

    with server(command, cwd=PROGRAMS) as port:
        wait_until(lambda: len(workers(node)) == 3)
        request("PUT", "/on")
        pids = set(workers(node).values())
        wait_until_seen_by(pids)

        killed = pids.pop()
        os.kill(killed, signal.SIGKILL)
        # The new worker has the id of the killed one, unless another program has taken its port.
        wait_until(lambda: len(set(workers(node).values()) - {killed}) == 3)
        wait_until_seen_by(set(workers(node).values()) - {killed})


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_processes_of_multiprocessing_share_a_flag(
    node: plasmid.Node, method: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Unbuffered output would interleave partial lines of several processes.
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    command = [sys.executable, "processes.py", method]
    first, *others = check_output(command, cwd=PROGRAMS, text=True, timeout=TIMEOUT).splitlines()
    pids = first.removeprefix("The processes are ").split()
    assert len(pids) == 3
    assert sorted(others) == sorted(f"{pid} has seen the flag" for pid in pids)
    wait_until(lambda: [member.id for member in node.members()] == ["test"])


def test_the_members_are_the_same_after_a_restart(
    node: plasmid.Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    directory = tmp_path / "servers"
    shutil.copytree(PROGRAMS, directory)

    def all_have_seen(value: str) -> bool:
        logs = [log.read_text() for log in directory.glob("worker-*.log")]
        return len(logs) == 3 and all(log.endswith(f"The sale is {value}\n") for log in logs)

    with running(sys.executable, "-m", *SUPERVISORD.split(), cwd=directory):
        wait_until(lambda: len(workers(node)) == 3)
        node.shared["sale"] = "on"
        wait_until(lambda: all_have_seen("on"))

        before = workers(node)
        for pid in before.values():
            os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not set(before.values()) & set(workers(node).values()))
        node.shared["sale"] = "off"
        wait_until(lambda: all_have_seen("off"))
        expected = dict.fromkeys([*before, "test"], "alive")
        wait_until(lambda: {one.id: one.state for one in node.members()} == expected)
