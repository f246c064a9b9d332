"""Nodes and adapters under real servers and Celery: a clean stop loses nothing, and all leave."""

import socket
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.request import urlopen

import pytest
from common import TIMEOUT, run_python, server, wait_until

import plasmid

pytestmark = pytest.mark.deep


APPLICATION = """
import os, plasmid

node = plasmid.Node.from_env()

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


ADAPTERS = """
import asgiref.sync, plasmid.channels, plasmid.limits

layer, storage = plasmid.channels.ChannelLayer(), plasmid.limits.PlasmidStorage()

async def use_async():
    storage.incr("hits", 3600)
    await layer.group_send("room", {"type": "line"})

def use():
    asgiref.sync.async_to_sync(use_async)()

async def asgi(scope, receive, send):
    assert scope["type"] == "http", "like Django, this has no lifespan"
    await use_async()
    await send({"type": "http.response.start", "status": 204})
    await send({"type": "http.response.body"})

def wsgi(environ, start):
    use()
    start("204 No Content", [])
    return []
"""

TASKS = """
import functools, sys, billiard.util, celery.signals, plasmid

app = celery.Celery(broker="filesystem://")
app.conf.broker_transport_options = {
    "data_folder_in": ".", "data_folder_out": ".", "polling_interval": 0.05,
}
node = functools.cache(plasmid.Node.from_env)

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


# RQ needs Redis. It runs each job like this.
JOB = """
import os, web

if os.fork() == 0:
    web.use()
    os._exit(0)
os.wait()
"""


@pytest.fixture(autouse=True)
def programs(cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.chdir(tmp_path)
    Path("app.py").write_text(APPLICATION)
    Path("web.py").write_text(ADAPTERS)
    Path("tasks.py").write_text(TASKS)
    Path("web_tasks.py").write_text(TASKS + "import web; use = app.task(web.use)")


@contextmanager
def request(port: int, path: str) -> Iterator[socket.socket]:
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
        connection.sendall(f"GET /{path} HTTP/1.0\r\n\r\n".encode())
        yield connection


def all_have_left(node: plasmid.Node) -> bool:
    return [member.id for member in node.members()] == ["test"]


GUNICORN = "gunicorn --bind fd://FD --no-control-socket --timeout 300"
UWSGI = f"uwsgi --master --die-on-term --http-socket fd://FD --wsgi-file app.py -H {sys.prefix}"


@pytest.mark.parametrize(
    "command",
    [
        f"{GUNICORN} --worker-class sync --workers 2 app",
        f"{GUNICORN} --worker-class gthread --threads 2 app",
        f"{GUNICORN} --worker-class gevent app",
        f"{UWSGI} --processes 2 --lazy-apps",
        f"{UWSGI} --threads 2 --lazy-apps",
    ],
    ids=["sync", "gthread", "gevent", "uwsgi", "uwsgi with threads"],
)
def test_two_requests_wait_at_once(command: str, node: plasmid.Node) -> None:
    with server(command) as port, request(port, "a") as first:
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
@pytest.mark.parametrize("command", [f"{GUNICORN} --preload app", UWSGI], ids=["gunicorn", "uwsgi"])
def test_an_inherited_node_refuses_writes(command: str) -> None:
    with server(command) as port, urlopen(f"http://127.0.0.1:{port}/a", timeout=TIMEOUT) as answer:
        assert answer.read() == b"refused"


# On macOS, Celery spawns its workers.
@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_the_recycled_workers_of_celery_leave(node: plasmid.Node, method: str) -> None:
    Path("tasks.py").write_text(f"{TASKS}app.conf.worker_pool_start_method = {method!r}")
    run_python("-c", "import tasks; [tasks.work.delay(number) for number in range(5)]")
    quiet = "--without-gossip --without-mingle --without-heartbeat"
    with server(f"celery -A tasks worker -c 2 --max-tasks-per-child 2 {quiet}"):
        wait_until(lambda: len(node.shared) == 5)
    wait_until(lambda: all_have_left(node))


@contextmanager
def one_clean_use(node: plasmid.Node) -> Iterator[None]:
    """The block must use both adapters once, in processes that then leave."""
    node.wait_ready(TIMEOUT)
    messages = node.messages("channels/", timeout=TIMEOUT)
    yield
    assert next(messages).topic == "channels/group/room"
    wait_until(lambda: [one.id for one in node.members() if one.state == "alive"] == ["test"])
    assert all_have_left(node)
    assert node.totals("limits/").get("hits") == 1
    node.close()
    assert list(messages) == []


@pytest.mark.parametrize(
    "command",
    [
        "uvicorn --fd FD web:asgi",
        "uvicorn --fd FD --workers 2 --timeout-worker-healthcheck 300 web:asgi",
        "daphne --fd FD web:asgi",
        f"{GUNICORN} --preload web:wsgi",
        f"{GUNICORN} -k uvicorn.workers.UvicornWorker web:asgi",
    ],
)
def test_the_adapters_under_a_web_server(node: plasmid.Node, command: str) -> None:
    with one_clean_use(node), server(command) as port:
        urlopen(f"http://127.0.0.1:{port}", timeout=TIMEOUT).close()


def test_the_adapters_under_celery(node: plasmid.Node) -> None:
    run_python("-c", "import web_tasks; web_tasks.use.delay()")
    worker = "celery -A web_tasks worker -c 1 --without-mingle --without-gossip"
    with one_clean_use(node), server(worker):
        wait_until(lambda: node.totals("limits/").get("hits") == 1)


def test_the_adapters_in_a_forked_child(node: plasmid.Node) -> None:
    with one_clean_use(node):
        run_python("-c", JOB)
