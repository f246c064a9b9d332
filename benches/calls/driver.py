"""Times the calls of table.toml in Python. calls.py inserts them, and explains the protocol."""

import asyncio
import itertools
import socket
import sys
import time  # noqa: F401
from pathlib import Path

import plasmid  # noqa: F401
from plasmid import Gossiper, Host, Node, aio

KEY, VALUE, FEW, MEMBER = "few/0", "a value of thirty-two characters", "few/", "m0"
DAY, WAIT = 86_400_000, 10
fresh = itertools.cycle("ab").__next__


def pull(target: Host[str], source: Host[str]) -> None:
    stream, exchange = target.create_stream(), source.exchange()
    while not stream.finished:
        exchange.receive(stream.transmit())
        stream.receive(exchange.transmit())


async def connect(target: Host[str], source: Host[str]) -> None:
    near, far = [await asyncio.open_connection(sock=end) for end in socket.socketpair()]
    server = asyncio.create_task(aio.serve(source, *far))
    await aio.pull(target, *near)
    near[1].close()
    await server
    far[1].close()


def udp() -> socket.socket:
    made = socket.socket(type=socket.SOCK_DGRAM)
    made.bind(("127.0.0.1", 0))
    return made


snapshot = Path("snapshot").read_bytes()
host, spare, watched = (Host.restore(snapshot, cluster="calls") for _ in range(3))
peer, guest, gossiped = (Host(name, cluster="calls") for name in ("peer", "guest", "gossiped"))
for pair in (peer, host), (host, peer), (gossiped, host):
    pull(*pair)
gossiper = Gossiper(gossiped, "here")
node = Node("calls", "node")
node.wait_ready(WAIT)
pull(node.host, host)
mate = Node("calls", "mate")
mate.wait_joined(WAIT)
shared, totals = host.shared, host.totals(FEW)


async def run(on_udp: Gossiper[str], call: int, count: int) -> None:
    """Print the time of so many calls."""
    # The calls go here.


async def main() -> None:
    readers = [watched.messages("other/") for _ in range(int(sys.argv[1]))]
    async with asyncio.TaskGroup() as tasks, aio.gossip(udp()) as on_udp:
        for reader in readers:
            tasks.create_task(anext(reader))
        while True:
            await asyncio.sleep(0)
            await run(on_udp, *map(int, sys.stdin.readline().split()))


asyncio.run(main())
