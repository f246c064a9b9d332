"""Usage: member CLUSTER ID FILE [ID FILE ...]. cluster.py describes what it does."""

import sys
import time

import plasmid

cluster, *pairs = sys.argv[1:]
for name, path in zip(pairs[::2], pairs[1::2], strict=True):
    with plasmid.Node(cluster, name, path=path) as node:
        while "sale" not in node.shared:
            time.sleep(0.02)
        print(node.get("name", "new"), node.shared["sale"], flush=True)
        node["name"] = name
        sys.stdin.read()

# The exit closes this node. That wakes the thread of its log, which Python then ends inside the
# extension.
left_open = plasmid.Node(f"{cluster}-alone", listen="")
