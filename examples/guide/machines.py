import os

import plasmid

seeds = os.environ["SEEDS"].split()  # for example "10.0.0.7 10.0.0.8"
with plasmid.Node("shop", seeds=seeds, secrets=[os.environ["SECRET"]]) as node:
    node.wait_joined(timeout=60)  # raises TimeoutError, with the reason, if no node answers
    print("The members are", *sorted(member.id for member in node.members()))

    for change in node.changes():
        print(change)
