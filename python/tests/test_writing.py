"""The methods of a host that write."""

import time
from collections.abc import Callable

import pytest
from common import exchange

import plasmid


def test_del_writes_nothing_for_a_missing_key() -> None:
    host = plasmid.Host("a")
    host["k"] = "v"
    del host["k"]
    with pytest.raises(KeyError):
        del host["k"]
    assert host.max_version() == 2


def test_a_batch_counts_its_keys_and_writes_at_the_end_of_its_block() -> None:
    a = plasmid.Host("a", auto_compact=False)
    a["old"] = "v"
    with a.batch() as batch:
        assert repr(batch) == "plasmid.Batch(keys=0, version=None)"
        batch.set("l", 1)
        batch.set("k", 2)
        batch.delete("old")
        batch.set("l", 3)
        assert len(batch) == 3
        assert a.max_version() == 1
    assert batch.version == a.max_version() == 2
    assert repr(batch) == "plasmid.Batch(keys=3, version=2)"


def test_a_failed_block_writes_nothing() -> None:
    host = plasmid.Host("a", value_bytes=4)
    host["k"] = "v"
    with pytest.raises(ZeroDivisionError), host.batch() as failed:
        failed.set("k", "w")
        _ = 1 / 0
    with pytest.raises(plasmid.LimitError) as caught, host.batch() as refused:
        refused.set("k", "w")
        refused.set("l", "12345")
    assert caught.value.limit == "value_bytes"
    for batch in (failed, refused):
        with pytest.raises(RuntimeError, match="this batch is not written"):
            _ = batch.version
    # A second `__exit__`, without an exception, writes nothing either.
    assert failed.__exit__(None, None, None) is None  # type: ignore[func-returns-value]
    assert (host.updates(), host.max_version()) == ([(1, "k", "v")], 1)


def test_a_batch_works_only_in_its_block() -> None:
    host = plasmid.Host("a")
    batch = host.batch()
    text = "a batch can only be changed in its with block"
    with pytest.raises(RuntimeError, match=text):
        batch.set("k", "v")
    with pytest.raises(RuntimeError, match="this batch is not written"):
        _ = batch.version
    with batch:
        batch.set("k", "v")
        with pytest.raises(RuntimeError, match="a batch has only one with block"):
            batch.__enter__()
    writes: list[Callable[[], object]] = [lambda: batch.set("l", "v"), lambda: batch.delete("k")]
    for write in writes:
        with pytest.raises(RuntimeError, match=text):
            write()
    with pytest.raises(RuntimeError, match="a batch has only one with block"), batch:
        pass
    assert host.items() == [("k", "v")]
    assert batch.version == host.max_version() == 1


def test_a_host_can_have_several_open_batches() -> None:
    host = plasmid.Host("a")
    with host.batch() as outer, host.batch() as inner:
        outer.set("k", "outer")
        inner.set("k", "inner")
        host["k"] = "direct"
    assert (inner.version, outer.version) == (2, 3)
    assert host.history("k") == [(3, "outer"), (2, "inner"), (1, "direct")]


def test_tick_refuses_seconds() -> None:
    host = plasmid.Host("a")
    with pytest.raises(ValueError, match=r"looks like seconds: call tick\(\) for the time of the"):
        host.tick(int(time.time()))
    assert host.last_heard("a") is None
    host.tick(int(time.time() * 1000))
    assert host.last_heard("a") == 0


@pytest.mark.parametrize(("ahead_ms", "first_day"), [(0, 0), (0, 12), (3_600_000, 0)])
def test_tick_accepts_an_uptime(ahead_ms: int, first_day: int) -> None:
    host, day_ms = plasmid.Host("a", generation_ahead_ms=ahead_ms), 86_400_000
    for day in range(first_day, 120):
        host.tick(day * day_ms)
        assert host.get("lease") is None
        host.set("lease", day, ttl_ms=1000)


def test_tick_without_a_time_uses_the_system_clock() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    b["k"] = "v"
    a.tick()
    exchange(a, b)
    # With a clock in 1970, `a` would have refused the generation of `b` as too far ahead.
    assert a.last_heard("b") == 0


@pytest.mark.parametrize("auto_compact", [True, False])
def test_a_restored_host_compacts_only_with_auto_compact(auto_compact: bool) -> None:
    host = plasmid.Host.restore(plasmid.Host("a").snapshot(), auto_compact=auto_compact)
    host.tick(1)
    host["k"] = "v"
    del host["k"]
    for hour in range(1, 4):
        host.tick(hour * 3_600_000)
    assert (host.compacted_version() > 0) is auto_compact
