"""The command and the examples in C and C++, as programs of Windows. run.sh builds them."""

import asyncio
import socket
import subprocess
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest

import plasmid

TIMEOUT = 120


@contextmanager
def running(*command: str) -> Iterator[None]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True, timeout=TIMEOUT)


@pytest.mark.parametrize("program", ["two_hosts_c", "two_hosts_cpp"])
def test_two_hosts_exchange_their_keys(program: str) -> None:
    assert "a knows that b's shape is round" in output(program)


async def test_programs_in_three_languages_and_the_command_form_a_cluster() -> None:
    cluster = uuid.uuid4().hex
    with plasmid.Node(cluster) as node, ExitStack() as programs:
        programs.enter_context(running("member_c", cluster))
        programs.enter_context(running("member_cpp", cluster, "on"))
        async with asyncio.timeout(TIMEOUT):
            async for _ in plasmid.Changes(node.host):
                if len(node.host.get_from_all("load")) == 2 and "sale" in node.shared:
                    break
        output("plasmid", "set", "sale", "off", "--all", "--cluster", cluster)
        assert node.shared["sale"] == "off"


def test_a_node_avoids_a_port_that_is_in_use_on_all_addresses() -> None:
    with socket.create_server(("", 7527)), plasmid.Node(uuid.uuid4().hex) as node:
        assert node.address == "127.0.0.1:7528"
