import os
import signal
import sys
from pathlib import Path

import plasmid

# Kubernetes stops a pod with SIGTERM. Exiting ends the block below, which closes the node.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())

seeds, secrets = os.environ["SEEDS"].split(), [os.environ["SECRET"]]
with plasmid.Node("shop", seeds=seeds, secrets=secrets, data_dir=os.environ["DATA"]) as node:
    node.wait_ready()
    Path("ready").touch()  # for the readiness probe
    for change in node.changes():
        if change.shared and change.key == "sale":
            print("The sale is", change.value, flush=True)
