import signal
import sys
from pathlib import Path

import plasmid

# Kubernetes stops a pod with SIGTERM. Exiting ends the block below, which closes the node.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

with plasmid.Node.from_env("shop") as node:
    node.wait_ready()
    Path("ready").touch()  # for the readiness probe
    for change in node.changes():
        if change.shared and change.key == "sale":
            print("The sale is", change.value, flush=True)
