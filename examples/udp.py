"""A member of a cluster over UDP. It prints writes, failures and departures until a signal comes.

Usage: PLASMID_SECRETS=... [PLASMID_ID=...] udp.py ADDRESS SEED[,SEED...] [FILE]

ADDRESS is where the others reach this member, such as 10.0.0.7:9001, [fd00::7]:9001 or db1:9001.
Give all members the same seeds: the addresses of two or three of them.
FILE becomes the key "file". Without PLASMID_ID, the member gets a new id at each start.
"""

import asyncio
import os
import signal
import socket
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import plasmid


def resolve(text: str, family: int = socket.AF_UNSPEC, flags: int = 0) -> list[Any]:
    """Return the socket addresses for "NAME:PORT" or "[IPV6]:PORT"."""
    name, _, port = text.rpartition(":")
    found = socket.getaddrinfo(name.strip("[]"), port, family, socket.SOCK_DGRAM, flags=flags)
    return [address for *_, address in found]


def spell(address: Any) -> str:
    """The gossiper compares addresses as bytes, so it gets all of them in this one spelling."""
    ip, port = socket.getnameinfo(address, socket.NI_NUMERICHOST | socket.NI_NUMERICSERV)
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"


def open_socket(name: str) -> tuple[socket.socket, str]:
    """Return a socket that listens at `name`, and the numeric form of `name`."""
    own = resolve(name)[0]
    address = spell(own)
    # Debian resolves the machine's own name to 127.0.1.1, which other machines cannot reach.
    if own[0] == "127.0.1.1" and name != address:
        own = ("0.0.0.0", own[1])
    udp = socket.socket(socket.AF_INET6 if "[" in address else socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind(own)
    return udp, address


class Link(asyncio.DatagramProtocol):
    """Carries the datagrams of a gossiper, in the background of the event loop."""

    def __init__(self, gossiper: plasmid.Gossiper[bytes], udp: socket.socket) -> None:
        self.gossiper = gossiper
        self.udp = udp
        self.quiet_until = 0.0
        self.has_gossiped = asyncio.Event()

    def connection_made(self, _transport: Any) -> None:
        self.timer = asyncio.get_running_loop().call_soon(self.transmit)

    def connection_lost(self, _error: Exception | None) -> None:
        self.timer.cancel()

    def datagram_received(self, datagram: bytes, sender: Any) -> None:
        self.gossiper.receive(datagram, spell(sender))
        self.transmit()

    def transmit(self) -> None:
        """Send what is due. Call this after a write, so that it leaves at once."""
        for address, datagram in self.gossiper.transmit():
            self.send_to(address.decode(errors="replace"), datagram)
        self.timer.cancel()
        timeout = self.gossiper.timeout_ms() / 1000
        self.timer = asyncio.get_running_loop().call_later(timeout, self.transmit)
        self.has_gossiped.set()

    def send_to(self, address: str, datagram: bytes) -> None:
        """A datagram that cannot be sent is like one that is lost, so the member goes on."""
        try:
            to = resolve(address, self.udp.family, socket.AI_NUMERICHOST)[0]  # a lookup could block
            self.udp.sendto(datagram, to)
        except (OSError, ValueError) as error:
            # A member keeps trying addresses that it cannot reach, so print one line a minute.
            if time.monotonic() >= self.quiet_until:
                self.quiet_until = time.monotonic() + 60
                print(f"cannot send to {address}: {error}", file=sys.stderr)

    async def progress(self) -> None:
        """Wait until the gossiper has handled its next datagram or timeout."""
        self.has_gossiped.clear()
        await self.has_gossiped.wait()


async def serve(host: plasmid.Host[bytes], link: Link, path: str | None) -> None:
    """Wait until the host has the state of its cluster. Then publish and print until cancelled."""
    while not link.gossiper.is_ready:
        await link.progress()
    host["load"] = 17
    if path:
        host["file"] = await asyncio.to_thread(Path(path).read_bytes)
    link.transmit()

    cursor, output = None, sys.stdout.buffer
    while True:
        changes, cursor = host.changes(cursor)
        for change in changes:
            if change.kind == "set":
                output.write(b"%s: %s is %s\n" % (change.participant, change.key, change.value))
            elif change.kind == "fail":
                output.write(b"%s: failed\n" % change.participant)
            elif change.kind == "leave":
                output.write(b"%s: left\n" % change.participant)
        output.flush()
        await link.progress()


async def leave(host: plasmid.Host[bytes], link: Link) -> None:
    """Without this, the others would show the member as failed, and keep its keys."""
    host.leave()
    link.transmit()
    try:
        async with asyncio.timeout(5):
            while not link.gossiper.has_left:
                await link.progress()
    except TimeoutError:
        print("no member has confirmed the departure", file=sys.stderr)


async def main(name: str, seeds: str, path: str | None = None) -> None:
    udp, address = await asyncio.to_thread(open_socket, name)
    found = []
    for seed in seeds.split(","):
        found += await asyncio.to_thread(resolve, seed, udp.family)

    # The address alone is no unique id, because two sites can have the same private address.
    own_id = os.environ.get("PLASMID_ID") or f"{os.urandom(4).hex()}@{name}"
    secrets = os.environ["PLASMID_SECRETS"].split(",")
    host = plasmid.Host(own_id, cluster="shop", secrets=secrets, encoding="bytes")
    gossiper = plasmid.Gossiper(host, address, seeds=[spell(one) for one in found])
    loop = asyncio.get_running_loop()
    transport, link = await loop.create_datagram_endpoint(lambda: Link(gossiper, udp), sock=udp)

    serving = asyncio.create_task(serve(host, link, path))
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: loop.call_soon_threadsafe(serving.cancel))
    try:
        with suppress(asyncio.CancelledError):
            await serving
    finally:
        await leave(host, link)
        transport.close()


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4) or not os.environ.get("PLASMID_SECRETS"):
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
