"""The frozen files of the releases that CI does not build open whole. See frozen.py."""

import shutil
import time

import frozen
import pytest
import test_agent
from counting_nodes import Counting
from frozen import CLUSTER, recorded
from nodes import Cluster
from outputs import breaks
from releases import FROZEN_RELEASES
from remote import TODAY, Remote
from test_command import check_import
from test_stored import check_readings
from test_workers import WORKERS, Workers


def each(has_feature):
    return pytest.mark.parametrize("release", list(filter(has_feature, FROZEN_RELEASES)), ids=str)


each_release = pytest.mark.parametrize("release", FROZEN_RELEASES, ids=str)
each_with_nodes = each(lambda release: not release.stored_data_only)
each_with_command = each(lambda release: release.has_command)
each_with_totals = each(lambda release: release.has_totals)


@pytest.fixture
def files(release, scratch):
    return shutil.copytree(release.frozen, scratch / "files")


@pytest.fixture
def then(release):
    """Return the prefix for a process whose clock continues at the time of the archive."""
    return frozen.at_time(recorded(release, "time"))


@each_release
def test_state_files_and_snapshots_read_as_in_the_release(release, files):
    runs = recorded(release, "runs")
    assert runs
    with Remote(TODAY) as new:
        new.run("import stored")
        for name, expected in runs.items():
            found = new.run("stored.read(files, copy)", files=files / name, copy=files / "copy")
            check_readings(expected, found)


@each_with_nodes
def test_a_node_finds_its_cluster_through_the_address_file(release, files, then):
    with Cluster(CLUSTER, []) as nodes:
        nodes.prefix = then
        nodes.addresses["peer"] = recorded(release, "peers")
        nodes.start("peer", TODAY, seeds=[])
        nodes.start("other", TODAY, seeds=[], listen="", path=str(files / "peers/state"))
        nodes.wait_for_states()


@each_with_command
def test_data_directories_read_as_in_the_release(release, files, then):
    directories = recorded(release, "directories")
    assert directories
    with Remote(TODAY, then) as new:
        new.run("from directories import read")
        for name, (start_ms, expected) in directories.items():
            arguments = (CLUSTER, files / name / "data", files / "copy", start_ms)
            check_readings(expected, new.run("read(*arguments)", arguments=arguments))


@each_with_command
def test_an_export_file_is_imported_whole(release, files, cluster):
    check_import((files / "export.json").read_bytes(), cluster, recorded(release, "export"))


@each(lambda release: release.has_lagging_files)
def test_lagging_files_open_whole(release, files, then):
    with Workers(CLUSTER, files / "lagging") as workers:
        workers.prefix = then
        workers.turn, workers.expected["shared"] = recorded(release, "lagging")
        workers.check_directory(TODAY)
        workers.join([TODAY] * WORKERS)
        workers.work()
        workers.kill_all()
        workers.check_directory(TODAY)


@each_with_totals
@pytest.mark.parametrize("name", ["state", "snapshot", "data"])
def test_a_stored_stub_replaces_an_older_value(release, files, then, name):
    with Remote(TODAY, then) as new:
        new.run("import stubs")
        found = new.run("stubs.read(*arguments)", arguments=(CLUSTER, files / "stubs" / name))
    assert found == recorded(release, "stubs") == {b"other": b"older"}


def counting(release, name):
    """Return a cluster that expects the totals of a frozen file, and has the clock of its time."""
    nodes = Counting(CLUSTER)
    began, nodes.bit, nodes.totals = recorded(release, "totals")[name]
    nodes.began = time.time() - (recorded(release, "time") - began)
    nodes.prefix = frozen.at_time(recorded(release, "time"))
    return nodes


@each_with_totals
@pytest.mark.parametrize(
    ("option", "ending"), [("path", "closed"), ("path", "killed"), ("data_dir", "closed")]
)
def test_stored_totals_open_whole(release, files, option, ending):
    name = f"totals in a {ending} {option}"
    with counting(release, name) as nodes:
        for _ in range(2):
            nodes.join("keeper", TODAY, **{option: str(files / name / "store")})
            nodes.check_totals()
            nodes.add("keeper")
            nodes.end("keeper", ending)


@each_with_totals
def test_exported_totals_count_once(release, files):
    with counting(release, "totals.json") as nodes:
        nodes.check_import((files / "totals.json").read_bytes())


@pytest.fixture(scope="module")
def todays_agent(tmp_path_factory):
    answers = test_agent.use_every_route(TODAY, CLUSTER, tmp_path_factory.mktemp("agent"))
    return test_agent.names(answers)


@each_with_command
def test_routes_events_and_metrics_remain(release, todays_agent):
    old = recorded(release, "agent")
    assert "plasmid_rounds_total counter" in old["/metrics"]
    found = breaks(old, todays_agent, test_agent.VARYING)
    assert not found, "\n".join(found)
