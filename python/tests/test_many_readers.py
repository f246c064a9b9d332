"""A thousand waiting readers fit into a process that may open only a few files."""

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
def test_each_reader_gets_the_message(way: str, cluster: str) -> None:
    code = START + WAYS[way] + "print(values.count('hello'))"
    assert run_python("-c", code, cluster).stdout == "1000\n"
