"""Nodes and hosts of the release work together with today's, as real processes."""

import time
from itertools import count, product

import pytest
from nodes import TIMEOUT, Cluster, gossip, write_and_delete
from releases import RELEASE
from remote import TODAY, Remote


@pytest.fixture
def nodes(cluster, secrets):
    with Cluster(cluster, secrets) as nodes:
        yield nodes


def wait_seen(nodes):
    """When `wait_seen` returns, all peers must have the write, without further waiting."""
    ids = list(nodes.running)
    for id in ids:
        for shared in [False, True]:
            version = nodes.write(id, f"seen {id}", "yes", shared)
            arguments = (None if shared else version, len(ids) - 1, TIMEOUT)
            nodes.running[id].run("node.wait_seen(*arguments)", arguments=arguments)
            for peer in ids:
                nodes.check_keys(peer)


def test_three_old_and_three_new_nodes_form_a_cluster(nodes):
    # Each node has one seed, of the other build.
    ids = ["old1", "new1", "old2", "new2", "old3", "new3"]
    for at, id in enumerate(ids):
        nodes.start(id, RELEASE if id.startswith("old") else TODAY, seeds=ids[:at][-1:])
    nodes.wait_for_states()
    write_and_delete(nodes, large_bytes=10_000)
    wait_seen(nodes)
    assert nodes.take_failed() == set()

    # Both builds notice the crash of both. This also shows that `take_failed` can see a failure.
    for id in ["old2", "new2"]:
        nodes.kill(id)
    nodes.wait_for_states(old2="failed", new2="failed")
    assert nodes.take_failed() == {"old2", "new2"}


def test_one_connection_carries_everything(builds, nodes):
    """In a larger cluster, other connections could hide a direction that does not work."""
    nodes.start("listener", builds[1], seeds=[])
    nodes.start("caller", builds[0], seeds=["listener"], listen="")
    nodes.wait_for_states()
    write_and_delete(nodes, large_bytes=300_000)
    wait_seen(nodes)
    nodes.check_refusals()


@pytest.mark.parametrize("has_file", [True, False], ids=["with files", "in memory"])
def test_a_rolling_upgrade_and_a_rollback_lose_nothing(nodes, has_file, tmp_path):
    """Each node has a thread that keeps adding own and shared keys."""

    starts = count()

    def start(id, build):
        path = str(tmp_path / id) if has_file else None
        nodes.start(id, build, seeds=list(nodes.running)[-1:], path=path)
        nodes.running[id].run("member.start_writing(prefix)", prefix=f"{id}/{next(starts)}")

    def stop_writing(id):
        written = nodes.running[id].run("member.stop_writing()")
        nodes.expected[id] |= written
        nodes.expected["shared"] |= written

    ids = [f"node{number}" for number in range(6)]
    for id in ids:
        start(id, RELEASE)
    nodes.wait_for_states()
    for build, id in product([TODAY, RELEASE], ids):
        stop_writing(id)
        failed = nodes.stop(id)
        if not has_file:
            # The node has left, and its own keys are gone with it. Its shared keys must stay.
            nodes.expected[id] = {}
        start(id, build)
        nodes.wait_for_states()
        # The peers must hear from the new process, not only remember the old one as alive.
        nodes.running[id].run("node.wait_seen(peers=5, timeout=timeout)", timeout=TIMEOUT)
        nodes.wait_for_states()
        # Let the mixed cluster work for a while, so that a wrong report has time to appear.
        time.sleep(0.5)
        # Only the restarted node was ever down.
        assert (failed | nodes.take_failed()) - {id} == set(), f"during the restart of {id}"
    for id in ids:
        stop_writing(id)
    nodes.wait_for_keys()
    assert nodes.take_failed() == set()


@pytest.mark.parametrize("transport", ["datagrams", "stream", "compressed stream"])
@pytest.mark.parametrize("ordering", ["depth", "breadth"])
def test_hosts_exchange_their_maps(builds, secrets, transport, ordering):
    """Each side has more than fits into one message, and one value that needs fragments."""
    options = {"secrets": secrets, "ordering": ordering, "compression": "compressed" in transport}
    with Remote(builds[0]) as a, Remote(builds[1]) as b:
        for name, process in [("a", a), ("b", b)]:
            process.run("from crowd import host_with_copies, contents")
            process.run("host = host_with_copies(name, **options)", name=name, options=options)
        expected = a.run("contents(host)"), b.run("contents(host)")
        expected = [from_a | from_b for from_a, from_b in zip(*expected, strict=True)]

        if transport == "datagrams":
            gossip(a, b, rounds=100)
        else:
            # One round on a stream is complete.
            a.run("end = host.create_stream(mode='push-pull')")
            b.run("end = host.exchange()")
            for _ in range(1000):
                b.run("end.receive(data)", data=a.run("end.transmit()"))
                a.run("end.receive(data)", data=b.run("end.transmit()"))
                if a.run("end.finished") and b.run("end.finished"):
                    break
            else:
                pytest.fail("the round does not end")
        for process in [a, b]:
            assert process.run("contents(host) == expected", expected=expected), process.build
