"""Runs each recipe of the guide as several processes, and the example of the page on testing."""

import ast
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from common import ROOT, TIMEOUT, Program, freeze, wait_until

import plasmid

RECIPES = ROOT / "examples" / "recipes"

EVALUATE = """
import sys, threading, cache, discovery, flags, notify, typed_settings, workers
it = eval(sys.argv[1])
for line in sys.stdin:
    print(repr(eval(line)), flush=True)
"""


class Worker(Program):
    """A process that creates an object of a recipe as `it`, and evaluates expressions."""

    def __call__(self, expression: str) -> Any:
        self.write_line(expression)
        return ast.literal_eval(self.read_line())

    def kill(self) -> None:
        super().kill()
        self.wait()


Start = Callable[[str], Worker]


@pytest.fixture
def start(cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Return a function that starts a worker in the test's cluster, and waits for it."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.setenv("PYTHONPATH", str(RECIPES), prepend=os.pathsep)

    def start(constructor: str) -> Worker:
        worker = workers.enter_context(Worker(EVALUATE, constructor))
        worker("None")
        return worker

    with ExitStack() as workers:
        yield start


def test_flags_survive_the_end_of_all_workers(start: Start) -> None:
    one, two = start("flags.Flags()"), start("flags.Flags()")
    one("it.set('search', 'new'), it.set('sale', False)")
    wait_until(lambda: two("it.get('sale', True), it.get('search', 'old')") == (False, "new"))
    two("it.delete('search')")
    one.kill()
    two.kill()
    assert start("flags.Flags()")("it.get('sale', True), it.get('search', 0)") == (False, 0)


def test_a_fresh_worker_has_the_flags_at_once(
    start: Start, monkeypatch: pytest.MonkeyPatch
) -> None:
    start("flags.Flags()")("it.set('sale', False)")
    for machine in range(3):
        monkeypatch.setenv("PLASMID_DATA_DIR", f"machine-{machine}")
        assert start("flags.Flags().get('sale', True)")("it") is False


def test_a_mistyped_flag_gives_the_default(start: Start, cluster: str) -> None:
    worker = start("flags.Flags()")
    with plasmid.Node(cluster) as node:
        node.shared["flags/sale"] = "off"
        node.wait_seen(timeout=TIMEOUT)
    assert worker("'flags/sale' in it.node.shared, it.get('sale', 7)") == (True, 7)


def test_the_callback_gets_typed_settings(start: Start, cluster: str) -> None:
    worker = start("[typed_settings.Settings()]")
    worker("threading.Thread(target=typed_settings.follow, args=[it.append]).start()")
    with plasmid.Node(cluster, encoding="json") as node:
        node.shared.update({"settings/max_items": 3, "settings/theme": "dark"})
        wait_until(lambda: worker("vars(it[-1])") == {"max_items": 3, "theme": "dark"})
        node.shared["settings/max_items"] = True
        del node.shared["settings/theme"]
        wait_until(lambda: worker("vars(it[-1])") == {"max_items": 10, "theme": "light"})


def cached(worker: Worker, key: str, source: str) -> Any:
    """Read a key through the worker's cache, while the database has the value `source`."""
    return worker(f"it.get({key!r}, lambda _: {source!r})")


def test_an_invalidation_reaches_all_caches(start: Start) -> None:
    workers = [start("cache.Cache()") for _ in range(3)]
    url = "https://shop.example/" + "long/" * 100
    for worker in workers:
        assert cached(worker, url, "old") == cached(worker, url, "new") == "old"
        assert cached(worker, url + "other", "old") == "old"
    workers[0](f"it.invalidate({url!r})")
    assert cached(workers[0], url, "new") == "new"
    wait_until(lambda: all(cached(worker, url, "new") == "new" for worker in workers))
    assert [cached(worker, url + "other", "new") for worker in workers] == ["old"] * 3


def test_an_invalidation_during_a_load_drops_its_result(start: Start) -> None:
    worker = start("cache.Cache()")
    assert worker("it.get('k', lambda key: it.invalidate(key) or 'old')") == "old"
    assert worker("it.entries") == {}


def test_a_cache_drops_everything_after_a_gap(start: Start) -> None:
    killed, reader = start("cache.Cache()"), start("cache.Cache()")
    assert cached(reader, "k", "old") == "old"
    killed.kill()
    wait_until(lambda: cached(reader, "k", "new") == "new")


def test_clients_choose_the_least_loaded_backend_that_is_alive(start: Start) -> None:
    client = start("discovery.Services()")
    client("it.offer('api-2', 'http://other', 0)")
    assert client("it.choose('api')") is None
    backends = {load: start("discovery.Services()") for load in (9, 10, 11)}
    for load, backend in backends.items():
        backend(f"it.offer('api', 'http://{load}', {load})")
    wait_until(lambda: client("len(it.node.get_from_alive('services/api'))") == 3)
    assert client("it.choose('api')") == "http://9"

    backends[9].kill()
    for worker in (client, backends[10], backends[11]):
        wait_until(lambda: worker("it.choose('api')") == "http://10")  # noqa: B023
    assert start("discovery.Services().choose('api')")("it") == "http://10"

    backends[10].communicate()
    wait_until(lambda: client("it.choose('api')") == "http://11")


@pytest.mark.parametrize("name", ["flags.py", "cache.py", "discovery.py"])
def test_a_recipe_has_at_most_ten_lines_about_plasmid(name: str) -> None:
    lines = (RECIPES / name).read_text().splitlines()
    about = [line for line in lines if any(map(line.count, ("plasmid", "node", "change")))]
    assert 0 < len(about) <= 10


def test_parallel_tests_leave_a_development_server_alone(
    cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with plasmid.Node(cluster, "server", data_dir=tmp_path / "data", encoding="json") as server:
        server.shared["flags/sale"] = True
        inherited = {"CLUSTER": cluster, "ID": "server", "DATA_DIR": tmp_path / "data"}
        inherited |= {"SEEDS": server.address, "LISTEN": server.address}
        for name, value in inherited.items():
            monkeypatch.setenv(f"PLASMID_{name}", str(value))
        command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"]
        # Otherwise pytest lists each directory above the recipes, and a dead mount there blocks it.
        command += ["--confcutdir", str(RECIPES)]
        command += ["--disable-plugin-autoload", "-c", os.devnull, str(RECIPES / "test_flags.py")]
        runs = [subprocess.Popen(command, cwd=tmp_path) for _ in range(2)]
        assert [run.wait() for run in runs] == [0, 0]
        assert server.shared == {"flags/sale": True}
        assert server.host.participants(status=None) == ["server"]
    assert [path.name for path in tmp_path.iterdir()] == ["data"]


def test_the_shards_and_users_of_a_killed_worker_go_with_it(start: Start) -> None:
    one, two = start("workers.Workers()"), start("workers.Workers()")
    one("it.connect('u1'), it.connect('u3'), it.disconnect('u3')")
    one("it.connect('u1'), it.disconnect('u1')")  # a second tab
    two("it.connect('u1'), it.connect('u2')")
    wait_until(lambda: one("it.online()") == two("it.online()") == ["u1", "u2"])
    assert sorted(one("it.shards(64)") + two("it.shards(64)")) == list(range(64))
    two.kill()
    wait_until(lambda: one("it.online(), len(it.shards(64))") == (["u1"], 64))


def test_a_notice_waits_until_every_worker_has_the_prices(start: Start) -> None:
    job, prompt, frozen = (start("notify.Prices()") for _ in range(3))
    wait_until(lambda: job("len(it.node.members())") == 3)
    freeze(frozen)
    job.write_line("it.publish({'tea': 3, 'milk': 2})")
    wait_until(lambda: prompt("it.load()") == {"tea": 3, "milk": 2})
    assert prompt("it.prices") == {}
    frozen.send_signal(signal.SIGCONT)
    wait_until(lambda: prompt("it.prices") == frozen("it.prices") == {"tea": 3, "milk": 2})
