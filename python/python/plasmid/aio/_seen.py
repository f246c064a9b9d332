"""Waiting for confirmations in asyncio."""

import asyncio
import contextlib
from datetime import timedelta
from typing import Any, Literal

from .._arguments import seconds
from .._native import Host, Node, _News, _Receipt
from .._reader import readable


# The timeout is an argument, because its error names a peer that has not confirmed.
async def wait_seen(
    node: Node[Any] | Host[Any],
    version: int | None = None,
    peers: int | Literal["all"] | None = None,
    timeout: float | timedelta | None = None,  # noqa: ASYNC109
    *,
    machines: int = 0,
) -> None:
    """Like `plasmid.Node.wait_seen`, but let other tasks run meanwhile."""
    host = node.host if isinstance(node, Node) else node
    news, receipt = _News(host), _Receipt(host, version, peers, machines, timeout is not None)
    try:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds("timeout", timeout)):
                while not receipt.is_seen(False):
                    await readable(news)
                    news.wait(0)
        receipt.is_seen(True)
    finally:
        # A traceback would keep the receipt, for which the node keeps asking its peers.
        del receipt
