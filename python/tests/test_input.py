"""Seeds, addresses and secrets as people type them."""

import base64
import subprocess
import sys
from pathlib import Path

import pytest
from common import TIMEOUT, exchange

import plasmid


def test_a_secret_can_be_base64() -> None:
    secret = bytes(range(200, 232))
    a = plasmid.Host("a", secrets=[secret.hex()])
    b = plasmid.Host("b", secrets=[base64.b64encode(secret).decode()])
    b["color"] = "red"
    exchange(a, b)
    assert a.get("color", participant="b") == "red"
    with pytest.raises(ValueError, match="this one is empty"):
        a.set_secrets([""])


def test_a_password_works_with_one_warning(cluster: str, caplog: pytest.LogCaptureFixture) -> None:
    with plasmid.Node(cluster, listen="", secrets=["correct horse battery staple 12\n"]) as node:
        assert node.report()["events"] == []
    assert len(caplog.messages) == 1
    assert caplog.messages[0].startswith("a secret looks like a password")


def test_a_seeds_file_from_windows_is_used(cluster: str, tmp_path: Path) -> None:
    path = tmp_path / "seeds"
    with plasmid.Node(cluster, "a", listen="localhost:0") as a:
        path.write_text(f'10.1.7\r\n"tcp://{a.address}", # a\r\n', encoding="utf-16")
        with plasmid.Node(cluster, "b", listen="localhost:0", seeds=[f"file:{path}"]) as b:
            b.wait_joined(TIMEOUT)
            assert f"{path}, line 1: an IPv4 address" in " ".join(b.report()["problems"])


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
    program = (
        "import plasmid\n"
        f"with plasmid.Node('shop', 'a', listen={first!r}):\n"
        f"    with plasmid.Node('shop', 'b', listen={second!r}, seeds=[':9000']) as b:\n"
        f"        b.wait_joined({TIMEOUT})\n"
    )
    subprocess.run([*machine, sys.executable, "-c", program], check=True)
