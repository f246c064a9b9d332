import json
import logging

import plasmid

logging.basicConfig()  # the node logs its problems as warnings of the logger "plasmid"

with plasmid.Node("shop") as node:
    print(node.metrics())  # for Prometheus
    print(node.counters()["members_alive"])
    print(json.dumps(node.report(), indent=2))
