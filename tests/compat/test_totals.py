"""The stored totals of a release open whole, and new nodes count the adds of old ones."""

import time

import pytest
from command_line import CommandLine
from nodes import TIMEOUT, Cluster, eventually
from releases import TOTALS_RELEASES
from remote import TODAY

pytestmark = pytest.mark.parametrize("release", TOTALS_RELEASES, ids=str)

HOUR_MS = 3_600_000
# Each total has its own TTL, in hours.
HOURS = {"plain": 1, "negative": 2, "large": 24 * 31, 'é/#" ': 3, "cleared": 4, "begun again": 5}
UNITS = dict.fromkeys(HOURS, 1) | {"negative": -1, "large": 1 << 50}


class Counting(Cluster):
    """Nodes, and the totals that they must have. Each add has a bit of its own.

    An old node sees only the adds of its release, and all clears.
    """

    def __init__(self, name):
        super().__init__(name, [])
        self.totals, self.bit, self.began = {}, 1, time.time()
        self.old_totals, self.expected = {}, {}

    def join(self, id, build, **options):
        self.addresses.pop(id, None)
        self.expected[id] = self.totals if build is TODAY else self.old_totals
        process = self.start(id, build, list(self.running), **options)
        process.run("node.wait_ready(timeout=limit); hits = node.totals('hits/')", limit=TIMEOUT)

    def add(self, id, names=HOURS):
        for name in names:
            arguments = (name, UNITS[name] * self.bit, HOURS[name] * HOUR_MS)
            self.totals[name] = self.totals.get(name, 0) + arguments[1]
            if self.expected[id] is self.old_totals:
                self.old_totals[name] = self.old_totals.get(name, 0) + arguments[1]
            total = self.running[id].run("hits.add(*arguments)", arguments=arguments)
            assert total == self.expected[id][name], name
        self.bit *= 2
        self.wait_for_totals()

    def clear(self, id):
        for name in ["cleared", "begun again"]:
            self.running[id].run("hits.clear(name)", name=name)
            del self.totals[name], self.old_totals[name]
        self.wait_for_totals()
        self.add(id, ["begun again"])

    def check_totals(self):
        for id, process in self.running.items():
            found = process.run("{it: (hits.get(it), hits.ttl_ms(it)) for it in hits.names()}")
            assert {name: total for name, (total, _) in found.items()} == self.expected[id], id
            age_ms = (time.time() - self.began) * 1000
            for name, (_, ttl_ms) in found.items():
                assert abs(HOURS[name] * HOUR_MS - ttl_ms) <= age_ms, f"the end of {name} on {id}"

    def wait_for_totals(self):
        eventually(self.check_totals, self.check_refusals)

    def fill(self, build, **options):
        """Leave one node, which has shares of its own, and packs of two ended workers."""
        self.join("keeper", build, **options)
        for id in ["closed", "killed"]:
            self.join(id, build)
            self.wait_for_totals()
            self.add(id)
        self.stop("closed")
        self.running.pop("killed").kill()
        self.wait_for_states(killed="failed")
        self.add("keeper")
        self.clear("keeper")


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
    assert int(command.output("total", "hits/plain")) == nodes.expected["late"]["plain"]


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
    # An export of the release has only packs, which a node writes when it closes.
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
