"""Two hosts run one round. Then each of them knows what the other one has set."""

import plasmid

a = plasmid.Host("a")
b = plasmid.Host("b")
a["color"] = "red"
b["shape"] = "round"

datagram = a.initiate()
while datagram:  # it is empty when the round is over
    datagram = a.receive(b.receive(datagram))

print("a knows that b's shape is", a.get("shape", participant="b"))
print("b knows that a's color is", b.get("color", participant="a"))
