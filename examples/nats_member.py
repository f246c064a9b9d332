"""A member of a fleet whose machines may only talk to their message broker, which is NATS.

Install nats-py, start nats-server, and run `python examples/nats_member.py ID` for some ids. Each
member publishes the load of its machine, and prints what changes. Its address is a subject of its
own. It announces that whenever it connects, so members need not know each other.
"""

import asyncio
import os
import sys
from contextlib import suppress

import nats
from nats.aio.msg import Msg

import plasmid

BROKER = os.environ.get("NATS_URL", "nats://127.0.0.1:4222")


async def run(host: plasmid.Host) -> None:
    """Publish, gossip and print until this is cancelled. Then leave."""
    own, cursor = f"plasmid.member.{host.id.encode().hex()}", None
    gossiper = plasmid.Gossiper(host, address=own, budget=60_000)

    async def announce() -> None:
        await broker.publish("plasmid.hello", reply=own)

    async def greet(message: Msg) -> None:
        gossiper.add_seed(message.reply)

    async def gossip() -> None:
        for address, datagram in gossiper.transmit():
            if broker.is_connected and address.removeprefix("plasmid.member.").isalnum():
                await broker.publish(address, datagram, reply=own)
        with suppress(TimeoutError):
            async with asyncio.timeout(gossiper.timeout_ms() / 1000):
                message = await inbox.get()
            if message.reply:  # otherwise the broker says that nobody has an address
                gossiper.receive(message.data, message.reply)

    inbox = asyncio.Queue[Msg](100)
    broker = await nats.connect(BROKER, max_reconnect_attempts=-1, reconnected_cb=announce)
    await broker.subscribe(own, cb=inbox.put)
    await broker.subscribe("plasmid.hello", cb=greet)
    await announce()
    try:
        while True:
            if (load := str(round(os.getloadavg()[0]))) != host.get("load"):
                host["load"] = load
            changes, cursor = host.changes(cursor)
            for change in changes:
                print(*filter(None, change[:4]))  # for example: set a load 3
            await gossip()
    finally:
        host.leave()
        while not gossiper.has_left:
            await gossip()
        await broker.close()


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        asyncio.run(run(plasmid.Host(sys.argv[1], cluster="shop")))
