"""An application whose workers share a flag: `uvicorn --workers 3 asgi:app`."""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from typing import Any

from fastapi import FastAPI

import plasmid.aio


@asynccontextmanager
async def run_node(app: FastAPI) -> AsyncIterator[None]:
    """Run the node of this worker as long as the worker itself."""
    with plasmid.Node.from_env("shop", data_dir="shop-data") as node:
        with suppress(TimeoutError):  # the log says why, and the search goes on
            await plasmid.aio.wait_ready(node, timeout=20)
        node["pid"] = os.getpid()
        app.state.node = node
        yield


app = FastAPI(lifespan=run_node)


@app.put("/{value}")
def change(value: str) -> None:
    """Set the flag for all workers."""
    app.state.node.shared["sale"] = value


@app.get("/")
def show() -> dict[str, Any]:
    """Return the flag, and the process ids of all workers."""
    node = app.state.node
    pids = node.host.get_from_all("pid")
    return {"worker": node.id, "sale": node.shared.get("sale"), "pids": pids}
