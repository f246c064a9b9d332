"""Settings with types and defaults, and a callback for each change."""

import logging
from collections.abc import Callable
from dataclasses import asdict, dataclass
from typing import Any

import plasmid

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Settings:
    max_items: int = 10
    theme: str = "light"


def parse(values: dict[str, Any]) -> Settings:
    fields = asdict(Settings())
    for name, default in fields.items():
        value = values.get(f"settings/{name}", default)
        if type(value) is type(default):
            fields[name] = value
        else:
            log.warning("The setting %s has the wrong type: %r", name, value)
    return Settings(**fields)


def follow(on_change: Callable[[Settings], object]) -> None:
    """Run this in a thread. The program starts with `Settings()`."""
    with plasmid.Node.from_env("shop", encoding="json") as node:
        view = node.shared.live("settings/")
        for _ in view.diffs():
            on_change(parse(view.copy()))
