"""The two ends of `async with` for a node."""

import asyncio
from typing import Any

from .._native import Node


async def enter(node: Node[Any]) -> Node[Any]:
    return node.__enter__()


async def close(node: Node[Any]) -> None:
    await asyncio.to_thread(node.__exit__, None, None, None)
