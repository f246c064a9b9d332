import os
import select
import socket
import sys
import time

import plasmid

ip, port, seed = sys.argv[1:]
secrets = os.getenv("PLASMID_SECRETS", "").replace(",", " ").split() or None
if not secrets and not ip.startswith("127."):
    sys.exit("Other machines could read and write all keys. Set PLASMID_SECRETS.")
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind((ip, int(port)))
host = plasmid.Host(f"{ip}:{port}", secrets=secrets)
host["load"] = 17
gossiper = plasmid.Gossiper(host, address=host.id, seeds=[seed])
end = time.monotonic() + 3
while time.monotonic() < end:
    for address, datagram in gossiper.transmit():
        udp.sendto(datagram, (address.split(":")[0], int(address.split(":")[1])))
    if select.select([udp], [], [], gossiper.timeout_ms() / 1000)[0]:
        datagram, sender = udp.recvfrom(1200)
        gossiper.receive(datagram, f"{sender[0]}:{sender[1]}")
print(host.get_from_all("load"))
