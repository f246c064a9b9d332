"""Addresses and secrets as people type them."""

import subprocess
import sys

import pytest
from common import TIMEOUT

import plasmid


def test_a_password_works_with_one_warning(cluster: str, caplog: pytest.LogCaptureFixture) -> None:
    with plasmid.Node(cluster, listen="", secrets=["correct horse battery staple 12\n"]) as node:
        assert node.report()["events"] == []
    assert len(caplog.messages) == 1
    assert caplog.messages[0].startswith("a secret looks like a password")


@pytest.mark.parametrize(
    ("first", "second"),
    [("::", "::"), (":9000", "127.0.0.1"), ("10.9.0.1", "10.9.0.1"), ("127.0.0.1", "10.9.0.1")],
)
def test_nodes_of_one_machine_find_each_other_on_any_address(first: str, second: str) -> None:
    """The machine is a network namespace, in which IPv6 sockets refuse IPv4 by default."""
    prepare = (
        "ip link set lo up && ip address add 10.9.0.1/32 dev lo"
        ' && echo 1 > /proc/sys/net/ipv6/bindv6only && exec "$@"'
    )
    machine = ["env", "unshare", "-rn", "sh", "-c", prepare, "sh"]
    if subprocess.run([*machine, "true"], check=False, capture_output=True).returncode:
        pytest.skip("SKIPPED: network namespaces, iproute2 or IPv6 are missing")
    seeds = [first] if first == ":9000" else []
    program = (
        "import plasmid\n"
        f"with plasmid.Node('shop', 'a', listen={first!r}):\n"
        f"    with plasmid.Node('shop', 'b', listen={second!r}, seeds={seeds}) as b:\n"
        f"        b.wait_joined({TIMEOUT})\n"
    )
    subprocess.run([*machine, sys.executable, "-c", program], check=True)
