"""Messages pass between the nodes, hosts and commands of the release and today's."""

import time

import pytest
from command_line import CommandLine
from nodes import SECRET, TIMEOUT, Cluster, gossip
from releases import RELEASE
from remote import TODAY, Remote

VALUES = ["", "é\0", "large" * 10_000, *map(str, range(100))]


def take(process, count):
    return process.run("[tuple(next(reader)) for _ in range(count)]", count=count)


def messages(topic, values):
    return [("message", topic, value, "sender") for value in values]


@pytest.fixture(params=["with a ring", "sealed, without a ring"])
def nodes(request, builds, cluster):
    """Start a sender of one build, and two readers of the other."""
    has_ring = request.param == "with a ring"
    with Cluster(cluster, [] if has_ring else [SECRET]) as nodes:
        for id, build in [("a", builds[1]), ("b", builds[1]), ("sender", builds[0])]:
            process = nodes.start(id, build, list(nodes.running), shared_memory=has_ring)
            process.run("node.wait_ready(); reader = node.messages(timeout=limit)", limit=TIMEOUT)
        nodes.wait_for_states()
        yield nodes


def test_nodes_get_each_message_once_and_in_order(nodes, builds):
    a, b, sender = nodes.running.values()
    sender.run("for value in values: node.broadcast('all', value)", values=VALUES)
    sender.run("node.send('a', 'one', 'private'); node.broadcast('all', 'last')")
    first, last = messages("all", VALUES), messages("all", ["last"])
    assert take(a, len(VALUES) + 2) == first + messages("one", ["private"]) + last
    assert take(b, len(VALUES) + 1) == first + last
    # Messages are no keys.
    nodes.wait_for_keys()

    # A close gives no gap, so the message of the command is the next item.
    sender.run("node.wait_seen(peers='all', timeout=limit)")
    nodes.stop("sender")
    nodes.wait_for_states()
    command = CommandLine(builds[0], nodes.name, nodes.secrets, [nodes.addresses["a"]])
    command.output("broadcast", "all", "of the command")
    assert take(a, 1)[0][:3] == ("message", "all", "of the command")


def test_a_killed_sender_is_a_gap(nodes):
    reader = nodes.running["a"]
    with nodes.running.pop("sender") as sender:
        sender.run("node.broadcast('all', 'first')")
        assert take(reader, 1) == messages("all", ["first"])
    assert take(reader, 1) == [("gap", None, None, "sender")]


def test_an_old_reader_gets_the_messages_of_a_restarted_sender_once(tmp_path):
    # The clocks stand still, so no message expires. They are a day ahead of the real clock, from
    # which the hosts take their generations.
    tick = f"host.tick({time.time_ns() // 10**6 + 86_400_000})"
    with Remote(RELEASE) as reader:
        reader.run(f"host = plasmid.Host('reader'); {tick}; reader = host.messages(timeout=0)")
        for value in "abc":
            with Remote(TODAY) as sender:
                sender.run("state = plasmid.DurableState(path)", path=str(tmp_path / "state"))
                sender.run("host = plasmid.Host('sender', state=state)")
                sender.run(f"{tick}; host.broadcast('all', value)", value=value)
                # The sender of "b" is killed before a round, so only its file has that message.
                if value != "b":
                    gossip(reader, sender, rounds=10)
        assert take(reader, 3) == messages("all", "abc")


def test_a_host_of_the_other_build_reads_and_carries_messages(builds):
    with Remote(builds[0]) as sender, Remote(builds[1]) as carrier, Remote(builds[0]) as last:
        for id, process in [("sender", sender), ("carrier", carrier), ("last", last)]:
            process.run("host = plasmid.Host(id); host.tick()", id=id)
            process.run("reader = host.messages(timeout=0)")
        sender.run("for value in values: host.broadcast('all', value)", values=VALUES)
        for source, reader in [(sender, carrier), (carrier, last)]:
            gossip(reader, source, rounds=10)
            assert take(reader, len(VALUES)) == messages("all", VALUES)
