"""The recipes for prefork servers keep their flag through reloads and crashes, under load."""

import json
import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

import pytest
from common import ROOT, TIMEOUT, wait_until

WSGI = "--preload --config python:preload preload:app"
ASGI = "--workers 3 --worker-class uvicorn.workers.UvicornWorker asgi:app"


class Site:
    """A port that outlives its servers, and the answers to all requests to it."""

    def __init__(self, listener: socket.socket, environment: dict[str, str]) -> None:
        self.listener, self.environment = listener, environment
        self.answers: list[dict[str, Any]] = []

    def request(self, method: str, path: str) -> Any:
        host, port = self.listener.getsockname()
        with closing(HTTPConnection(host, port, timeout=TIMEOUT)) as connection:
            connection.request(method, path)
            return json.load(connection.getresponse())

    @contextmanager
    def server(self, options: str) -> "Iterator[subprocess.Popen[bytes]]":
        """Run Gunicorn until the block ends, and then kill all its processes."""
        descriptor = self.listener.fileno()
        command = f"-m gunicorn --bind fd://{descriptor} --no-control-socket {options}"
        with subprocess.Popen(
            [sys.executable, *command.split()],
            cwd=ROOT / "examples" / "servers",
            env=os.environ | self.environment,
            pass_fds=[descriptor],
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        ) as process:
            try:
                yield process
            finally:
                os.killpg(process.pid, signal.SIGKILL)

    @contextmanager
    def load(self) -> Iterator[None]:
        """Send requests without a pause until the block ends."""
        is_over = threading.Event()

        def run() -> None:
            while not is_over.is_set():
                # A worker that stops can drop a request.
                with suppress(OSError, HTTPException, ValueError):
                    self.answers.append(self.request("GET", "/"))

        thread = threading.Thread(target=run)
        thread.start()
        try:
            yield
        finally:
            is_over.set()
            thread.join()

    def wait_for_new_worker(self) -> None:
        """Wait for an answer from a process that no earlier answer has listed."""
        count = len(self.answers)
        old = {pid for answer in self.answers for pid in answer["pids"].values()}

        def is_new(answer: dict[str, Any]) -> bool:
            return answer["pids"].get(answer["worker"]) not in old

        wait_until(lambda: any(map(is_new, self.answers[count:])))


@pytest.mark.parametrize(
    ("options", "reloads"),
    [
        pytest.param(WSGI, 3, id="wsgi"),
        pytest.param(WSGI, 50, id="wsgi-50", marks=pytest.mark.deep),
        pytest.param(ASGI, int(os.environ.get("RELOADS", 1)), id="asgi", marks=pytest.mark.deep),
    ],
)
def test_no_request_misses_the_flag(
    cluster: str, tmp_path: Path, options: str, reloads: int
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        site = Site(listener, {"PLASMID_CLUSTER": cluster, "PLASMID_DATA_DIR": str(tmp_path)})
        with site.server(options):
            site.request("PUT", "/on")
        with site.server(options) as server, site.load():
            wait_until(lambda: bool(site.answers))
            for _ in range(reloads):
                server.send_signal(signal.SIGHUP)
                site.wait_for_new_worker()
        with site.server(f"--max-requests 10 {options}"), site.load():
            for _ in range(reloads):
                site.wait_for_new_worker()
    assert {answer["sale"] for answer in site.answers} == {"on"}
    assert len(list(tmp_path.iterdir())) < 10
