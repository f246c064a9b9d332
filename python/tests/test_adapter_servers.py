"""The adapters under real servers: a clean stop loses nothing, and every node leaves."""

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
import celery, web

app = celery.Celery(broker="filesystem://")
app.conf.broker_transport_options = {"data_folder_in": ".", "data_folder_out": "."}
use = app.task(web.use)
"""

# RQ needs Redis. It runs each job like this.
JOB = """
import os, web

if os.fork() == 0:
    web.use()
    os._exit(0)
os.wait()
"""

GUNICORN = "gunicorn --bind fd://FD --timeout 300 --no-control-socket"


@pytest.fixture
def node(cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[plasmid.Node]:
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.chdir(tmp_path)
    Path("web.py").write_text(APPLICATION)
    Path("tasks.py").write_text(TASKS)
    with plasmid.Node(cluster, "test") as node:
        node.wait_ready(TIMEOUT)
        yield node


@contextmanager
def one_clean_use(node: plasmid.Node) -> Iterator[None]:
    messages = node.messages("channels/", timeout=TIMEOUT)
    yield
    assert next(messages).topic == "channels/group/room"
    wait_until(lambda: [one.id for one in node.members() if one.state == "alive"] == ["test"])
    assert [one.id for one in node.members()] == ["test"]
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
def test_a_web_server(node: plasmid.Node, command: str) -> None:
    with one_clean_use(node), server(command) as port:
        urlopen(f"http://127.0.0.1:{port}", timeout=TIMEOUT).close()


def test_celery(node: plasmid.Node) -> None:
    check_call([sys.executable, "-c", "import tasks; tasks.use.delay()"])
    with (
        one_clean_use(node),
        server("celery -A tasks worker -c 1 --without-mingle --without-gossip"),
    ):
        wait_until(lambda: node.totals("limits/").get("hits") == 1)


def test_a_job_in_a_forked_child(node: plasmid.Node) -> None:
    with one_clean_use(node):
        check_call([sys.executable, "-c", JOB])
