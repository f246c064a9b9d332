"""The frozen files of every release open whole. See frozen.py."""

import shutil
import time

import frozen
import pytest
from counting_nodes import Counting
from frozen import CLUSTER, recorded
from nodes import Cluster
from remote import TODAY, Remote
from test_command import check_import
from test_stored import check_readings
from workers import Workers


def each_with(record):
    return pytest.mark.parametrize("release", frozen.having(record))


@pytest.fixture
def files(release, scratch):
    return shutil.copytree(frozen.unpacked(release), scratch / "files")


@pytest.fixture
def then(release):
    """Return the prefix for a process whose clock continues at the time of the archive."""
    return frozen.at_time(recorded(release, "time"))


@pytest.mark.parametrize("release", frozen.COMMITS)
def test_state_files_and_snapshots_read_as_in_the_release(release, files):
    runs = recorded(release, "runs")
    assert runs
    with Remote(TODAY) as new:
        new.run("import stored")
        for name, expected in runs.items():
            found = new.run("stored.read(files, copy)", files=files / name, copy=files / "copy")
            check_readings(expected, found)


@each_with("peers")
def test_a_node_finds_its_cluster_through_the_address_file(release, files, then):
    with Cluster(CLUSTER, []) as nodes:
        nodes.prefix = then
        nodes.addresses["peer"] = recorded(release, "peers")
        nodes.start("peer", TODAY, seeds=[])
        nodes.start("other", TODAY, seeds=[], listen="", path=str(files / "peers/state"))
        nodes.wait_for_states()


@each_with("directories")
def test_data_directories_read_as_in_the_release(release, files, then):
    directories = recorded(release, "directories")
    assert directories
    with Remote(TODAY, then) as new:
        new.run("from directories import read")
        for name, (start_ms, expected) in directories.items():
            arguments = (CLUSTER, files / name / "data", files / "copy", start_ms)
            check_readings(expected, new.run("read(*arguments)", arguments=arguments))


@each_with("export")
def test_an_export_file_is_imported_whole(release, files, cluster):
    check_import((files / "export.json").read_bytes(), cluster, recorded(release, "export"))


@each_with("lagging")
def test_lagging_files_open_whole(release, files, then):
    with Workers(CLUSTER, files / "lagging") as workers:
        workers.prefix = then
        workers.turn, workers.expected["shared"] = recorded(release, "lagging")
        workers.check_directory()
        workers.join()
        workers.work()
        workers.kill_all()
        workers.check_directory()


@each_with("stubs")
@pytest.mark.parametrize("name", ["state", "snapshot", "data"])
def test_a_stored_stub_replaces_an_older_value(release, files, then, name):
    with Remote(TODAY, then) as new:
        new.run("import stubs")
        found = new.run("stubs.read(*arguments)", arguments=(CLUSTER, files / "stubs" / name))
    assert found == recorded(release, "stubs") == {b"other": b"older"}


@each_with("ledger")
@pytest.mark.parametrize("name", ["state", "snapshot", "data"])
def test_a_stored_ledger_refuses_a_deleted_value(release, files, then, name):
    with Remote(TODAY, then) as new:
        new.run("import ledger")
        found = new.run("ledger.read(*arguments)", arguments=(CLUSTER, files / "ledger" / name))
    assert found == recorded(release, "ledger") == {b"kept": b"old", b"new": b"new"}


def counting(release, name):
    """Return a cluster that expects the totals of a frozen file, and has the clock of its time."""
    nodes = Counting(CLUSTER)
    began, nodes.bit, nodes.totals = recorded(release, "totals")[name]
    nodes.began = time.time() - (recorded(release, "time") - began)
    nodes.prefix = frozen.at_time(recorded(release, "time"))
    return nodes


STORED_TOTALS = [
    (release, name)
    for release in frozen.having("totals")
    for name in recorded(release, "totals")
    if name.startswith("totals in a ")
]


@pytest.mark.parametrize(("release", "name"), STORED_TOTALS)
def test_stored_totals_open_whole(release, files, name):
    *_, ending, option = name.split()
    with counting(release, name) as nodes:
        for _ in range(2):
            nodes.join("keeper", TODAY, **{option: str(files / name / "store")})
            nodes.check_totals()
            nodes.add("keeper")
            nodes.clear("keeper")
            nodes.end("keeper", ending)


@each_with("totals")
def test_exported_totals_count_once(release, files):
    with counting(release, "totals.json") as nodes:
        nodes.check_import((files / "totals.json").read_bytes())
