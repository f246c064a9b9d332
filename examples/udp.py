"""A member of a cluster over UDP. It prints all writes and failures.

Usage: udp.py PORT SEED_PORT [FILE], like c/udp.c. FILE becomes the key "file".
"""

import socket
import sys
from contextlib import suppress
from pathlib import Path

import plasmid

own, seed, *files = sys.argv[1:]
host = plasmid.Host(own, encoding="bytes")
gossiper = plasmid.Gossiper(host, address=f"127.0.0.1:{own}", seeds=[f"127.0.0.1:{seed}"])
host["load"] = 17
for file in files:
    host["file"] = Path(file).read_bytes()

udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", int(own)))
cursor = None

while True:
    for address, datagram in gossiper.transmit():
        with suppress(Exception):  # a peer can have an address that this socket cannot use
            ip, port = address.split(b":")
            udp.sendto(datagram, (ip, int(port)))

    changes, cursor = host.changes(cursor)
    for change in changes:
        if change.kind == "set":
            sys.stdout.buffer.write(b"%s: %s is %s\n" % change[1:4])
        elif change.kind == "fail":
            sys.stdout.buffer.write(b"%s: failed\n" % change.participant)
    sys.stdout.flush()

    udp.settimeout(gossiper.timeout_ms() / 1000)
    with suppress(OSError):  # nothing has arrived
        datagram, sender = udp.recvfrom(1 << 16)
        gossiper.receive(datagram, "{}:{}".format(*sender))
