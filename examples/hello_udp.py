import select
import socket
import sys
import time

import plasmid

port = sys.argv[1]  # serves as the id and as the address
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("127.0.0.1", int(port)))
host = plasmid.Host(port)
host["load"] = 17
gossiper = plasmid.Gossiper(host, address=port, seeds=["9001"])

end = time.monotonic() + 3
while time.monotonic() < end:
    for address, datagram in gossiper.transmit():
        udp.sendto(datagram, ("127.0.0.1", int(address)))
    if select.select([udp], [], [], gossiper.timeout_ms() / 1000)[0]:
        datagram, (_, sender) = udp.recvfrom(1200)
        gossiper.receive(datagram, str(sender))
print(host.get_from_all("load"))
