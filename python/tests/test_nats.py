"""The example that gossips over NATS, with a real broker and a process for each member."""

import shutil
import signal
import socket
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from subprocess import PIPE, Popen

import pytest
from common import ROOT, running

# A member with a value that does not fit into one message.
LARGE = """
import asyncio, nats_member, plasmid
host = plasmid.Host("large", cluster="shop")
host["text"] = "x" * 2**20
asyncio.run(nats_member.run(host))
"""


class Fleet(ExitStack):
    """The running member processes. The output of each goes to its own file."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        self.directory = directory
        self.members: dict[str, Popen[bytes]] = {}

    def start(self, name: str, *command: str) -> None:
        command = (sys.executable, "-u", *(command or ("nats_member.py", name)))
        with (self.directory / name).open("wb") as output:
            member = running(*command, cwd=ROOT / "examples", stdout=output)
            self.members[name] = self.enter_context(member)

    def leave(self, name: str) -> None:
        self.members[name].send_signal(signal.SIGINT)
        assert self.members[name].wait() == 0
        del self.members[name]

    def known(self, name: str) -> dict[tuple[str, str], str]:
        """Return the values that a member has printed, by participant and key."""
        known: dict[tuple[str, str], str] = {}
        complete, _, _ = (self.directory / name).read_text().rpartition("\n")
        for line in complete.splitlines():
            kind, participant, *change = line.split(" ", 3)
            if kind == "set":
                known[participant, change[0]] = change[1]
            elif kind not in ("suspect", "fail", "recover"):
                known = {key: value for key, value in known.items() if key[0] != participant}
        return known

    def agree(self) -> None:
        """Wait until every member has printed the same values, for exactly the running members."""
        while True:
            ended = [name for name, member in self.members.items() if member.poll() is not None]
            assert ended == []
            first, *others = [self.known(name) for name in self.members]
            participants = {participant for participant, _ in first}
            if participants == set(self.members) and all(other == first for other in others):
                return
            time.sleep(0.05)


@pytest.fixture
def fleet(tmp_path: Path) -> Iterator[Fleet]:
    with Fleet(tmp_path) as fleet:
        yield fleet


@pytest.fixture
def port(monkeypatch: pytest.MonkeyPatch) -> int:
    """Return a free port for the broker. The members find it in their environment."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port: int = server.getsockname()[1]
    monkeypatch.setenv("NATS_URL", f"nats://127.0.0.1:{port}")
    return port


@contextmanager
def broker(port: int) -> Iterator[None]:
    """Run a broker until the block ends, and then let it crash."""
    with running("nats-server", "--addr", "127.0.0.1", "--port", port, stderr=PIPE) as process:
        assert process.stderr
        assert any(b"Server is ready" in line for line in process.stderr)
        yield
        process.kill()


@pytest.mark.skipif(
    shutil.which("nats-server") is None,
    reason="nats-server is not installed: apt-get install nats-server",
)
def test_members_agree_over_nats(fleet: Fleet, port: int) -> None:
    with broker(port):
        fleet.start("a")
        fleet.start("b")
        fleet.start("large", "-c", LARGE)
        fleet.agree()
        fleet.start("late")
        fleet.agree()
        assert fleet.known("late")["large", "text"] == "x" * 2**20

    # This member starts while the broker is down.
    fleet.start("new")
    with broker(port):
        fleet.agree()
        fleet.leave("a")
        fleet.agree()
