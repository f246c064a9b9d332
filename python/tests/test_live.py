"""Live views."""

import asyncio
import json

import pytest
from common import ROOT, Program, exchange

import plasmid

RECIPES = ROOT / "examples" / "recipes"


def test_a_view_is_a_mapping_without_the_invalid_values(caplog: pytest.LogCaptureFixture) -> None:
    host, other = plasmid.Host("a", encoding="json"), plasmid.Host("b")
    host.shared.update({"flags/a": None, "flags/b": 1, "other": 2})
    flags = host.shared.live("flags/")
    diffs = flags.diffs()
    assert flags == next(diffs).added == {"flags/a": None, "flags/b": 1}
    assert ("flags/a" in flags, "other" in flags, len(flags)) == (True, False, 2)

    exchange(host, other)
    other.shared.update({"flags/a": "[1]", "flags/b": "off"})
    exchange(host, other)
    host.close()
    assert list(diffs) == [({}, {"flags/a": (None, [1])}, {"flags/b": 1})]
    assert (list(flags), len(flags), flags.get("flags/b", 7)) == (["flags/a"], 1, 7)
    assert "is not JSON" in caplog.text


def test_the_owners_are_those_of_the_vectors() -> None:
    vectors = json.loads((ROOT / "tests" / "vectors" / "owners.json").read_bytes())
    host = plasmid.Host("observer")
    workers = host.live("worker")
    assert workers.owner("job") is None
    for name in vectors[0]["owners"]:
        worker = plasmid.Host(name)
        worker["worker"] = name
        exchange(host, worker)
    for vector in vectors:
        assert workers.owners(vector["key"], 9) == vector["owners"]
        assert workers.owner(vector["key"]) == vector["owners"][0]
    assert workers["db", "worker"] == "db"
    with pytest.raises(TypeError, match="pairs"):
        workers["db"]  # type: ignore[index]


async def test_a_task_sees_a_key_expire_and_a_member_leave(cluster: str) -> None:
    with plasmid.Node(cluster, "a") as node, plasmid.Node(cluster, "b") as other:
        own, shared = node.live("").diffs(), node.shared.live("").diffs()
        other["worker"] = "1"
        assert (await anext(own)).added == {("b", "worker"): "1"}
        asyncio.get_running_loop().call_later(0.01, other.close)
        assert (await anext(own)).removed == {("b", "worker"): "1"}
        node.shared["banner"] = "on"
        assert (await anext(shared)).added == {"banner": "on"}
        node.shared.set("banner", "on", ttl_ms=50)
        assert (await anext(shared)).removed == {"banner": "on"}
    assert [diff async for diff in own] == []


async def test_a_difference_that_is_ready_lets_other_tasks_run() -> None:
    host = plasmid.Host("a")
    host["load"] = "1"
    has_run = asyncio.Event()
    asyncio.get_running_loop().call_soon(has_run.set)
    await anext(host.live("").diffs())
    assert has_run.is_set()


@pytest.mark.parametrize(
    ("name", "line"), [("settings", "{'settings/max': 3} {} {}"), ("open_feature", "True")]
)
def test_an_example_reads_the_cluster(
    name: str, line: str, cluster: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    pytest.importorskip("openfeature")
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    with plasmid.Node(cluster, encoding="json") as node:
        node.shared.update({"settings/max": 3, "flags/sale": True})
        with Program((RECIPES / f"{name}.py").read_text()) as example:
            assert example.read_line() == line
