"""The own keys of hosts and nodes, and the shared map, have the same methods."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from common import run_concurrently

import plasmid

Owner = plasmid.Host[Any] | plasmid.Node[Any]


@pytest.fixture(params=[plasmid.Host, plasmid.Node])
def owner(request: pytest.FixtureRequest, cluster: str) -> Iterator[Owner]:
    with request.param(cluster, encoding="json") as owner:
        yield owner


@pytest.fixture(params=["host", "node", "shared"])
def keys(request: pytest.FixtureRequest) -> Any:
    if request.param == "node":
        return request.getfixturevalue("node")
    host = plasmid.Host("a")
    return host.shared if request.param == "shared" else host


def test_a_key_comes_and_goes_as_in_a_dict(keys: Any) -> None:
    keys["k"] = 17
    assert "k" in keys
    assert keys["k"] == keys.get("k") == keys.get("k", "default") == "17"
    del keys["k"]
    for missing in "k", "never set":
        assert missing not in keys
        assert keys.get(missing) is keys.pop(missing, None) is None
        assert keys.get(missing, 7) == keys.pop(missing, default=7) == 7
        for call in keys.__getitem__, keys.__delitem__, keys.pop:
            with pytest.raises(KeyError) as caught:
                call(missing)
            assert caught.value.args == (missing,)


def test_update_works_as_for_a_dict(owner: Owner) -> None:
    host = owner.host if isinstance(owner, plasmid.Node) else owner
    owner.update({"a": 1}, b=[2])
    owner.update([("c", None)])
    owner.update()
    with pytest.raises(plasmid.LimitError):
        owner.update({"a": 3, "k" * 2000: 3, "b": 3})
    with pytest.raises(TypeError):
        owner.update(a=2, b=object())
    assert dict(host.items()) == {"a": 3, "b": [2], "c": None}


def test_the_values_that_update_has_replaced_do_not_fill_the_map() -> None:
    host = plasmid.Host("a", participant_bytes=200_000)
    for job in range(500):
        host.update({"index": "x" * 1000, f"job/{job}": "done"})
    assert len(host.items()) == 501


def test_pop_works_as_for_a_dict(owner: Owner) -> None:
    owner.update(a=1, b=None)
    assert (owner.pop("a"), owner.pop("b", 2)) == (1, None)
    assert (owner.pop("a", None), owner.pop("b", 2)) == (None, 2)


def test_batch_and_delete_return_versions(owner: Owner) -> None:
    with owner.batch() as batch:
        batch.set("a", 1)
    assert owner["a"] == 1
    assert owner.delete("a") > batch.version
    assert "a" not in owner


def test_pop_keeps_a_value_that_it_cannot_decode() -> None:
    writer = plasmid.Host("a")
    writer["k"] = "{"
    host = plasmid.Host.restore(writer.snapshot(), encoding="json")
    with pytest.raises(plasmid.DecodeError):
        host.pop("k")
    assert "k" in host


def test_pop_returns_what_it_deletes_while_writes_wait_for_the_disk(tmp_path: Path) -> None:
    popped: list[str | None] = []

    def work() -> None:
        for key in range(20):
            host[key] = "v"
            popped.append(host.pop(key, None))

    with plasmid.Host("a", state=plasmid.DurableState(tmp_path / "a"), auto_compact=False) as host:
        run_concurrently(*[work] * 4)
        assert popped.count("v") == sum(value is None for _, _, value in host.updates())


def test_pop_of_an_impossible_key_gives_the_default() -> None:
    host = plasmid.Host("a")
    assert [host.pop(key, 7) for key in ("", "x" * 5000)] == [7, 7]
