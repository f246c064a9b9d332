"""Clusters of nodes that add to totals, and write keys beside them."""

import time

from command_line import CommandLine
from nodes import TIMEOUT, Cluster
from remote import TODAY

HOUR_MS = 3_600_000
# Each total has its own TTL, in hours.
HOURS = {"plain": 1, "negative": 2, "large": 24 * 31, 'é/#" ': 3, "cleared": 4, "begun again": 5}
UNITS = dict.fromkeys(HOURS, 1) | {"negative": -1, "large": 1 << 50}


class Counting(Cluster):
    """Nodes, and the totals that they must have. Each add has a bit of its own."""

    def __init__(self, name):
        super().__init__(name, [])
        self.totals, self.bit, self.began = {}, 1, time.time()
        # The totals that each node must have. Unless a node is cut off, that is `self.totals`.
        self.seen = {}

    def join(self, id, build, **options):
        self.addresses.pop(id, None)
        self.seen[id] = self.totals
        process = self.start(id, build, list(self.running), **options)
        process.run("node.wait_ready(timeout=limit); hits = node.totals('hits/')", limit=TIMEOUT)

    def add(self, id, names=HOURS):
        for name in names:
            amount = UNITS[name] * self.bit
            self.totals[name] = self.totals.get(name, 0) + amount
            if self.seen[id] is not self.totals:
                self.seen[id][name] = self.seen[id].get(name, 0) + amount
            arguments = (name, amount, HOURS[name] * HOUR_MS)
            total = self.running[id].run("hits.add(*arguments)", arguments=arguments)
            assert total == self.seen[id][name], name
        self.bit *= 2
        self.wait_for_totals()

    def clear(self, id):
        for name in ["cleared", "begun again"]:
            self.running[id].run("hits.clear(name)", name=name)
            del self.totals[name]
        self.wait_for_totals()
        self.add(id, ["begun again"])

    def check_totals(self):
        for id, process in self.running.items():
            found = process.run("{it: (hits.get(it), hits.ttl_ms(it)) for it in hits.names()}")
            assert {name: total for name, (total, _) in found.items()} == self.seen[id], id
            age_ms = (time.time() - self.began) * 1000
            for name, (_, ttl_ms) in found.items():
                assert abs(HOURS[name] * HOUR_MS - ttl_ms) <= age_ms, f"the end of {name} on {id}"

    def wait_for_totals(self):
        self.wait(self.check_totals)

    def fill(self, build, **options):
        """Leave one node, which has shares of its own, and packs of two ended workers."""
        self.join("keeper", build, **options)
        for id in ["closed", "killed"]:
            self.join(id, build)
            self.wait_for_totals()
            self.add(id)
        self.stop("closed")
        self.kill("killed")
        self.wait_for_states(killed="failed")
        self.add("keeper")
        self.clear("keeper")

    def fill_store(self, build, ending, **store):
        """Like `fill`, for a keeper that has a store and will end as `ending` says."""
        self.fill(build, **store)
        if ending == "killed":
            # A close stores what came from peers. The add after it is only a share in the file.
            self.stop("keeper")
            self.join("keeper", build, **store)
            self.add("keeper", ["plain", "negative"])

    def fill_and_export(self, build, directory):
        """Return an export file with all totals, and leave no node."""
        self.fill(build, data_dir=str(directory))
        self.stop("keeper")
        self.join("old", build, data_dir=str(directory))
        file = CommandLine(build, self.name, seeds=[self.addresses["old"]]).output("export")
        self.stop("old")
        return file

    def check_import(self, file):
        """Today's command imports a file twice, and each of its adds must count once."""
        self.join("new", TODAY)
        assert self.running["new"].run("hits.names()") == []
        command = CommandLine(TODAY, self.name, seeds=[self.addresses["new"]], prefix=self.prefix)
        for _ in range(2):
            command.output("import", "-", "--all", input=file)
            self.check_totals()
            self.add("new")

    def work(self, id):
        """Add a key, replace one and delete one. Then add to all totals."""
        for key in [f"keys/{self.bit}", "keys/replaced", f"keys/deleted {self.bit}"]:
            self.write(id, key, str(self.bit), shared=True)
        self.write(id, f"keys/deleted {self.bit}", None, shared=True)
        self.add(id)
        self.wait_for_keys()

    def check_keys(self, id):
        # The other shared keys are the packs of the totals.
        assert self.running[id].run("dict(node.shared.items('keys/'))") == self.expected["shared"]

    def open(self, id, build, **store):
        """Start a node, which must have all totals and keys when it is ready."""
        self.join(id, build, **store)
        self.check_totals()
        self.check_keys(id)

    def end(self, id, ending):
        if ending == "killed":
            self.kill(id)
        else:
            self.stop(id)
