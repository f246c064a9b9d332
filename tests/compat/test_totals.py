"""Totals stay exact when old and new processes share a cluster, files, slots and lock files.

A process may continue a slot of the other build, or take a new one.
"""

import shutil
from contextlib import ExitStack

import pytest
from command_line import CommandLine
from counting_nodes import HOUR_MS, Counting
from releases import RELEASE
from remote import TODAY, Remote, RemoteError

each_store = pytest.mark.parametrize("option", ["path", "data_dir"])


@pytest.fixture
def nodes(cluster):
    with Counting(cluster) as nodes:
        yield nodes


def test_each_add_counts_once_while_one_build_replaces_the_other(builds, nodes):
    before, after = builds
    for id, build in [("closed", before), ("killed", before), ("stays", after)]:
        nodes.join(id, build)
    for id in nodes.running:
        nodes.add(id)
    nodes.clear("closed")
    nodes.stop("closed")
    nodes.kill("killed")
    nodes.wait_for_states(killed="failed")
    nodes.check_totals()
    nodes.join("late", before)
    nodes.wait_for_totals()
    nodes.add("late")
    command = CommandLine(before, nodes.name, seeds=[nodes.addresses["stays"]])
    assert int(command.output("total", "hits/plain")) == nodes.seen["late"]["plain"]


@each_store
@pytest.mark.parametrize("ending", ["closed", "killed"])
def test_stored_totals_open_whole_and_go_back(nodes, option, ending, scratch):
    store = {option: str(scratch / "store")}
    nodes.fill_store(RELEASE, ending, **store)
    for build in [TODAY, RELEASE, TODAY]:
        nodes.end("keeper", ending)
        nodes.join("keeper", build, **store)
        nodes.check_totals()
        nodes.add("keeper")


def test_exported_totals_count_once(nodes, scratch):
    nodes.check_import(nodes.fill_and_export(RELEASE, scratch))


@each_store
@pytest.mark.parametrize("ending", ["closed", "killed"])
def test_the_builds_take_turns_with_one_store(nodes, option, ending, scratch):
    """No peer runs, so each process has only the files. Each build also follows itself."""
    for turn, build in enumerate([RELEASE, RELEASE, TODAY, TODAY, RELEASE, RELEASE, TODAY]):
        if turn == 2:
            assert list(scratch.glob("*.plasmid-lock" if option == "path" else "store/*.slot"))
        nodes.open("worker", build, **{option: str(scratch / "store")})
        nodes.work("worker")
        if turn in (1, 3):
            nodes.clear("worker")
        nodes.end("worker", ending)


def test_old_and_new_workers_share_a_directory_and_its_slots(builds, nodes, scratch):
    before, after = builds
    workers = {"a": before, "b": before, "c": after, "d": after}
    for id, build in workers.items():
        nodes.open(id, build, data_dir=str(scratch))
        nodes.work(id)
    assert list(scratch.glob("*.slot"))

    # Each of these ends frees a slot, and the next worker has the other build.
    for id, ending in [("a", "closed"), ("b", "killed"), ("c", "closed"), ("d", "killed")]:
        nodes.end(id, ending)
        nodes.open(f"{id}2", after if workers[id] is before else before, data_dir=str(scratch))
        nodes.work(f"{id}2")

    nodes.kill_all()
    for build in builds:
        nodes.open("reader", build, data_dir=str(scratch))
        nodes.kill("reader")


def test_workers_that_are_cut_off_never_use_the_same_slot(builds, nodes, scratch):
    """Two workers in one slot would overwrite each other's adds, because neither sees the other."""
    for _ in range(2):
        nodes.open("first", builds[0], data_dir=str(scratch))
        nodes.work("first")
        nodes.stop("first")
    options = {"data_dir": str(scratch), "listen": "", "shared_memory": False}
    with ExitStack() as stack:
        workers = [stack.enter_context(Remote(build)) for build in builds * 2]
        for at, worker in enumerate(workers):
            arguments = (nodes.name, f"worker {at}")
            worker.run("node = plasmid.Node(*it, **options)", it=arguments, options=options)
            worker.run("node.wait_ready(); hits = node.totals('hits/')")
        for at, worker in enumerate(workers):
            amount = nodes.bit << at
            worker.run("hits.add('plain', amount, ttl_ms)", amount=amount, ttl_ms=HOUR_MS)
            nodes.totals["plain"] += amount
    for build in builds:
        nodes.open("reader", build, data_dir=str(scratch))
        nodes.kill("reader")


def test_one_build_keeps_the_other_from_its_state_file(builds, nodes, scratch):
    (before, after), path = builds, str(scratch / "state")
    nodes.open("worker", before, path=path)
    nodes.work("worker")
    with Remote(after) as other, pytest.raises(RemoteError, match="InUseError"):
        other.run("plasmid.Node(name, 'worker', path=path)", name=nodes.name, path=path)
    nodes.work("worker")
    nodes.kill("worker")
    nodes.open("worker", after, path=path)
    nodes.work("worker")


@each_store
@pytest.mark.parametrize("restored", ["all files", "only the data"])
def test_a_backup_of_the_other_build_takes_back_no_add(builds, nodes, option, restored, scratch):
    """A peer has a later add of the backup's slot. The restored process must not overwrite it."""
    before, after = builds
    volume, backup = scratch / "volume", scratch / "backup"
    store, peer = {option: str(volume / "store")}, {"path": str(scratch / "peer")}
    volume.mkdir()
    nodes.open("peer", before, **peer)
    for _ in range(2):
        nodes.open("worker", before, **store)
        nodes.work("worker")
        nodes.stop("worker")
    shutil.copytree(volume, backup)
    in_the_backup = dict(nodes.totals)

    nodes.open("worker", before, **store)
    nodes.add("worker")
    nodes.stop("peer")
    nodes.stop("worker")

    for file in list(volume.rglob("*.keys")):
        file.unlink()
    kept = shutil.ignore_patterns("*.slot", "*.plasmid-lock") if restored != "all files" else None
    shutil.copytree(backup, volume, ignore=kept, dirs_exist_ok=True)
    # Only the first of these two processes can notice the restore.
    for _ in range(2):
        nodes.join("worker", after, **store)
        nodes.seen["worker"] = in_the_backup
        nodes.check_totals()
        nodes.work("worker")
        nodes.stop("worker")

    nodes.join("worker", after, **store)
    nodes.join("peer", before, **peer)
    nodes.wait_for_totals()
    nodes.wait_for_keys()
