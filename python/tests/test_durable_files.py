"""Durable hosts and nodes in real processes: limits, forks and the working directory."""

import os
import signal
from pathlib import Path

from common import run_python

from plasmid import DurableState, Host


def run(code: str, directory: Path) -> str:
    imports = "import os, plasmid, resource, signal, time\n"
    return run_python("-c", imports + code, cwd=directory).stdout


def test_writes_go_on_without_descriptors(tmp_path: Path) -> None:
    code = """
host = plasmid.Host("a", state=plasmid.DurableState("state"))
limits = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (0, limits[1]))
for count in range(20):
    host["k"] = str(count) * 10_000
grown = os.stat("state").st_size
resource.setrlimit(resource.RLIMIT_NOFILE, limits)
host.tick()
print(grown > 200_000 > os.stat("state").st_size, flush=True)
os._exit(0)
"""
    assert run(code, tmp_path) == "True\n"
    with Host("a", state=DurableState(tmp_path / "state")) as host:
        assert host["k"] == "19" * 10_000


def test_a_host_writes_again_when_there_is_room(tmp_path: Path) -> None:
    code = """
host = plasmid.Host("a", state=plasmid.DurableState("state"))
limits = resource.getrlimit(resource.RLIMIT_FSIZE)
resource.setrlimit(resource.RLIMIT_FSIZE, (20_000, limits[1]))
for key in ["delayed", "refused"]:
    try:
        host[key] = "v" * 30_000
    except plasmid.StoreError:
        print(len(host), flush=True)
resource.setrlimit(resource.RLIMIT_FSIZE, limits)
host["later"] = "v"
os._exit(0)
"""
    assert run(code, tmp_path) == "0\n0\n"
    with Host("a", state=DurableState(tmp_path / "state")) as host:
        assert sorted(host) == ["delayed", "later"]


def test_printing_to_closed_streams_leaves_the_state_file_alone(tmp_path: Path) -> None:
    code = """
import contextlib
os.closerange(0, 3)
host = plasmid.Host("a", state=plasmid.DurableState("state"))
host["k"] = host.get("k", "") + "v"
for stream in range(3):
    with contextlib.suppress(OSError):
        os.write(stream, b"a warning")
os._exit(0)
"""
    # The first run creates the file, and the second one opens it.
    for expected in ["v", "vv"]:
        run(code, tmp_path)
        with Host("a", state=DurableState(tmp_path / "state")) as host:
            assert host["k"] == expected


def test_a_surviving_child_does_not_block_a_restart(tmp_path: Path) -> None:
    code = """
host = plasmid.Host("a", state=plasmid.DurableState("state"))
host["k"] = "v"
if os.fork() == 0:
    print(os.getpid(), flush=True)
    os.closerange(1, 3)
    signal.pause()
os._exit(0)
"""
    child = int(run(code, tmp_path))
    try:
        with Host("a", state=DurableState(tmp_path / "state")) as host:
            assert host["k"] == "v"
    finally:
        os.kill(child, signal.SIGKILL)


def test_a_child_that_drops_a_host_keeps_its_own_files(tmp_path: Path) -> None:
    # One of the child's files gets the number that the lock file had.
    code = """
host = plasmid.Host("a", state=plasmid.DurableState("state"))
if os.fork() == 0:
    files = [os.open(os.devnull, os.O_RDONLY) for _ in range(20)]
    del host
    print(len([os.fstat(file) for file in files]), flush=True)
    os._exit(0)
os.wait()
"""
    assert run(code, tmp_path) == "20\n"


def test_the_address_file_stays_beside_the_state(tmp_path: Path) -> None:
    (tmp_path / "volume").mkdir()
    (tmp_path / "elsewhere").mkdir()
    (tmp_path / "state").symlink_to("volume/state")
    code = """
cluster = plasmid.new_secret()
with plasmid.Node(cluster, "a", path="state"):
    os.chmod("state", 0o600)
    os.chdir("elsewhere")
    with plasmid.Node(cluster, "b"):
        while not os.path.exists("../volume/state.peers") and not os.listdir():
            time.sleep(0.02)
"""
    run(code, tmp_path)
    assert os.listdir(tmp_path / "elsewhere") == []
    assert (tmp_path / "volume/state.peers").stat().st_mode & 0o777 == 0o600


def test_a_node_that_cannot_write_notices_a_killed_member(tmp_path: Path) -> None:
    code = """
import subprocess, sys

def wait_for(state):
    while ("b", state) not in [(member.id, member.state) for member in node.members()]:
        time.sleep(0.02)

cluster = plasmid.new_secret()
other = f"import plasmid; node = plasmid.Node({cluster!r}, 'b'); input()"
peer = subprocess.Popen([sys.executable, "-c", other], stdin=subprocess.PIPE)
node = plasmid.Node(cluster, "a", path="state")
wait_for("alive")
node.wait_seen(node.host.set("k", "v"), peers=1)
resource.setrlimit(resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
peer.kill()
wait_for("failed")
# Another thread writes the card with that verdict.
while not any("cannot write" in problem for problem in node.report()["problems"]):
    time.sleep(0.02)
print("reported", flush=True)
os._exit(0)
"""
    assert run(code, tmp_path) == "reported\n"
