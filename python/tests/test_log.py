"""Warnings about problems that a program may not notice."""

import logging
import shutil
import time
from pathlib import Path

import pytest
from common import exchange, pump, run_python

import plasmid

OTHER_CLUSTER = "refused a message of another cluster: check the option `cluster`"
DUPLICATE_ID = "another process uses the id of this host: give each its own id"


class ReentrantHandler(logging.Handler):
    """Reads and writes a host during each warning. If the host were locked, this would hang."""

    def __init__(self, host: plasmid.Host) -> None:
        super().__init__()
        self.host = host

    def emit(self, record: logging.LogRecord) -> None:
        self.host["warnings"] = int(self.host.get("warnings", "0")) + 1


def test_each_host_throttles_each_warning(caplog: pytest.LogCaptureFixture) -> None:
    foreign = plasmid.Host("foreign", cluster="other").initiate()
    sealed = plasmid.Host("sealed", secrets=[plasmid.new_secret()]).initiate()
    for host in (plasmid.Host("a"), plasmid.Host("b")):
        for message in [foreign, sealed] * 100:
            with pytest.raises(plasmid.Error):
                host.receive(message)
    assert len(set(caplog.messages)) == len(caplog.messages) == 4
    assert {(record.name, record.levelname) for record in caplog.records} == {
        ("plasmid", "WARNING")
    }


def test_a_message_of_another_cluster_is_reported(caplog: pytest.LogCaptureFixture) -> None:
    green = plasmid.Host("green", cluster="green")
    for name in ("red", "red stream"):
        red = plasmid.Host(name, cluster="red")
        for _ in range(3):
            with pytest.raises(plasmid.ForeignError):
                if name == "red":
                    red.receive(green.initiate())
                else:
                    pump(green.create_stream(), red.exchange())
    assert caplog.messages == [
        f"host 'red': {OTHER_CLUSTER}",
        f"host 'red stream': {OTHER_CLUSTER}",
    ]


def test_a_duplicate_id_is_reported(caplog: pytest.LogCaptureFixture) -> None:
    one, two = (plasmid.Host("twin", generation=generation) for generation in (1, 2))
    one["k"], two["k"] = "1", "2"
    exchange(one, two)
    exchange(two, one)
    assert one.conflicts + two.conflicts > 0
    assert caplog.messages == [f"host 'twin': {DUPLICATE_ID}"]


def test_an_earlier_process_with_a_later_clock_is_no_duplicate(
    caplog: pytest.LogCaptureFixture,
) -> None:
    server = plasmid.Host("server")
    for boot, generation in enumerate([2 << 32, 1 << 32]):
        device = plasmid.Host("device", generation=generation)
        device["boot"] = boot
        exchange(device, server)
        exchange(device, server)
    assert server.get("boot", participant="device") == "1"
    assert caplog.messages == []


def test_gossipers_report_a_duplicate_id_once_each(caplog: pytest.LogCaptureFixture) -> None:
    twins = {name: plasmid.Gossiper(plasmid.Host("twin"), name, seeds=["a", "b"]) for name in "ab"}
    start = int(time.time() * 1000)
    for now in range(start, start + 10_000, 100):
        for sender, gossiper in twins.items():
            for address, datagram in gossiper.transmit(now):
                twins[address].receive(datagram, sender, now)
    assert caplog.text.count("another process") == 2


def test_only_its_node_reports_the_duplicate_id_of_a_host(
    cluster: str, caplog: pytest.LogCaptureFixture
) -> None:
    with plasmid.Node(cluster, "twin", listen="") as node:
        twin = plasmid.Host("twin", cluster=cluster, generation=node.host.generation + 1)
        node.host.receive(twin.initiate())
        assert node.host.conflicts > 0
    assert DUPLICATE_ID not in caplog.text


def test_a_file_that_fails_is_reported(caplog: pytest.LogCaptureFixture, tmp_path: Path) -> None:
    directory = tmp_path / "directory"
    directory.mkdir()
    host = plasmid.Host("failing", state=plasmid.DurableState(directory / "state"))
    shutil.rmtree(directory)
    # A file keeps the host from creating its directory again.
    directory.touch()
    with pytest.raises(plasmid.StoreError) as caught:
        host["k"] = "v"
    assert caplog.messages == [f"host 'failing': {caught.value}"]


def test_a_file_that_cannot_be_closed_is_reported(tmp_path: Path) -> None:
    # Python drops the host while a KeyError is propagating. Closing then fails, because
    # RLIMIT_FSIZE limits files to 20,000 bytes.
    code = """
import logging, resource, sys, plasmid

def host():
    host = plasmid.Host("a", state=plasmid.DurableState(sys.argv[1], relaxed=True))
    host["k"] = "v" * 30_000
    return host

logging.basicConfig()
resource.setrlimit(resource.RLIMIT_FSIZE, (20_000, resource.RLIM_INFINITY))
try:
    host()["absent"]
except KeyError:
    print("no such key")
"""
    path = tmp_path / "state"
    run = run_python("-c", code, path)
    assert run.stdout == "no such key\n"
    assert run.stderr.startswith(f"WARNING:plasmid:host 'a': cannot write to '{path}': ")


def test_a_log_handler_can_use_the_host(caplog: pytest.LogCaptureFixture) -> None:
    one, two = (plasmid.Host("reentrant", generation=1) for _ in range(2))
    one["k"], two["k"] = "1", "2"
    logger, handler = logging.getLogger("plasmid"), ReentrantHandler(two)
    logger.addHandler(handler)
    try:
        two.receive(one.initiate())
    finally:
        logger.removeHandler(handler)
    assert len(caplog.messages) == 1
    assert two["warnings"] == "1"


@pytest.mark.parametrize("event", ["tick", "round", "stream"])
def test_a_shared_write_before_the_first_tick_is_reported(
    event: str, caplog: pytest.LogCaptureFixture, capfd: pytest.CaptureFixture[str]
) -> None:
    server, script = plasmid.Host("server"), plasmid.Host("script", seed=1)
    server.tick()
    server.shared["flag"] = "old"
    script.shared["flag"] = "new"
    if event == "tick":
        script.tick()
    elif event == "round":
        exchange(script, server)
    else:
        pump(script.create_stream(), server.exchange())
    [message] = caplog.messages
    assert message.startswith("host 'script': this host has made a shared write before its first")
    assert capfd.readouterr().err == ""


@pytest.mark.parametrize("closes", [True, False])
def test_a_host_with_a_file_reports_a_write_without_a_time_when_it_ends(
    closes: bool, caplog: pytest.LogCaptureFixture, tmp_path: Path
) -> None:
    host = plasmid.Host("script", seed=1, state=plasmid.DurableState(tmp_path / "state"))
    host.shared["flag"] = "new"
    if closes:
        host.close()
    else:
        del host
    [message] = caplog.messages
    assert "has made a shared write before its first tick" in message
