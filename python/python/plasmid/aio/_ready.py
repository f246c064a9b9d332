"""Waiting for a node or a gossiper in asyncio."""

import asyncio
import contextlib
from datetime import timedelta
from typing import Any

from .._arguments import seconds
from .._native import Gossiper, Node, _News
from .._reader import readable
from ..errors import TimedOutError


# The timeout is an argument, because its error says what the node is waiting for.
async def wait_ready(
    node: Node[Any] | Gossiper[Any],
    timeout: float | timedelta | None = None,  # noqa: ASYNC109
) -> bool:
    """Like `plasmid.Node.wait_ready`, but let other tasks run meanwhile.

    For a gossiper that something else runs, wait until its `is_ready` is true, and return True.
    """
    news = _News(node.host)
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds("timeout", timeout)):
            while True:
                # After a close, the second of these calls raises `ClosedError`.
                while news.wait(0):
                    pass
                with contextlib.suppress(TimedOutError):
                    return _check(node)
                await readable(news)
    return _check(node)


def _check(node: Node[Any] | Gossiper[Any]) -> bool:
    """Raise `TimedOutError` unless the node or the gossiper is ready."""
    if isinstance(node, Node):
        return node.wait_ready(0)
    if not node.is_ready:
        raise TimedOutError("; ".join(["the gossiper is not ready", *node.problems()]))
    return True
