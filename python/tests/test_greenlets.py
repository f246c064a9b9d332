"""gevent and eventlet: other greenlets run during every wait."""

import pytest
from common import Program, freeze, run_python

import plasmid

GEVENT = "import gevent\nfrom gevent import Timeout, sleep, spawn\n"
EVENTLET = """
import warnings
warnings.simplefilter("ignore")
import eventlet
from eventlet import Timeout, sleep, spawn
"""
STARTS = {
    "gevent": "from gevent import monkey; monkey.patch_all()\n" + GEVENT,
    "gevent with real threads": "from gevent import monkey; monkey.patch_all(thread=False)\n"
    + GEVENT,
    "gevent without patches": GEVENT,
    "gevent after the import": "import plasmid\nfrom gevent import monkey; monkey.patch_all()\n"
    + GEVENT,
    "eventlet": EVENTLET + "eventlet.monkey_patch()\n",
}

# Each wait can end only if another greenlet runs during it.
WAITS = """
import contextlib, logging, socket, sys, plasmid

logged = []
handler = logging.Handler()
handler.emit = lambda record: logged.append(record.getMessage())
logging.getLogger("plasmid").addHandler(handler)

silent = socket.create_server(("127.0.0.1", 0))
address = f"127.0.0.1:{silent.getsockname()[1]}"
node = plasmid.Node(sys.argv[1], seeds=[address])
others = []
spawn(lambda: (silent.close(), others.append(plasmid.Node(sys.argv[1], listen=address))))
node.wait_ready()
node.close()
others.pop().close()

node = plasmid.Node(sys.argv[1])
spawn(lambda: others.append(plasmid.Node(sys.argv[1])))
node.wait_joined()

spawn(lambda: others.append(plasmid.Node(sys.argv[1])))
node.wait_seen(peers=2)

spawn(lambda: others[0].shared.set("sale", "on"))
assert "on" in (change.value for change in node.changes(prefix="sale"))

with contextlib.suppress(plasmid.TimedOutError):
    node.wait_seen(peers=9, timeout=0.01)
    raise AssertionError("the wait has succeeded")
with Timeout(0.01, False):
    node.wait_seen(peers=9)

node.join("file:/nowhere")
while not any("nowhere" in text for text in logged):
    sleep(0.01)

spawn(node.close)
for _ in node.changes():
    pass
"""

# The only peer is frozen, so only the program's timeout can end this call.
LEAVE = """
import sys, plasmid
node = plasmid.Node(sys.argv[1])
node.wait_joined()
print("joined", flush=True)
sys.stdin.readline()
with Timeout(0.01, False):
    node.leave(3600)
    sys.exit("the peer has confirmed")
print("interrupted", flush=True)
"""


@pytest.mark.parametrize("start", STARTS.values(), ids=STARTS)
def test_every_wait_lets_other_greenlets_run(start: str, cluster: str) -> None:
    run_python("-c", start + WAITS, cluster)


@pytest.mark.parametrize("library", ["gevent", "eventlet"])
def test_closing_lets_other_greenlets_run(library: str, cluster: str) -> None:
    idle = (
        "import sys, plasmid; it = plasmid.Node(sys.argv[1], failure_timeout_ms=600_000); input()"
    )
    with Program(idle, cluster) as peer, Program(STARTS[library] + LEAVE, cluster) as process:
        assert process.read_line() == "joined"
        freeze(peer)
        process.write_line()
        assert process.read_line() == "interrupted"


def test_a_node_that_starts_before_the_patch_cooperates(node: plasmid.Node, cluster: str) -> None:
    code = f"""
import plasmid
node = plasmid.Node({cluster!r})
{STARTS["gevent"]}
spawn(node.shared.set, "sale", "on")
assert "on" in (change.value for change in node.changes(prefix="sale"))
node.wait_seen()
"""
    run_python("-c", code)
    assert node.shared["sale"] == "on"
