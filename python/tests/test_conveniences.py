"""The calls that adapters for frameworks need, and the errors for their first mistakes."""

import pytest
from common import exchange

import plasmid


async def test_a_node_has_the_calls_of_its_host_and_closes_in_asyncio(cluster: str) -> None:
    async with plasmid.Node(cluster, "a") as node:
        assert node.set("load", 17, ttl_ms=600_000) == node.host.max_version()
        assert node.get_from_all("load") == {"a": "17"}
    with pytest.raises(plasmid.ClosedError):
        node.set("load", 18)


def test_shared_keys_have_a_prefix_and_a_remaining_ttl() -> None:
    host = plasmid.Host("a")
    host.tick(2_000_000_000_000)
    host.shared.set("cache/a", "page", 5_000)
    host.shared["flag"] = "on"
    host.tick(2_000_000_002_000)
    assert list(host.shared.items("cache/")) == [("cache/a", "page")]
    assert (host.shared.ttl_ms("cache/a"), host.shared.ttl_ms("flag")) == (3_000, None)
    host.tick(2_000_000_005_000)
    with pytest.raises(KeyError):
        host.shared.ttl_ms("cache/a")


async def test_an_iterator_survives_its_timeout(node: plasmid.Node) -> None:
    changes = node.changes(prefix="k", participant="nobody", timeout=0.01)
    diffs = node.shared.live("k").diffs(timeout=0.01)
    for iterator in changes, diffs:
        with pytest.raises(plasmid.TimedOutError):
            next(iterator)
        with pytest.raises(plasmid.TimedOutError):
            await anext(iterator)
    node.shared["key"] = "value"
    assert next(diffs).added == {"key": "value"}


def test_a_prefix_is_no_cursor(cluster: str, caplog: pytest.LogCaptureFixture) -> None:
    with plasmid.Node(cluster) as node, pytest.raises(ValueError, match="prefix="):
        node.changes(b"chat/")
    plasmid.Host("a").changes(b"chat/")
    plasmid.Changes(plasmid.Host("b"), b"chat/")
    assert caplog.text.count("prefix=") == 2


def test_a_host_says_that_its_clock_keeps_it_from_learning(
    caplog: pytest.LogCaptureFixture,
) -> None:
    a, b = plasmid.Host("a", seed=1), plasmid.Host("b")
    a.tick(60_000)
    exchange(a, b)
    assert "host 'a': this host learns nothing from its peers, because its clock" in caplog.text


async def test_seconds_are_no_version() -> None:
    host, peer = plasmid.Host("a"), plasmid.Host("b")
    first = host.set("k", 1)
    host["k"] = peer["k"] = 2
    for _ in range(2):
        exchange(peer, host)
    host.wait_seen(first)
    host.wait_seen(first, 1)
    host.wait_seen(first, None, 1)
    host.wait_seen(version=1)
    host.wait_seen(first or 1)
    await plasmid.aio.wait_seen(host, first)

    with pytest.raises(TypeError, match=r"seconds, pass timeout=1$"):
        host.wait_seen(1)
    with pytest.raises(TypeError, match=r"seconds, pass timeout=1$"):
        await plasmid.aio.wait_seen(host, 1)
    with pytest.raises(TypeError, match=r"seconds, pass timeout=30$"):
        await plasmid.aio.wait_seen(host, first + 29)
