"""A host without a node: it gossips with one peer over UDP, and prints all writes.

Usage: udp.py PORT PEER_PORT [FILE], like c/udp.c. FILE becomes the key "file".
"""

import socket
import sys
import time
from pathlib import Path

import plasmid

BUDGET = 1200  # the most bytes in a message, so that it fits into one packet

port, peer_port, *files = sys.argv[1:]
host = plasmid.Host(port, encoding="bytes")
host["load"] = 17
for file in files:
    host["file"] = Path(file).read_bytes()

udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", int(port)))
udp.connect(("127.0.0.1", int(peer_port)))
cursor, next_round = None, 0.0

while True:
    try:
        if (rest := next_round - time.monotonic()) <= 0:
            next_round = time.monotonic() + 1
            host.tick()
            udp.send(host.initiate(BUDGET))
        else:
            udp.settimeout(rest)
            answer = host.receive(udp.recv(1 << 16), BUDGET)
            if answer:
                udp.send(answer)  # a later round repairs any loss
            if answer.again:
                next_round = 0  # the peer has more to send
    except (TimeoutError, ConnectionRefusedError):
        pass  # the peer is quiet, or does not run yet
    except plasmid.Error as error:
        print("udp:", error, file=sys.stderr)  # a refused datagram changes nothing

    changes, cursor = host.changes(cursor)
    for change in changes:
        if change.kind == "set":
            sys.stdout.buffer.write(b"%s: %s is %s\n" % change[1:4])
    sys.stdout.flush()
