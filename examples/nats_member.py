"""A member of a fleet whose machines may only talk to their message broker, which is NATS.

Install nats-py, start nats-server, and run `python examples/nats_member.py ID` for some ids. Each
member publishes the load of its machine, and prints what changes.

Members need not know each other. The broker delivers each message for the subject MEMBERS to one
random member other than the sender. The answer goes to the inbox of the sender.
"""

import asyncio
import contextlib
import os
import sys

import nats
from nats.aio.msg import Msg

import plasmid

BROKER = os.environ.get("NATS_URL", "nats://127.0.0.1:4222")
MEMBERS = "plasmid.members"


async def run(host: plasmid.Host) -> None:
    """Publish, gossip and print until this is cancelled. Then leave."""
    cursor = None

    async def begin(subject: str) -> None:
        await broker.publish(subject, host.initiate(broker.max_payload), reply=inbox)

    async def receive(message: Msg) -> None:
        answer = host.receive(message.data, broker.max_payload)
        if answer:
            await broker.publish(message.reply, answer, reply=inbox)
        if answer.again:
            await begin(message.reply)
        await spread()

    async def spread() -> None:
        """Print the new changes. If there are any, start three rounds to spread them quickly."""
        nonlocal cursor
        changes, cursor = host.changes(cursor)
        for change in changes:
            print(*filter(None, change[:4]))  # for example: set a load 3
        if changes:
            for _ in range(3):
                await begin(MEMBERS)

    async with await nats.connect(BROKER, no_echo=True, max_reconnect_attempts=-1) as broker:
        inbox = broker.new_inbox()
        await broker.subscribe(inbox, cb=receive)
        # NATS delivers a message to one member of each queue group, and prefers a nearby one.
        # With brokers in several regions, use one group per region, so that gossip crosses them.
        await broker.subscribe(MEMBERS, queue="members", cb=receive)
        try:
            while True:
                host.tick()
                load = str(round(os.getloadavg()[0]))
                if load != host.get("load"):
                    host["load"] = load
                # A disconnected client buffers messages, and fails when its buffer is full.
                if broker.is_connected:
                    await spread()
                    await begin(MEMBERS)
                await asyncio.sleep(1)
        finally:
            host.leave()
            await spread()
            await asyncio.sleep(1)  # Let the three rounds finish, so that peers see the departure.


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        # If a member crashes, the others evict it after an hour.
        asyncio.run(run(plasmid.Host(sys.argv[1], evict_after_ms=3_600_000)))
