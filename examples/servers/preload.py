"""An application whose workers share a flag, and its settings for gunicorn.

`python -m gunicorn --preload --config python:preload preload:app`
"""

import contextlib
import json
import os
from collections.abc import Callable
from typing import Any

import plasmid

workers = 3
node: plasmid.Node


def post_worker_init(_worker: object) -> None:
    """Start the node of this worker. Gunicorn calls this after the fork and the change of user."""
    global node
    node = plasmid.Node.from_env("shop", data_dir="shop-data")
    with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
        node.wait_ready(timeout=20)
    node["pid"] = os.getpid()


def app(request: dict[str, Any], start: Callable[..., object]) -> list[bytes]:
    """Set the flag for all workers, or return it with the process ids of all workers."""
    if request["REQUEST_METHOD"] == "PUT":
        node.shared["sale"] = request["PATH_INFO"].strip("/")
    pids = node.host.get_from_all("pid")
    answer = {"worker": node.id, "sale": node.shared.get("sale"), "pids": pids}
    start("200 OK", [("Content-Type", "application/json")])
    return [json.dumps(answer).encode()]
