"""Nodes that start and end: readiness, the data directory, and warnings about lost writes."""

import asyncio
import socket
import sys
from pathlib import Path

import pytest
from common import TIMEOUT, run_python, wait_until

import plasmid
import plasmid.aio


def script(cluster: str, code: str, options: str = "", status: int = 0) -> str:
    """Run `code` in a new process that has a `node`. Return its standard error."""
    start = f"import os, threading, time, plasmid\nnode = plasmid.Node({cluster!r}, {options})\n"
    return run_python("-c", start + code, status=status).stderr


def test_the_first_node_finds_no_state_and_the_second_has_it(cluster: str) -> None:
    with plasmid.Node(cluster) as first:
        assert first.wait_ready(TIMEOUT) is False
        first.shared["sale"] = "on"
        assert first.wait_ready(0) is False
        with plasmid.Node(cluster) as second:
            assert asyncio.run(plasmid.aio.wait_ready(second)) is True
            assert second.shared["sale"] == "on"


def test_a_silent_seed_is_named_and_a_sibling_is_no_substitute(cluster: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        seed = f"127.0.0.1:{silent.getsockname()[1]}"
        with plasmid.Node(cluster, seeds=[seed]) as node, plasmid.Node(cluster, seeds=[seed]):
            wait_until(lambda: node.stats()["rounds"] > 0)
            for wait in (node.wait_ready, node.wait_joined):
                with pytest.raises(TimeoutError, match=seed):
                    wait(0.05)
            with pytest.raises(TimeoutError, match=seed):
                asyncio.run(plasmid.aio.wait_ready(node, 0.05))
            silent.close()
            with plasmid.Node(cluster, listen=seed):
                asyncio.run(plasmid.aio.wait_ready(node, TIMEOUT))
                node.wait_joined(0)


def test_a_write_survives_kill_9_and_a_delete_stays(cluster: str, tmp_path: Path) -> None:
    options = f"data_dir={str(tmp_path / 'new' / 'data')!r}"
    # On Windows, the number of the signal becomes the exit code.
    killed = 9 if sys.platform == "win32" else -9
    for code in ["node.shared.update(a=1, b=2)", "del node.shared['a']"]:
        script(cluster, code + "; os.kill(os.getpid(), 9)", options, status=killed)
    with plasmid.Node(cluster, data_dir=tmp_path / "new" / "data") as node:
        assert dict(node.shared) == {"b": "2"}
        assert node.wait_ready(TIMEOUT) is True


def test_a_data_directory_keeps_the_writes_of_other_nodes(cluster: str, tmp_path: Path) -> None:
    with plasmid.Node(cluster, data_dir=tmp_path):
        assert script(cluster, "node.wait_seen(node.shared.set('sale', 'on'))") == ""
        wait_until(lambda: any(b"sale" in file.read_bytes() for file in tmp_path.glob("*.keys")))


def test_a_file_is_refused_as_a_data_directory(cluster: str, tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(plasmid.errors.Error, match="not a directory"):
        plasmid.Node(cluster, data_dir=tmp_path / "file")


LOST_WRITE = "no other node is known to have received a shared write"
BUSY_THREAD = "threading.Thread(target=threading.Event().wait, daemon=True).start()"


@pytest.mark.parametrize("end", ["", "node.close()", "node.close(); os._exit(0)", BUSY_THREAD])
def test_a_write_that_nobody_has_received_gives_one_warning(cluster: str, end: str) -> None:
    warnings = script(cluster, "node.shared['sale'] = 'on'\n" + end)
    assert warnings.count(LOST_WRITE) == 1


def test_a_node_that_python_never_drops_leaves_at_exit(node: plasmid.Node, cluster: str) -> None:
    code = f"{BUSY_THREAD}\nimport atexit; atexit.register(node.shared.set, 'last', 'word')"
    warnings = script(cluster, f"node.wait_joined()\n{code}", "'script'")
    # The script warns if the confirmation takes more than two seconds.
    assert [line for line in warnings.splitlines() if LOST_WRITE not in line] == []
    wait_until(lambda: node.shared.get("last") == "word")
    wait_until(lambda: node.host.participants(status="left") == ["script"])


def test_a_node_starts_with_its_saved_keys_on_a_full_disk(cluster: str, tmp_path: Path) -> None:
    with plasmid.Node(cluster, data_dir=tmp_path) as node:
        node.shared["sale"] = "on"
    code = f"""
import resource, signal, plasmid
signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
limit = resource.getrlimit(resource.RLIMIT_FSIZE)
resource.setrlimit(resource.RLIMIT_FSIZE, (10, limit[1]))
with plasmid.Node({cluster!r}, data_dir={str(tmp_path)!r}) as node:
    print(node.shared["sale"])
    try:
        node.shared["sale"] = "off"
    except plasmid.errors.StoreError:
        resource.setrlimit(resource.RLIMIT_FSIZE, limit)
        node.shared["new"] = "on"
"""
    assert run_python("-c", code).stdout == "on\n"
    with plasmid.Node(cluster, data_dir=tmp_path) as node:
        assert dict(node.shared) == {"sale": "off", "new": "on"}


def test_a_refused_write_fails_the_wait_and_the_close(cluster: str) -> None:
    with plasmid.Node(cluster, "member", value_bytes=1000) as member:
        member.wait_ready(TIMEOUT)
        with plasmid.Node(cluster) as writer:
            assert writer.wait_ready(TIMEOUT)
            writer.shared["rules"] = "x" * 5000
            with pytest.raises(plasmid.LimitError, match="'member' refuses 'rules'") as raised:
                writer.wait_seen(timeout=TIMEOUT)
            with pytest.raises(plasmid.UnconfirmedError, match="its limit value_bytes is 1000"):
                writer.close()
        assert "rules" not in member.shared
    assert (raised.value.limit, raised.value.value, raised.value.max) == ("value_bytes", 5000, 1000)
