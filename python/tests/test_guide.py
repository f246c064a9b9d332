"""Runs the Python programs that the README and the guide show."""

import os
import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from common import ROOT, Program, wait_until

import plasmid

EXAMPLES = ROOT / "examples"
NEED_A_SEED = {"machines.py", "pod.py"}
STANDALONE = sorted({file.name for file in EXAMPLES.glob("guide/*.py")} - NEED_A_SEED)

Start = Callable[..., Program]


@pytest.fixture
def start(cluster: str, tmp_path: Path) -> Iterator[Start]:
    """Return a function that starts an example in the test's own cluster."""

    def start(name: str, *arguments: str) -> Program:
        code = re.sub('"shop"|"guide"', repr(cluster), (EXAMPLES / name).read_text())
        assert cluster in code or "plasmid.Node" not in code, "the example has another cluster name"
        return programs.enter_context(Program(code, *arguments, cwd=tmp_path))

    with ExitStack() as programs:
        yield start


@pytest.fixture
def seed(cluster: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[plasmid.Node]:
    """Return a node on a random port, and put its name and secret into the environment."""
    secret = plasmid.new_secret()
    with plasmid.Node(cluster, "seed", listen="127.0.0.1:0", secrets=[secret]) as node:
        assert node.address
        monkeypatch.setenv("PLASMID_SEEDS", node.address.replace("127.0.0.1", "localhost"))
        monkeypatch.setenv("PLASMID_SECRETS", secret)
        monkeypatch.setenv("PLASMID_DATA_DIR", "data")
        yield node


@pytest.mark.parametrize("name", STANDALONE)
def test_the_assertions_of_an_example_hold(start: Start, name: str) -> None:
    process = start(f"guide/{name}")
    process.communicate()
    assert process.returncode == 0


def test_the_shortest_program_publishes_both_keys(start: Start, node: plasmid.Node) -> None:
    process = start("shortest.py")
    wait_until(lambda: node.shared.get("sale") == "on")
    wait_until(lambda: list(node.host.get_from_all("load").values()) == ["17"])
    assert "Change(" in process.read_line()


def test_three_members_share_a_flag(start: Start, cluster: str) -> None:
    members = [start("member.py"), start("member.py"), start("member.py", cluster, "on")]
    for member in members:
        lines = {member.read_line() for _ in range(4)}
        writes = sorted(line.partition(": ")[2] for line in lines)
        assert writes == ["load is 17", "load is 17", "load is 17", "sale is on"]


def test_a_node_joins_its_seed(start: Start, seed: plasmid.Node) -> None:
    assert seed.id in start("guide/machines.py").read_line().split()


def test_a_pod_receives_the_flag_and_leaves_on_sigterm(
    start: Start, seed: plasmid.Node, tmp_path: Path
) -> None:
    seed.shared["sale"] = "on"
    pod = start("guide/pod.py")
    assert pod.read_line() == "The sale is on"
    probe = re.search(r"\[test, -f, (\w+)\]", (EXAMPLES / "guide/kubernetes.yaml").read_text())
    assert probe
    assert (tmp_path / probe[1]).exists()
    pod.terminate()
    assert pod.wait() == 0
    wait_until(lambda: len(seed.host.participants(status="left")) == 1)


@pytest.mark.usefixtures("seed")
def test_the_manifest_gives_a_pod_its_variables() -> None:
    service, deployment = (EXAMPLES / "guide/kubernetes.yaml").read_text().split("---")
    variables = re.findall(r"- name: ([A-Z_]+)", deployment)
    # The fixture has set the variables with which the tests run the program.
    assert variables == [name for name in os.environ if name.startswith("PLASMID_")]
    assert re.findall(r"SEEDS\s+value: (\S+)", deployment) == re.findall(r"name: (\S+)", service)
