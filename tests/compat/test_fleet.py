"""Nodes and agents of both builds form one cluster, which each of their commands manages."""

import json
from contextlib import ExitStack

import pytest
from command_line import CommandLine
from nodes import Cluster
from releases import RELEASE
from remote import TODAY

import plasmid

BUILDS = [RELEASE, TODAY]


@pytest.fixture
def fleet(secrets, cluster, tmp_path):
    """Start two nodes of each build, each with the last one as its seed, and then the agents."""
    with Cluster(cluster, secrets) as nodes, ExitStack() as agents:
        for number in [1, 2]:
            for build in BUILDS:
                nodes.start(f"{build}/{number}", build, seeds=list(nodes.running)[-1:])
        for build in BUILDS:
            seeds = [nodes.addresses[f"{BUILDS[0]}/1"]]
            flags = ["--id", f"{build}/agent", "--listen", "127.0.0.1:0", "--data-dir", tmp_path]
            agents.enter_context(CommandLine(build, cluster, nodes.secrets, seeds).agent(*flags))
        yield nodes


@pytest.mark.parametrize("build", BUILDS, ids=str)
def test_a_command_manages_a_cluster_of_both_builds(fleet, build):
    agents = {f"{one}/agent": "alive" for one in BUILDS}
    fleet.wait_for_states(**agents)
    for id in fleet.running:
        fleet.write(id, "load", id)
        fleet.write(id, f"from {id}", "node", shared=True)
    fleet.wait_for_keys()
    shared = fleet.expected["shared"]

    # The command enters the cluster through a node of each version.
    for seed in BUILDS:
        command = CommandLine(build, fleet.name, fleet.secrets, [fleet.addresses[f"{seed}/1"]])
        members = {one["id"]: one["state"] for one in command.json("members")}
        assert members == dict.fromkeys(fleet.running, "alive") | agents
        assert command.json("export") == shared
        assert command.output("get", "load", "--member", f"{TODAY}/2") == f"{TODAY}/2".encode()

        assert command.json("set", "sale", seed, "--all") == {"confirmed": len(members)}
        command.output("delete", f"from {seed}/2", "--all")
        command.output("import", "-", "--all", input=json.dumps({f"to {seed}": "1"}).encode())
        del shared[f"from {seed}/2"]
        shared |= {"sale": str(seed), f"to {seed}": "1"}
        # All members have confirmed, so they have the writes without further waiting.
        for id in fleet.running:
            fleet.check_keys(id)

    if build is TODAY:
        versions = {one["id"]: one["version"] for one in command.json("members")}
        assert versions[f"{TODAY}/1"] == plasmid.__version__
        assert versions[f"{RELEASE}/1"] is None

    assert "problem" not in {finding["state"] for finding in command.json("doctor", "sale")}
    with command.start("watch", "sale", "--json") as watch:
        assert json.loads(watch.stdout.readline())["value"] == shared["sale"]
        for id in fleet.running:
            fleet.write(id, "sale", id, shared=True)
            assert json.loads(watch.stdout.readline())["value"] == id
            fleet.wait_for_keys()
    assert fleet.take_failed() == set()

    victim = f"{BUILDS[0]}/2"
    fleet.kill(victim)
    fleet.wait_for_states(**agents, **{victim: "failed"})

    def check_failed():
        assert [one["id"] for one in command.json("members", "--state", "failed")] == [victim]

    fleet.wait(check_failed)
    command.output("evict", victim)
    fleet.wait_for_value(f"{victim!r} in member.states()", False, fleet.running)
    assert fleet.take_failed() <= {victim}
