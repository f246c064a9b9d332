"""The numbers, the problems and the log of a node."""

import contextlib
import logging
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from common import TIMEOUT, wait_until

import plasmid
from plasmid import _log


def test_stats_and_metrics_count_members_and_keys(cluster: str, tmp_path: Path) -> None:
    with plasmid.Node(cluster, "a") as a:
        a["load"] = a.shared["sale"] = 1
        with plasmid.Node(cluster, "b", path=tmp_path / "b") as b:
            b["load"] = b["other"] = 2
            b.wait_seen(timeout=TIMEOUT)
            assert a.get_from_alive("load") == {"a": "1", "b": "2"}
        wait_until(lambda: a.stats()["members_stopped"] == 1)
        assert a.get_from_alive("load") == a.host.get_from_alive("load") == {"a": "1"}
        assert a.host.get_from_all("load") == {"a": "1", "b": "2"}

        stats, lines = a.stats(), a.metrics().splitlines()
        counts = {"members_alive": 1, "own_keys": 1, "member_keys": 2, "shared_keys": 1}
        assert counts.items() < stats.items()
        assert stats.keys() == a.report()["stats"].keys() - {"refused"}
        assert {'plasmid_members{state="stopped"} 1', 'plasmid_keys{map="members"} 2'} < set(lines)
        assert len([line for line in lines if not line.startswith("#")]) == len(stats)


@pytest.mark.skipif(not shutil.which("promtool"), reason="promtool is not installed")
def test_promtool_accepts_the_metrics(node: plasmid.Node) -> None:
    text = node.metrics()
    assert "plasmid_members" in text
    command = ["promtool", "check", "metrics"]
    run = subprocess.run(command, input=text, capture_output=True, text=True, timeout=TIMEOUT)
    assert (run.returncode, run.stdout, run.stderr) == (0, "", "")


class LaggingHandler(logging.Handler):
    """Holds the logging thread up until the node is closed, and then slows it down."""

    def __init__(self, node: plasmid.Node) -> None:
        super().__init__()
        self.node = node

    def emit(self, record: logging.LogRecord) -> None:
        with contextlib.suppress(plasmid.ClosedError):
            wait_until(lambda: not self.node.__enter__())
        time.sleep(0.005)


def test_each_event_is_logged_once_before_close_returns(
    cluster: str, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_log, "_PATIENCE", TIMEOUT)
    with plasmid.Node(cluster, "slow") as node:
        monkeypatch.setattr(logging.getLogger("plasmid"), "handlers", [LaggingHandler(node)])
        node.join(*(f"file:/nowhere/{number}" for number in range(50)))
        wait_until(lambda: len(node.report()["events"]) >= 50)
    logged = [text for text in caplog.messages if text.startswith("host 'slow'")]
    assert logged == [f"host 'slow': {event['text']}" for event in node.report()["events"]]
