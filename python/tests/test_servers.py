"""The programs of examples/servers under real servers, with reloads and crashes."""

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

import pytest
from common import ROOT, TIMEOUT, repeating, run_python, running, server, wait_until

import plasmid

PROGRAMS = ROOT / "examples" / "servers"

# Uvicorn kills workers that miss a health check. Its default timeout of 5 seconds is too short on a
# busy machine. A longer timeout can also delay the restart of a killed worker.
UVICORN = "uvicorn --fd FD --workers 3 --timeout-worker-healthcheck 25 asgi:app"
GUNICORN = "gunicorn --bind fd://FD --timeout 300 --no-control-socket"
WSGI = "--preload --config python:preload preload:app"
ASGI = "--workers 3 --worker-class uvicorn.workers.UvicornWorker asgi:app"
SUPERVISORD = "supervisor.supervisord --nodaemon --configuration supervisord.conf"


@pytest.fixture(autouse=True)
def environment(cluster: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("CLUSTER", cluster)
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.setenv("PLASMID_DATA_DIR", str(tmp_path / "data"))


def request(port: int, method: str, path: str) -> Any:
    with closing(HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
        connection.request(method, path)
        with connection.getresponse() as response:
            if response.status != 200:
                raise HTTPException(response.status)
            return json.load(response)


def workers(node: plasmid.Node) -> dict[str, int]:
    """Return the process id of each worker, by node id."""
    return {id: int(pid) for id, pid in node.host.get_from_all("pid").items()}


@pytest.mark.parametrize(
    "command",
    [pytest.param(UVICORN, marks=pytest.mark.deep), f"{GUNICORN} {WSGI}"],
    ids=["uvicorn", "gunicorn"],
)
def test_the_workers_of_a_server_share_a_flag(node: plasmid.Node, command: str) -> None:
    def wait_until_seen_by(pids: set[int]) -> None:
        """Send requests until each of these processes has answered that the flag is on."""
        seen: set[int] = set()

        def ask() -> bool:
            answer = request(port, "GET", "/")
            if answer["sale"] == "on":
                seen.add(int(answer["pids"][answer["worker"]]))
            return seen == pids

        wait_until(ask)

    with server(command, cwd=PROGRAMS) as port:
        wait_until(lambda: len(workers(node)) == 3)
        request(port, "PUT", "/on")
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
    first, *others = run_python("processes.py", method, cwd=PROGRAMS).stdout.splitlines()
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


@contextmanager
def crashing_gunicorn(listener: socket.socket, options: str) -> Iterator[subprocess.Popen[bytes]]:
    """Run Gunicorn on a port that outlives it. The end of the block kills all its processes."""
    command = f"-m gunicorn --bind fd://{listener.fileno()} --no-control-socket {options}"
    settings = {"cwd": PROGRAMS, "pass_fds": [listener.fileno()], "start_new_session": True}
    with running(sys.executable, *command.split(), **settings) as process:
        try:
            yield process
        finally:
            os.killpg(process.pid, signal.SIGKILL)


@pytest.mark.parametrize(
    ("options", "reloads"),
    [
        pytest.param(WSGI, 3, id="wsgi"),
        pytest.param(WSGI, 50, id="wsgi-50", marks=pytest.mark.deep),
        pytest.param(ASGI, 1, id="asgi", marks=pytest.mark.deep),
    ],
)
def test_no_request_misses_the_flag(tmp_path: Path, options: str, reloads: int) -> None:
    answers: list[dict[str, Any]] = []

    def ask() -> None:
        # A worker that stops can drop a request.
        with suppress(OSError, HTTPException, ValueError):
            answers.append(request(port, "GET", "/"))

    def wait_for_new_worker() -> None:
        """Wait for an answer from a process that no earlier answer has listed."""
        count = len(answers)
        old = {pid for answer in answers for pid in answer["pids"].values()}

        def is_new(answer: dict[str, Any]) -> bool:
            return answer["pids"].get(answer["worker"]) not in old

        wait_until(lambda: any(map(is_new, answers[count:])))

    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        with crashing_gunicorn(listener, options):
            request(port, "PUT", "/on")
        with crashing_gunicorn(listener, options) as master, repeating(ask):
            wait_until(lambda: bool(answers))
            for _ in range(reloads):
                master.send_signal(signal.SIGHUP)
                wait_for_new_worker()
        with crashing_gunicorn(listener, f"--max-requests 10 {options}"), repeating(ask):
            for _ in range(reloads):
                wait_for_new_worker()
    assert {answer["sale"] for answer in answers} == {"on"}
    assert len(os.listdir(tmp_path / "data")) < 10
