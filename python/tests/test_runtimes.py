"""Real Gunicorn, uWSGI and Celery: workers share a flag, and leave when they end."""

import socket
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from subprocess import check_call
from urllib.request import urlopen

import pytest
from common import TIMEOUT, server, wait_until

import plasmid

pytestmark = pytest.mark.deep


APPLICATION = """
import os, plasmid

node = plasmid.Node(CLUSTER)

def application(request, start):
    key = request["PATH_INFO"].strip("/")
    try:
        node.shared[key] = "asked"
        for change in node.changes(prefix=key):
            if change.value == "answered":
                break
        answer = b"answered"
    except plasmid.ConflictError:
        answer = b"refused"
    start("200 OK", [])
    return [answer]
"""

TASKS = """
import functools, sys, billiard.util, celery.signals, plasmid

app = celery.Celery(broker="filesystem://")
app.conf.broker_transport_options = {
    "data_folder_in": ".", "data_folder_out": ".", "polling_interval": 0.05,
}
node = functools.cache(lambda: plasmid.Node(CLUSTER))

# Celery asks Linux to kill a worker when the thread that forked it ends. With this broker, that
# thread ends early in the shutdown. If a worker then holds a lock of the pool, Celery hangs.
@celery.signals.worker_process_init.connect
def outlive_the_forking_thread(**_):
    if sys.platform == "linux":
        billiard.util.set_pdeathsig(0)

@app.task
def work(number):
    node().shared[f"task/{number}"] = "done"
"""


@pytest.fixture
def node(cluster: str, tmp_path: Path) -> Iterator[plasmid.Node]:
    for name, code in {"app.py": APPLICATION, "tasks.py": TASKS}.items():
        (tmp_path / name).write_text(f"CLUSTER = {cluster!r}\n{code}")
    with plasmid.Node(cluster, "test") as node:
        yield node


@contextmanager
def request(port: int, path: str) -> Iterator[socket.socket]:
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
        connection.sendall(f"GET /{path} HTTP/1.0\r\n\r\n".encode())
        yield connection


def all_have_left(node: plasmid.Node) -> bool:
    return [member.id for member in node.members()] == ["test"]


GUNICORN = "gunicorn --bind fd://FD --no-control-socket --timeout 300 app:application"
UWSGI = f"uwsgi --master --die-on-term --http-socket fd://FD --wsgi-file app.py -H {sys.prefix}"


@pytest.mark.parametrize(
    "command",
    [
        f"{GUNICORN} --worker-class sync --workers 2",
        f"{GUNICORN} --worker-class gthread --threads 2",
        f"{GUNICORN} --worker-class gevent",
        f"{UWSGI} --processes 2 --lazy-apps",
        f"{UWSGI} --threads 2 --lazy-apps",
    ],
    ids=["sync", "gthread", "gevent", "uwsgi", "uwsgi with threads"],
)
def test_two_requests_wait_at_once(command: str, node: plasmid.Node, tmp_path: Path) -> None:
    with server(command, cwd=tmp_path) as port, request(port, "a") as first:
        wait_until(lambda: "a" in node.shared)
        with request(port, "b") as second:
            wait_until(lambda: "b" in node.shared)
            node.shared.update(a="answered", b="answered")
            for connection in (first, second):
                with connection.makefile("rb") as answer:
                    assert answer.read().endswith(b"answered")
    wait_until(lambda: all_have_left(node))


# One worker is enough. A second one could still be starting at the end, and then misses SIGTERM.
@pytest.mark.usefixtures("node")
@pytest.mark.parametrize("command", [f"{GUNICORN} --preload", UWSGI], ids=["gunicorn", "uwsgi"])
def test_an_inherited_node_refuses_writes(command: str, tmp_path: Path) -> None:
    with (
        server(command, cwd=tmp_path) as port,
        urlopen(f"http://127.0.0.1:{port}/a", timeout=TIMEOUT) as answer,
    ):
        assert answer.read() == b"refused"


def test_the_recycled_workers_of_celery_leave(node: plasmid.Node, tmp_path: Path) -> None:
    send = "import tasks; [tasks.work.delay(number) for number in range(5)]"
    check_call([sys.executable, "-c", send], cwd=tmp_path)
    quiet = "--without-gossip --without-mingle --without-heartbeat"
    with server(f"celery -A tasks worker -c 2 --max-tasks-per-child 2 {quiet}", cwd=tmp_path):
        wait_until(lambda: len(node.shared) == 5)
    wait_until(lambda: all_have_left(node))
