"""One of several identical processes under a supervisor: `python worker.py STATE_FILE`."""

import os
import signal
import sys

import plasmid

# Supervisors stop a process with SIGTERM. Exiting ends the block below, which closes the node.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

with plasmid.Node(os.environ.get("CLUSTER", "shop"), path=sys.argv[1]) as node:
    node["pid"] = os.getpid()
    for change in node.changes(prefix="sale"):
        if change.kind == "set":
            print("The sale is", change.value, flush=True)
