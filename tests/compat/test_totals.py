"""The stored totals of a release open whole, and new nodes count the adds of old ones."""

import pytest
from command_line import CommandLine
from counting_nodes import Counting
from releases import TOTALS_RELEASES
from remote import TODAY

pytestmark = pytest.mark.parametrize("release", TOTALS_RELEASES, ids=str)


@pytest.fixture
def nodes(cluster):
    with Counting(cluster) as nodes:
        yield nodes


@pytest.mark.parametrize("order", [1, -1], ids=["upgrade", "roll back"])
def test_each_add_counts_once_while_one_build_replaces_the_other(release, nodes, order):
    before, after = [release, TODAY][::order]
    for id, build in [("closed", before), ("killed", before), ("stays", after)]:
        nodes.join(id, build)
    for id in nodes.running:
        nodes.add(id)
    nodes.clear("closed")
    nodes.stop("closed")
    nodes.running.pop("killed").kill()
    nodes.wait_for_states(killed="failed")
    nodes.check_totals()
    nodes.join("late", before)
    nodes.wait_for_totals()
    nodes.add("late")
    command = CommandLine(before, nodes.name, seeds=[nodes.addresses["stays"]])
    assert int(command.output("total", "hits/plain")) == nodes.seen["late"]["plain"]


@pytest.mark.parametrize(
    ("option", "ending"), [("path", "closed"), ("path", "killed"), ("data_dir", "closed")]
)
def test_stored_totals_open_whole_and_go_back(release, nodes, option, ending, scratch):
    store = {option: str(scratch / "store")}
    nodes.fill(release, **store)
    if ending == "killed":
        # A close stores what came from peers. The add after it is only a share in the file.
        nodes.stop("keeper")
        nodes.join("keeper", release, **store)
        nodes.add("keeper", ["plain", "negative"])
    for build in [TODAY, release, TODAY]:
        if ending == "killed":
            nodes.running.pop("keeper").kill()
        else:
            nodes.stop("keeper")
        nodes.join("keeper", build, **store)
        nodes.check_totals()
        nodes.add("keeper")


def test_exported_totals_count_once(release, nodes, scratch):
    # An export of 25858cfb has only packs, which a node writes when it closes.
    nodes.fill(release, data_dir=str(scratch))
    nodes.stop("keeper")
    nodes.join("old", release, data_dir=str(scratch))
    file = CommandLine(release, nodes.name, seeds=[nodes.addresses["old"]]).output("export")
    nodes.stop("old")
    nodes.join("new", TODAY)
    assert nodes.running["new"].run("hits.names()") == []
    command = CommandLine(TODAY, nodes.name, seeds=[nodes.addresses["new"]])
    for _ in range(2):
        command.output("import", "-", "--all", input=file)
        nodes.check_totals()
        nodes.add("new")
