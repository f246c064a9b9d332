"""Sets a shared key in nginx, by exchanging byte buffers over HTTP. Usage: client.py KEY < VALUE"""

import os
import sys
from http.client import HTTPConnection

import plasmid

BUDGET = 60_000

secrets = os.environ["PLASMID_SECRETS"].split(",")
host = plasmid.Host(f"client-{os.getpid()}", cluster="shop", secrets=secrets)
host.tick()
host.shared[sys.argv[1]] = sys.stdin.buffer.read()
host.leave()

# One connection stays with one worker, which must get all fragments of a large value.
nginx, again = HTTPConnection("127.0.0.1", 8080), True
while again:
    message, again = host.initiate(BUDGET), False
    while message:
        nginx.request("POST", "/gossip", message)
        with nginx.getresponse() as response:
            message = host.receive(response.read(), BUDGET)
            again = again or message.again or response.headers["Plasmid-Again"] == "1"
