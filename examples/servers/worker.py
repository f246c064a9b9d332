"""One of several identical processes under a supervisor: `python worker.py ID`."""

import os
import signal
import sys

import plasmid

# Supervisors stop a process with SIGTERM. Exiting ends the block below, which closes the node.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

name = sys.argv[1]
with plasmid.Node(os.environ.get("CLUSTER", "shop"), name, path=f"{name}.state") as node:
    node["pid"] = os.getpid()
    flags = node.shared.live("sale")
    for _ in flags.diffs():
        print("The sale is", flags.get("sale"), flush=True)
