"""Two hosts run one round. Then each of them knows what the other one has set."""

import plasmid

a = plasmid.Host("a")
b = plasmid.Host("b")
a["color"] = "red"
b["shape"] = "round"

message = a.initiate()
while message:  # the message is empty when the round is over
    message = a.receive(b.receive(message))

print("a knows that b's shape is", a.get("shape", participant="b"))
print("b knows that a's color is", b.get("color", participant="a"))
