import plasmid

a, b = plasmid.Host("a", encoding="bytes"), plasmid.Host("b", encoding="bytes")
a["blob"] = bytes(100_000)

while b.get("blob", participant="a") is None:  # each round carries a part of the value
    datagram = b.initiate(1200)  # at most 1,200 bytes, for any transport
    while datagram:
        datagram = b.receive(a.receive(datagram, 1200), 1200)
