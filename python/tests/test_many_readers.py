"""The readers of a process share their descriptors."""

import pytest
from common import run_python

START = """
import resource, sys, plasmid

node = plasmid.Node(sys.argv[1])
sibling = plasmid.Node(sys.argv[1])
node.wait_joined()
readers = [node.messages("news") for _ in range(1000)]
started, values = [], []

def read(reader):
    started.append(reader)
    values.append(next(reader).value)

resource.setrlimit(resource.RLIMIT_NOFILE, (100, 100))
"""

THREADS = """
import threading
threads = [threading.Thread(target=read, args=[reader]) for reader in readers]
for thread in threads:
    thread.start()
sibling.broadcast("news", "hello")
for thread in threads:
    thread.join()
"""

ASYNCIO = """
import asyncio

async def read(reader):
    started.append(reader)
    values.append((await anext(reader)).value)

async def main():
    tasks = [asyncio.create_task(read(reader)) for reader in readers]
    while len(started) < len(readers):
        await asyncio.sleep(0)
    sibling.broadcast("news", "hello")
    await asyncio.gather(*tasks)

asyncio.run(main())
"""

GREENLETS = """
for reader in readers:
    spawn(read, reader)
while len(started) < len(readers):
    sleep(0)
sibling.broadcast("news", "hello")
while len(values) < len(readers):
    sleep(0.01)
"""

WAYS = {
    "threads": THREADS,
    "asyncio": ASYNCIO,
    "gevent": "from gevent import sleep, spawn" + GREENLETS,
    "eventlet": "import warnings\nwarnings.simplefilter('ignore')\n"
    + "from eventlet import sleep, spawn"
    + GREENLETS,
}


@pytest.mark.parametrize("way", WAYS)
def test_a_thousand_readers_fit_into_a_hundred_descriptors(way: str, cluster: str) -> None:
    code = START + WAYS[way] + "print(values.count('hello'))"
    assert run_python("-c", code, cluster).stdout == "1000\n"


def test_a_task_that_waits_during_a_fork_gets_an_error_in_the_child() -> None:
    code = """
import asyncio, os, plasmid
loop = asyncio.new_event_loop()
host = plasmid.Host("a")
task = loop.create_task(anext(host.messages("news")))
for _ in range(10):
    loop.run_until_complete(asyncio.sleep(0))
if child := os.fork():
    host.close()
    os.waitpid(child, 0)
else:
    loop.run_until_complete(asyncio.wait([task], timeout=30))
    print(type(task.exception()).__name__, flush=True)
os._exit(0)
"""
    assert run_python("-c", code).stdout == "ConflictError\n"


@pytest.mark.parametrize("loop", ["asyncio", "gevent"])
def test_a_child_that_cancels_an_inherited_task_leaves_its_parent_waiting(loop: str) -> None:
    start = {
        "asyncio": """
import asyncio
loop = asyncio.new_event_loop()
task = loop.create_task(anext(reader))
cancel, result = task.cancel, task.result
def run(seconds): loop.run_until_complete(asyncio.wait([task], timeout=seconds))
""",
        "gevent": """
import gevent
task = gevent.spawn(next, reader)
cancel, result, run = lambda: task.kill(block=False), lambda: task.get(block=False), task.join
""",
    }
    code = f"""
import os, plasmid
host = plasmid.Host("a")
reader = host.messages("news")
{start[loop]}
run(0.1)
if not os.fork():
    cancel()
    {"gevent.reinit()" if loop == "gevent" else ""}
    run(0.1)
    os._exit(0)
os.wait()
host.broadcast("news", "hello")
run(30)
print(result().value)
"""
    assert run_python("-c", code).stdout == "hello\n"


def test_a_greenlet_that_has_waited_needs_no_further_descriptor() -> None:
    code = """
import gevent, plasmid, resource
host = plasmid.Host("a")
reader = host.messages("news")
gevent.spawn(host.broadcast, "news", "first")
next(reader)
gevent.wait()
resource.setrlimit(resource.RLIMIT_NOFILE, (3, 100))
gevent.spawn(host.broadcast, "news", "second")
print(next(reader).value)
"""
    assert run_python("-c", code).stdout == "second\n"


def test_threads_with_greenlets_leave_no_descriptors() -> None:
    code = """
import gc, gevent, plasmid, resource, threading
host = plasmid.Host("a")
values = []

def read():
    reader = host.messages("news")
    gevent.spawn(host.broadcast, "news", "hello")
    values.append(next(reader).value)
    # gevent keeps the frame that destroys a hub.
    del reader
    gevent.get_hub().destroy(destroy_loop=True)

resource.setrlimit(resource.RLIMIT_NOFILE, (50, 50))
for _ in range(50):
    thread = threading.Thread(target=read)
    thread.start()
    thread.join()
    gc.collect()
print(len(values))
"""
    assert run_python("-c", code).stdout == "50\n"
