"""Totals, and the storage for the package limits."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from common import ROOT, run_python, wait_until
from limits.errors import ConfigurationError, StorageError
from limits.storage import storage_from_string
from limits.strategies import (
    FixedWindowRateLimiter,
    MovingWindowRateLimiter,
    SlidingWindowCounterRateLimiter,
)
from limits.util import parse

import plasmid
from plasmid.limits import PlasmidStorage

DAY = 86_400


def test_totals_convert_their_arguments_and_list_their_names() -> None:
    host = plasmid.Host("a", encoding="json")
    host.tick(2_000_000_000_000)
    assert host.totals("hits/").add("alice", 5, ttl_ms=60_000) == 5
    hits = host.totals(b"hits/")
    assert (hits.add(17, 1, 1000), hits.get(17), hits.ttl_ms(17)) == (1, 1, 1000)
    assert hits.names() == ["17", "alice"]
    # A program that reads all keys as JSON can read the shares.
    assert [type(value) for _, value in host.shared.items()] == [str, str]


def test_wrong_amounts_and_ttls_are_refused() -> None:
    hits = plasmid.Host("a").totals("hits/")
    hits.add("alice", 2**63 - 1, 1000)
    with pytest.raises(plasmid.LimitError, match="64-bit"):
        hits.add("alice", 1, 1000)
    with pytest.raises(plasmid.LimitError, match="at least 1 ms"):
        hits.add("bob", 1, 0)
    with pytest.raises(ValueError, match=r"2\*\*63"):
        hits.add("bob", 2**63, 1000)
    with pytest.raises(TypeError):
        hits.add("bob", 1.5, 1000)  # type: ignore[arg-type]
    assert hits.names() == ["alice"]


@pytest.fixture
def storage(cluster: str) -> Iterator[PlasmidStorage]:
    storage = storage_from_string(f"plasmid://{cluster}", wrap_exceptions=True)
    assert isinstance(storage, PlasmidStorage)
    yield storage
    storage.close()


def test_a_fixed_window_counts_the_hits_of_a_worker_that_has_exited(
    storage: PlasmidStorage, cluster: str
) -> None:
    limiter, limit = FixedWindowRateLimiter(storage), parse("3/day")
    assert limiter.hit(limit, "alice")
    # A hit waits only briefly for the running window, and would otherwise start a short one.
    code = (
        "import sys, plasmid.limits; storage = plasmid.limits.PlasmidStorage(sys.argv[1]); "
        "storage._node.ready_view(); storage.incr(sys.argv[2], 1)"
    )
    key = limit.key_for("alice")
    run_python("-c", code, f"plasmid://{cluster}", key)
    wait_until(lambda: storage.get(key) == 2)
    assert [limiter.hit(limit, "alice") for _ in range(2)] == [True, False]
    assert DAY - 600 < limiter.get_window_stats(limit, "alice").reset_time - time.time() <= DAY

    long = "x" * 5000 + "\udc80"
    assert limiter.hit(limit, long, cost=3)
    assert not limiter.test(limit, long)
    limiter.clear(limit, long)
    assert limiter.test(limit, long)
    assert (storage.check(), storage.reset(), storage.get(key)) == (True, 1, 0)


def test_a_sliding_window_weighs_the_previous_one(
    storage: PlasmidStorage, monkeypatch: pytest.MonkeyPatch
) -> None:
    limiter, limit = SlidingWindowCounterRateLimiter(storage), parse("8/day")
    monkeypatch.setattr(time, "time", lambda: 100.5 * DAY)
    assert [limiter.hit(limit, cost=cost) for cost in (6, 3, 2, 1)] == [True, False, True, False]
    monkeypatch.setattr(time, "time", lambda: 101.25 * DAY)
    assert [limiter.hit(limit) for _ in range(3)] == [True, True, False]
    assert storage.get_sliding_window(limit.key_for(), DAY) == (8, 0.75 * DAY, 2, 1.75 * DAY)
    limiter.clear(limit)
    assert limiter.get_window_stats(limit).remaining == 8


def test_the_recipe_admits_a_hundred_requests(
    cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    # A minute can end between the two runs.
    code = (ROOT / "examples/recipes/rate_limit.py").read_text().replace("/minute", "/day")
    code += "print(sum(app.test_client().get('/').status_code == 200 for _ in range(60)))"
    # Flask stays out of this process, because some tests inspect all objects.
    assert [int(run_python("-c", code).stdout) for _ in range(2)] == [60, 40]


def test_the_storage_refuses_what_it_cannot_do(storage: PlasmidStorage) -> None:
    with pytest.raises(NotImplementedError, match="MovingWindow"):
        MovingWindowRateLimiter(storage)
    with pytest.raises(ConfigurationError, match="plasmid://CLUSTER"):
        storage_from_string("plasmid://shop?data_dir=data")
    with pytest.raises(StorageError):
        storage.incr("key", 0)


def test_at_the_limit_only_new_clients_fail(cluster: str) -> None:
    storage = PlasmidStorage(f"plasmid://{cluster}", keys_per_participant=8)
    limiter, limit = FixedWindowRateLimiter(storage), parse("2/day")
    assert all(limiter.hit(limit, str(client)) for client in range(7))
    with pytest.raises(plasmid.LimitError, match="keys_per_participant"):
        limiter.hit(limit, "new")
    assert [limiter.hit(limit, "1") for _ in range(2)] == [True, False]
    limiter.clear(limit, "0")
    assert limiter.hit(limit, "new")
    assert (storage.reset(), storage.get(limit.key_for("1"))) == (7, 0)
    storage.close()


def test_a_node_reports_totals_before_their_limit(cluster: str) -> None:
    with plasmid.Node(cluster, keys_per_participant=16) as node:
        for name in range(13):
            assert node.report()["problems"] == []
            node.totals("hits/").add(name, 1, DAY * 1000)
        assert "has 13 totals, and refuses new totals at 14" in node.report()["problems"][0]
        assert [node.stats()[it] for it in ("totals", "shares", "max_totals")] == [13, 13, 14]


def test_a_backup_takes_back_no_add_from_a_peer_without_own_keys(tmp_path: Path) -> None:
    path, peer = tmp_path / "state", plasmid.Host("peer")
    times = iter(range(4_000_000_000_000, 4_000_000_005_000, 1000))

    def run(amount: int, *, is_cut_off: bool) -> None:
        with plasmid.Host("a", state=plasmid.DurableState(path)) as host:
            host.tick(now := next(times))
            peer.tick(now)
            for step in range(6):
                if step == 3:
                    host.totals("hits/").add("alice", amount, DAY * 1000)
                message = b"" if is_cut_off else host.initiate()
                while message:
                    message = host.receive(peer.receive(message))

    run(1, is_cut_off=False)
    backup = path.read_bytes()
    run(10, is_cut_off=False)
    path.write_bytes(backup)
    run(100, is_cut_off=True)
    run(1_000, is_cut_off=True)
    run(10_000, is_cut_off=False)
    assert peer.totals("hits/").get("alice") == 11_111
