"""`Host.shared`: the map that every host can write."""

import contextlib
import threading
import time
from collections.abc import Callable, MutableMapping
from pathlib import Path
from typing import Any

import pytest
from common import NOW, exchange, pump, run_concurrently

import plasmid

YEAR = 365 * 24 * 3600 * 1000


def test_the_shared_map_is_a_mutable_mapping() -> None:
    shared = plasmid.Host("a").shared
    assert isinstance(shared, MutableMapping)
    assert not shared
    shared["l"] = 2
    shared["k"] = "true"
    assert shared
    assert len(shared) == 2
    assert list(shared) == list(shared.keys()) == ["k", "l"]
    assert list(shared.values()) == ["true", "2"]
    assert list(shared.items()) == [("k", "true"), ("l", "2")]
    assert shared.keys() & {"l", "m"} == {"l"}
    assert dict(shared) == dict(shared.items()) == shared == {"k": "true", "l": "2"}
    assert shared != {"k": "true"}
    assert shared != 7
    match shared:
        case {"k": value}:
            assert value == "true"
        case _:
            pytest.fail("a pattern for mappings does not match")
    shared.clear()
    assert shared == {}
    assert shared.delete("k") is None
    with pytest.raises(KeyError, match="the shared map is empty"):
        shared.popitem()


def test_several_keys_can_be_read_and_written_at_once() -> None:
    shared = plasmid.Host("a").shared
    shared.update({"a": 1, "b": 2}, c=3)
    shared.update([("c", 4), ("d", 5)])
    shared.update(e=6)
    shared.update()
    assert shared.setdefault("e", 7) == "6"
    assert shared.setdefault("f", 7) == "7"
    assert shared.pop("b") == "2"
    assert shared.popitem() == ("a", "1")
    assert shared == {"c": "4", "d": "5", "e": "6", "f": "7"}
    # All arguments are checked before the first key is set.
    wrong: Any = {"c": 8, "g": None}
    with pytest.raises(TypeError, match="not NoneType"):
        shared.update(wrong)
    with pytest.raises(TypeError, match="at most 1 argument"):
        shared.update(wrong, wrong)  # type: ignore[call-arg]
    assert shared["c"] == "4"


@pytest.mark.parametrize("relaxed", [False, True])
def test_a_file_keeps_the_shared_map(path: Path, relaxed: bool) -> None:
    state = plasmid.DurableState(path, relaxed=relaxed)
    with plasmid.Host("a", state=state) as host:
        host.shared.update(flag="on", gone="v", mode="new")
        del host.shared["gone"]
        assert host.shared.pop("mode") == "new"
        assert host.shared.setdefault("flag", "off") == "on"
    with plasmid.Host("a", state=state) as again:
        assert again.shared == {"flag": "on"}


def test_a_clock_that_is_far_ahead_is_reported_once(caplog: pytest.LogCaptureFixture) -> None:
    right, wrong = plasmid.Host("right", seed=1), plasmid.Host("wrong", seed=2)
    right.tick(NOW)
    wrong.tick(NOW + 2 * YEAR)
    assert right.shared.last_refusal is None
    wrong.shared["flag"] = "on"
    for _ in range(3):
        exchange(right, wrong)
        pump(wrong.create_stream(mode="push-pull"), right.exchange())
    text = (
        "right has refused a shared key that wrong wrote, because the clock of wrong is 730 days "
        "ahead. Correct that clock, then write the key again"
    )
    assert sorted(caplog.messages) == [f"host 'right': {text}", f"host 'wrong': {text}"]


def test_threads_see_one_order_of_writes() -> None:
    shared = plasmid.Host("a").shared
    owners: list[str] = []
    taken: list[str] = []
    barrier = threading.Barrier(8)

    def use(number: int) -> None:
        for key in range(100):
            barrier.wait()
            owners.append(shared.setdefault(f"{key}", number))
            barrier.wait()
            taken.extend(filter(None, [shared.pop(f"{key}", None)]))

    run_concurrently(*(lambda number=number: use(number) for number in range(8)))
    assert len(taken) == 100
    assert sorted(owners) == sorted(taken * 8)


def test_a_shared_map_keeps_its_host_alive_and_has_no_hash() -> None:
    shared = plasmid.Host("a").shared
    shared["k"] = "v"
    assert repr(shared) == "plasmid.SharedMap(keys=1)"
    assert repr(plasmid.SharedMap[bytes]) == "plasmid._native.SharedMap[bytes]"
    with pytest.raises(TypeError):
        hash(shared)


def delete_item(shared: Any) -> None:
    with contextlib.suppress(KeyError):
        del shared["sale"]


@pytest.mark.parametrize(
    "delete",
    [lambda shared: shared.delete("sale"), lambda shared: shared.pop("sale", None), delete_item],
)
def test_a_delete_works_before_the_key_has_arrived(
    cluster: str, delete: Callable[[Any], object]
) -> None:
    writer = plasmid.Host("writer", cluster=cluster)
    writer.tick(int(time.time() * 1000) - 1000)
    writer.shared["sale"] = "on"
    with plasmid.Node(cluster, listen="") as node:
        assert delete(node.shared) is None
        exchange(writer, node.host)
        assert "sale" not in writer.shared


def test_a_default_never_replaces_a_value_that_has_not_arrived() -> None:
    operator, worker = plasmid.Host("operator"), plasmid.Host("worker")
    operator.shared["limit"] = "chosen"
    assert worker.shared.setdefault("limit", "default") == "default"
    exchange(worker, operator)
    assert worker.shared["limit"] == operator.shared["limit"] == "chosen"


def test_a_key_with_a_ttl_beyond_the_limit_is_refused() -> None:
    host = plasmid.Host("a", ttl_keys=1)
    host.shared.set("first", "", ttl_ms=60_000)
    with pytest.raises(plasmid.LimitError, match="ttl_keys"):
        host.shared.set("second", "", ttl_ms=60_000)
    assert (list(host.shared), host.shared.dropped) == (["first"], 0)


def test_clear_fails_until_the_gossiper_is_ready() -> None:
    host = plasmid.Host("new")
    gossiper = plasmid.Gossiper(host, "new", seeds=["silent"])
    host.shared["sale"] = "on"
    with pytest.raises(plasmid.TimedOutError, match="not ready"):
        host.shared.clear()
    assert not gossiper.is_ready
    assert dict(host.shared) == {"sale": "on"}
