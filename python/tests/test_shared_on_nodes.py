"""The shared map of a node, which may not have received the cluster's keys yet."""

import contextlib
import time
from collections.abc import Callable
from typing import Any

import pytest
from common import exchange

import plasmid


def delete_item(shared: Any) -> None:
    with contextlib.suppress(KeyError):
        del shared["sale"]


@pytest.mark.parametrize(
    "delete",
    [lambda shared: shared.delete("sale"), lambda shared: shared.pop("sale", None), delete_item],
)
def test_a_delete_works_before_the_key_has_arrived(
    cluster: str, delete: Callable[[Any], object]
) -> None:
    writer = plasmid.Host("writer", cluster=cluster)
    writer.tick(int(time.time() * 1000) - 1000)
    writer.shared["sale"] = "on"
    with plasmid.Node(cluster, listen="") as node:
        assert delete(node.shared) is None
        exchange(writer, node.host)
        assert "sale" not in writer.shared


@pytest.mark.deep
def test_dropped_keys_are_counted() -> None:
    host = plasmid.Host("a")
    host.tick(1000)
    for key in range(65_536 + 2):
        host.shared.set(key, "", ttl_ms=60_000)
    assert host.shared.dropped == 2
