"""Sets a flag for each line of input, such as `sale on`. A name alone deletes its flag."""

import sys

import plasmid

with plasmid.Node.from_env("shop") as node:
    node.wait_ready(timeout=20)
    for line in sys.stdin:
        name, _, value = line.strip().partition(" ")
        if value:
            node.shared[f"flags/{name}"] = value
        else:
            node.shared.delete(f"flags/{name}")
