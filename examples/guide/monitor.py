import json
import logging

import plasmid

logging.basicConfig()  # the node logs its problems as warnings of the logger "plasmid"

with plasmid.Node("shop") as node:
    for name, value in node.stats().items():
        print(f"plasmid_{name} {value}")  # for example: plasmid_peers 2

    print(json.dumps(node.report(), indent=2))
