"""What the adapters share: the start and the end of their node, and their supported versions."""

import contextlib
import importlib.metadata
import signal
import socket
import sys
import threading
import tomllib
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from common import ROOT, run_python, wait_until
from limits.aio.strategies import STRATEGIES as ASYNC_STRATEGIES
from limits.storage import storage_from_string
from limits.strategies import STRATEGIES, FixedWindowRateLimiter
from limits.util import parse

import plasmid
from plasmid._adapters.extras import OLDEST
from plasmid._adapters.node import AdapterNode
from plasmid.limits import AsyncPlasmidStorage, PlasmidStorage

PACKAGES = [(extra, *package) for extra in OLDEST for package in OLDEST[extra].items()]


@pytest.mark.parametrize(("extra", "package", "oldest"), PACKAGES)
def test_the_oldest_version_is_declared_tested_and_documented(
    extra: str, package: str, oldest: str
) -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert f"{package}>={oldest}" in project["optional-dependencies"][extra]
    assert f"\n{package}=={oldest}." in (ROOT / "python/requirements-oldest.txt").read_text()
    assert f"`{package}` {oldest}" in (ROOT / "docs/adapters.md").read_text("utf-8")


@pytest.mark.parametrize(
    ("extra", "package", "version"),
    [
        ("channels", "channels", "3.0.5"),
        ("limits", "limits", "3.9.0"),
        ("openfeature", "openfeature-sdk", "0.6.1"),
    ],
)
def test_an_older_version_fails_at_the_import(
    extra: str, package: str, version: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(importlib.metadata, "version", {package: version}.get)
    monkeypatch.delitem(sys.modules, f"plasmid.{extra}", raising=False)
    with pytest.raises(ImportError, match=f"needs {package} .* or later, but {version} is") as info:
        importlib.import_module(f"plasmid.{extra}")
    assert str(info.value).endswith(f"run pip install '{package}>={OLDEST[extra][package]}'")


def test_the_storage_counts_with_the_strategies_of_the_installed_version(cluster: str) -> None:
    storage = PlasmidStorage(f"plasmid://{cluster}")
    for name in STRATEGIES.keys() & {"fixed-window", "sliding-window-counter"}:
        limiter, limit = STRATEGIES[name](storage), parse("3/year")
        assert [limiter.hit(limit, name, cost=cost) for cost in (2, 1, 1)] == [True, True, False]
        assert limiter.get_window_stats(limit, name).remaining == 0
    assert storage.incr("key", 3600, 2, elastic_expiry=False) == 2
    with pytest.raises(NotImplementedError, match="fixed-window"):
        storage.incr("key", 3600, elastic_expiry=True)
    storage.close()


class Searching:
    """A node that never gets ready, with a clock that only its waits advance."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, loads_from: float, until: float) -> None:
        self.now, self._loads_from, self._until = 0.0, loads_from, until
        host = plasmid.Host("a")
        self.totals, self.close = host.totals, host.close
        nodes = SimpleNamespace(from_env=lambda *_, **__: self)
        clock = SimpleNamespace(monotonic=lambda: self.now)
        monkeypatch.setattr("plasmid._adapters.node.Node", nodes)
        monkeypatch.setattr("plasmid._adapters.node.time", clock)

    def stats(self) -> dict[str, int]:
        return {"loading": self._loads_from <= self.now < self._until}

    def wait_ready(self, timeout: float) -> bool:
        self.now += timeout
        raise plasmid.TimedOutError


@pytest.mark.parametrize(
    ("first_hit", "loads_for", "answer"), [(0, 0, 0.25), (3, 0, 3), (0, 5, 5), (0, 99, 20)]
)
def test_after_a_moment_a_hit_waits_only_for_counts_that_are_arriving(
    first_hit: float, loads_for: float, answer: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, storage = Searching(monkeypatch, 0, loads_for), PlasmidStorage()
    node.now = first_hit
    assert [storage.incr("key", 60) for _ in range(2)] == [1, 2]
    assert node.now == pytest.approx(answer, abs=0.15)


def test_hits_wait_again_when_a_slow_seed_starts_to_send(monkeypatch: pytest.MonkeyPatch) -> None:
    node, storage = Searching(monkeypatch, 1, 5), PlasmidStorage()
    storage.incr("key", 60)
    node.now = 1
    storage.incr("key", 60)
    assert node.now == pytest.approx(5, abs=0.15)


async def test_an_async_hit_never_waits_in_the_loop(monkeypatch: pytest.MonkeyPatch) -> None:
    node, storage, threads = Searching(monkeypatch, 0, 0), AsyncPlasmidStorage(), set[int]()

    def wait_ready(_timeout: float) -> None:
        threads.add(threading.get_ident())
        raise plasmid.TimedOutError

    monkeypatch.setattr(node, "wait_ready", wait_ready)
    node.now = 1
    assert [await storage.incr("key", 60) for _ in range(2)] == [1, 2]
    assert threads
    assert threading.get_ident() not in threads


def test_hits_beside_a_silent_seed_add_up(cluster: str) -> None:
    limit = parse("9/day")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        seeds = [f":{silent.getsockname()[1]}"]
        both = [PlasmidStorage(f"plasmid://{cluster}", seeds=seeds) for _ in range(2)]
        assert all(FixedWindowRateLimiter(storage).hit(limit) for storage in both)
        wait_until(lambda: [storage.get(limit.key_for()) for storage in both] == [2, 2])
    for storage in both:
        storage.close()


CLEARS: dict[str, Callable[[Any], Any]] = {
    "clear": lambda storage: storage.clear("key"),
    "reset": lambda storage: storage.reset(),
}
if "sliding-window-counter" in STRATEGIES:
    CLEARS["window"] = lambda storage: storage.clear_sliding_window("key", 60)


@pytest.mark.parametrize("call", CLEARS)
def test_a_clear_waits_for_a_ready_node_or_changes_nothing(
    call: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, storage = Searching(monkeypatch, 0, 0), PlasmidStorage()
    storage.incr("key", 60)
    with pytest.raises(plasmid.TimedOutError):
        CLEARS[call](storage)
    assert (round(node.now), storage.get("key")) == (20, 1)


@pytest.mark.parametrize("call", CLEARS)
async def test_a_job_whose_seed_refuses_fails_to_clear(cluster: str, call: str) -> None:
    job = AsyncPlasmidStorage(f"plasmid://{cluster}", seeds=[":1"])
    with pytest.raises(plasmid.TimedOutError, match="refuses"):
        await CLEARS[call](job)
    job.close()


@pytest.mark.parametrize("call", CLEARS)
def test_a_job_without_seeds_or_a_worker_clears_alone(
    cluster: str, call: str, tmp_path: Path
) -> None:
    def hit(storage: PlasmidStorage) -> None:
        if call == "window":
            storage.acquire_sliding_window_entry("key", 10, 60)
        else:
            storage.incr("key", 60)

    def hits(storage: PlasmidStorage) -> int:
        if call == "window":
            previous, _, current, _ = storage.get_sliding_window("key", 60)
            return previous + current
        return storage.get("key")

    # The job counts nothing itself. It finds the hit of a process that has ended.
    with contextlib.closing(PlasmidStorage(f"plasmid://{cluster}", data_dir=tmp_path)) as ended:
        hit(ended)
    with contextlib.closing(PlasmidStorage(f"plasmid://{cluster}", data_dir=tmp_path)) as job:
        assert hits(job) == 1
        CLEARS[call](job)
        assert hits(job) == 0

    with contextlib.closing(PlasmidStorage(f"plasmid://{cluster}")) as worker:
        hit(worker)
        assert hits(worker) == 1
        CLEARS[call](worker)
        assert hits(worker) == 0


def test_an_older_worker_that_has_only_read_clears_alone(
    cluster: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def time_out(_: object) -> None:
        raise plasmid.TimedOutError("nobody confirms")

    monkeypatch.setattr(AdapterNode, "confirmation", time_out)
    worker = PlasmidStorage(f"plasmid://{cluster}")
    with pytest.raises(plasmid.TimedOutError):
        worker.clear("key")
    monkeypatch.setattr(AdapterNode, "age", lambda _: 20.0)
    worker.clear("key")
    worker.close()


KILLED_JOB = """
import os, signal, sys, plasmid.limits
job = plasmid.limits.PlasmidStorage(sys.argv[1], shared_memory=False)
job.clear("key")
os.kill(os.getpid(), signal.SIGKILL)
"""


def test_the_members_have_the_clear_of_a_job_when_it_returns(cluster: str) -> None:
    worker = PlasmidStorage(f"plasmid://{cluster}")
    worker.incr("key", 3600)
    run_python("-c", KILLED_JOB, f"plasmid://{cluster}", status=-signal.SIGKILL)
    assert worker.get("key") == 0
    worker.close()


def test_a_job_that_loses_its_cluster_fails_to_confirm(cluster: str) -> None:
    with plasmid.Node(cluster) as seed:
        job = AdapterNode(cluster, {"seeds": [seed.address]}, lambda node: node, 0)
        node = job.ready_view()
        confirmation = job.confirmation()
        confirmation.__enter__()
    wait_until(lambda: node.stats()["failing_seeds"] == 1)
    with pytest.raises(plasmid.TimedOutError, match="no other member"):
        confirmation.__exit__(None, None, None)
    job.close()


RAISES = """
import signal, sys, uvicorn, plasmid.limits
storage = plasmid.limits.PlasmidStorage(sys.argv[1], data_dir=sys.argv[2])
before = storage._node.start()
assert signal.signal(signal.SIGTERM, lambda *_: print("handled")) == signal.SIG_DFL
signal.raise_signal(signal.SIGTERM)
assert storage._node.start() is before
print(storage.incr("key", 3600))
signal.signal(signal.SIGTERM, signal.SIG_DFL)
signal.raise_signal(signal.SIGTERM)
"""


def test_a_raised_signal_keeps_its_effect_and_closes_the_node_if_it_is_fatal(
    cluster: str, tmp_path: Path
) -> None:
    for count in (1, 2):
        done = run_python("-uc", RAISES, f"plasmid://{cluster}", tmp_path, status=-signal.SIGTERM)
        assert done.stdout == f"handled\n{count}\n"


@pytest.mark.parametrize(
    "strategy", sorted({"fixed-window", "sliding-window-counter"} & set(ASYNC_STRATEGIES))
)
async def test_the_storage_has_an_async_form(cluster: str, strategy: str) -> None:
    storage = storage_from_string(f"async+plasmid://{cluster}")
    assert isinstance(storage, AsyncPlasmidStorage)
    limiter, limit = ASYNC_STRATEGIES[strategy](storage), parse("2/year")  # type: ignore[abstract]
    assert [await limiter.hit(limit, "alice") for _ in range(3)] == [True, True, False]
    assert (await limiter.get_window_stats(limit, "alice")).remaining == 0
    await limiter.clear(limit, "alice")
    assert await limiter.hit(limit, "alice")
    assert (await storage.check(), await storage.reset()) == (True, 1)
    storage.close()
