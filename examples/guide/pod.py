import os
import signal
import sys

import plasmid

# Kubernetes stops a pod with SIGTERM. Exiting ends the block below, which closes the node.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

seeds = os.environ["SEEDS"].split()
with plasmid.Node("shop", seeds=seeds, secrets=[os.environ["SECRET"]]) as node:
    for change in node.changes():
        if change.shared and change.key == "sale":
            print("The sale is", change.value, flush=True)
