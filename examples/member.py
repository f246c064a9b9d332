import sys

import plasmid

with plasmid.Node(sys.argv[1] if len(sys.argv) > 1 else "shop") as node:
    node["load"] = 17
    if len(sys.argv) > 2:
        node.shared["sale"] = sys.argv[2]

    for change in node.changes():
        if change.kind == "set":
            print(f"{change.participant}: {change.key} is {change.value}", flush=True)
