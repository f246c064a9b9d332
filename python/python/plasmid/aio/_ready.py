"""Waiting for a node in asyncio."""

import asyncio
import contextlib
from datetime import timedelta
from typing import Any

from .._arguments import seconds
from .._native import Node, _News
from .._reader import readable
from ..errors import TimedOutError


# The timeout is an argument, because its error says what the node is waiting for.
async def wait_ready(
    node: Node[Any],
    timeout: float | timedelta | None = None,  # noqa: ASYNC109
) -> bool:
    """Like `plasmid.Node.wait_ready`, but let other tasks run meanwhile."""
    news = _News(node.host)
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds("timeout", timeout)):
            while True:
                news.wait(0)
                with contextlib.suppress(TimedOutError):
                    return node.wait_ready(0)
                await readable(news)
    return node.wait_ready(0)
