"""Examples for the type checker. Only mypy reads this file, and no test runs it."""

import asyncio
from collections.abc import MutableMapping
from pathlib import Path
from typing import Any, Literal, assert_never, assert_type

import plasmid
import plasmid.aio
from plasmid.aio import Traffic, pull, serve, sync


def a_node() -> None:
    with plasmid.Node("shop", 7, seeds=["10.0.0.7"], path=Path("state"), relaxed=True) as node:
        assert_type(node, plasmid.Node[str])
        assert_type(node.host, plasmid.Host)
        assert_type(node["key"] + node.id, str)
        assert_type(node.get("key", 0, participant="b"), str | int)
        assert_type(node.address, str | None)
        assert_type(node.shared, plasmid.SharedMap)
        assert_type(next(node.changes(prefix="key")), plasmid.Change)
        for id, state, address in node.members():
            assert_type(id, str)
            assert_type(state, Literal["alive", "suspect", "failed", "stopped"])
            assert_type(address, str | None)
        assert_type(node.stats(), dict[str, int])
        node.join("10.0.0.7", "10.0.0.8:7527")
        node.wait_joined(1)
        node.wait_seen(7, peers=2, timeout=1.5)
        node.wait_seen(peers="all", machines=1)
        node.leave()  # type: ignore[call-arg]
    plasmid.Node("shop", seeds=[7527])  # type: ignore[list-item]
    plasmid.Node("shop", seed=1)  # type: ignore[call-overload]
    plasmid.Node()  # type: ignore[call-overload]
    assert_type(plasmid.Node("shop", text=False), plasmid.Node[bytes])
    assert_type(plasmid.Node("shop", text=False).members()[0].id, bytes)


def json_and_the_environment() -> None:
    assert_type(plasmid.Node.from_env(), plasmid.Node[str])
    assert_type(plasmid.Node.from_env("shop", encoding="bytes", seeds=[]), plasmid.Node[bytes])
    plasmid.Node.from_env(colour="red")  # type: ignore[call-overload]
    plasmid.Node("shop", encoding="xml")  # type: ignore[call-overload]
    assert_type(plasmid.Node("shop", secrets_file=Path()).get_from_alive("k"), dict[str, str])
    assert_type(plasmid.Host.restore(b"", encoding="json"), plasmid.Host[Any])
    node = plasmid.Node("shop", encoding="json", data_dir="data")
    node["k"] = node.shared["k"] = {"a": [None]}
    node.shared.set("k", None)
    with node.host.batch() as batch:
        batch.set("k", {"a": 1})
    assert_type(node.shared["k"], Any)
    assert_type(node.metrics(), str)


def a_host() -> None:
    state = plasmid.LocalState(history=False)
    host = plasmid.Host(
        "id",
        text=True,
        ordering="breadth",
        digests="plain",
        state=state,
        seed=1,
        nonce=2,
        generation=3,
        cluster=b"c",
    )
    plasmid.Host(7, key_bytes=1, value_bytes=2, message_bytes=512, participants=4)
    plasmid.Host(bytearray(b"b"), keys_per_participant=5, participant_bytes=6, state_bytes=7)
    plasmid.Host("id", ordering="width")  # type: ignore[call-overload]
    plasmid.Host("id", colour="red")  # type: ignore[call-overload]
    plasmid.Host("id", text=1)  # type: ignore[call-overload]
    plasmid.Host("id", secrets=[None])  # type: ignore[list-item]
    plasmid.Host(None)  # type: ignore[call-overload]
    plasmid.Host("id", state=True)  # type: ignore[call-overload]

    assert_type(host.set("key", 1), int)
    assert_type(host.get(memoryview(b"key")), str | None)
    assert_type(host.get("key", participant="participant"), str | None)
    assert_type(host.get("key", "default"), str)
    assert_type(host.get("key", 0, participant="participant"), str | int)
    host.get(0.5)  # type: ignore[call-overload]
    host.get("key", "default", "participant")  # type: ignore[call-overload]
    assert_type(host.get_from_all("key"), dict[str, str])
    assert_type(host["key"], str)
    assert_type("key" in host, bool)
    assert_type(len(host), int)
    assert_type(list(host), list[str])
    assert_type(dict(host), dict[str, str])
    assert_type(host.id, str)
    assert_type(host.generation, int)
    assert_type(host.history("key"), list[tuple[int, str | None]])
    assert_type(host.participants(), list[str])
    assert_type(host.participants(None) + host.participants(status="left"), list[str])
    host.participants("gone")  # type: ignore[arg-type]
    assert_type(host.status("participant"), Literal["present", "left", "evicted"] | None)
    assert_type(host.keys(), list[str])
    assert_type(host.values("participant"), list[str])
    assert_type(host.items("participant"), list[tuple[str, str]])
    assert_type(host.updates(), list[tuple[int, str, str | None]])
    assert_type(host.max_version("participant"), int)
    assert_type(host.gc_version() + host.gc_version(None), int)
    assert_type(host.gc_version("participant"), int | None)
    assert_type(host.generation_of("participant"), int | None)
    assert_type(host.last_heard("participant"), int | None)
    assert_type(host.staleness("participant"), int | None)
    assert_type(host.acked_version("peer"), int | None)
    assert_type(host.acked_by(1), int)
    assert_type(host.initiate(1200), bytes)
    answer = host.receive(b"", budget=0)
    assert_type(answer, plasmid.Answer)
    assert_type(answer.again, bool)
    assert_type(b"".join([answer]), bytes)
    assert_type(host.room_needed + host.conflicts + host.skipped + host.forgotten, int)
    host["key"] = "value"
    host["key"] = 1.5
    host["key"] = 0.5
    host["key"] = None  # type: ignore[assignment]
    host.receive("text")  # type: ignore[arg-type]
    del host["key"]
    host.generation = 1  # type: ignore[misc]


def bytes_instead_of_text() -> None:
    host = plasmid.Host("id", text=False)
    assert_type(host, plasmid.Host[bytes])
    assert_type(host.id, bytes)
    assert_type(host.get("key"), bytes | None)
    assert_type(host.get_from_all("key"), dict[bytes, bytes])
    for change in host.changes()[0]:
        assert_type(change, plasmid.Change[bytes])
        if change.kind == "set":
            assert_type(change.value, bytes)
    assert_type(next(plasmid.Changes(host)), plasmid.Change[bytes])
    assert_type(plasmid.Host.restore(host.snapshot()), plasmid.Host[str])
    assert_type(plasmid.Host.restore(host.snapshot(), text=False), plasmid.Host[bytes])


def text_or_bytes(text: bool, data: bytes) -> None:
    assert_type(plasmid.Host("id", text=text), plasmid.Host[Any])
    assert_type(plasmid.Host.restore(data, text=text), plasmid.Host[Any])


def writing(host: plasmid.Host) -> None:
    assert_type(host.set("key", "value", ttl_ms=1000), int)
    assert_type(host.delete("key") + host.compact() + host.compact(7), int)
    assert_type(host.leave() + host.renew() + host.evict("participant"), int)
    host.tick()
    host.tick(1)
    host.tick(0.5)  # type: ignore[arg-type]
    with host.batch() as batch:
        assert_type(batch, plasmid.Batch)
        batch.set("key", 1)
        batch.delete(b"key")
    assert_type(batch.version + len(batch), int)
    data = host.snapshot()
    assert_type(data, bytes)
    assert_type(plasmid.Host.restore(data, auto_compact=False, departed=1), plasmid.Host)
    plasmid.Host.restore(data, id="other")  # type: ignore[call-overload]
    plasmid.Host("id", auto_compact=True, tombstone_age_ms=1, evict_after_ms=2)
    plasmid.Host("id", generation_ahead_ms=1, fragment_bytes=2)
    plasmid.Host("id", change_records=1, auto_compact="never")  # type: ignore[call-overload]


def shared_map(host: plasmid.Host, other: plasmid.Host[bytes]) -> None:
    shared = host.shared
    assert_type(shared, plasmid.SharedMap)
    mapping: MutableMapping[str, str] = shared
    shared["flag"] = "on"
    shared["flag"] = 0.5
    shared["flag"] = None  # type: ignore[assignment]
    shared.set("flag", {})  # type: ignore[arg-type]
    shared.set("flag", "on", ttl_ms=1.0)  # type: ignore[arg-type]
    shared.setdefault("flag", None)  # type: ignore[arg-type]
    assert_type(shared["flag"], str)
    assert_type(shared.get("flag"), str | None)
    assert_type(shared.get("flag", "off"), str)
    assert_type(shared.pop("flag", 0), str | int)
    assert_type(shared.setdefault("flag", 1), str)
    assert_type(shared.set("flag", 1, ttl_ms=1000), int)
    assert_type(shared.delete("flag"), int | None)
    assert_type(dict(shared), dict[str, str])
    assert_type(dict(shared.items()), dict[str, str])
    assert_type(shared.refusals, int)
    assert_type(shared.last_refusal, str | None)
    shared.update({"flag": 1})
    shared.update({b"flag": 0.5}, other="v")
    shared.update([("flag", 1.5)])
    shared.update(mapping)
    shared.update(["flag"])  # type: ignore[list-item]
    assert_type(other.shared, plasmid.SharedMap[bytes])
    assert_type(other.shared["flag"], bytes)
    host.shared = shared  # type: ignore[misc]


def durable_hosts(host: plasmid.Host, path: Path) -> None:
    state = plasmid.DurableState(path, history=False, relaxed=True)
    assert_type(state.path, str)
    assert_type(state.history or state.relaxed, bool)
    plasmid.DurableState(b"path")  # type: ignore[arg-type]
    plasmid.DurableState()  # type: ignore[call-arg]
    state.path = "other"  # type: ignore[misc]
    with plasmid.Host("id", state=state) as durable:
        assert_type(durable, plasmid.Host)
        assert_type(durable.state, plasmid.LocalState | plasmid.DurableState)
    durable.close()
    plasmid.Host.restore(host.snapshot(), state=state)  # type: ignore[call-overload]
    try:
        host.set("key", "value")
    except plasmid.InUseError as error:
        assert_type(error.errno, int | None)
    except (plasmid.DamagedError, plasmid.StoreError, plasmid.ClosedError) as error:
        assert_type(error.code, int)


def change_feed(host: plasmid.Host) -> None:
    changes, cursor = host.changes()
    changes, cursor = host.changes(cursor, limit=1, prefix="load", participant=7)
    assert_type(cursor, bytes)
    waiting = plasmid.Changes(host, cursor, prefix="load", participant=7)
    assert_type(waiting.cursor, bytes | None)
    for change in waiting:
        assert_type(change, plasmid.Change)
    host.wait_seen(7, peers=2, timeout=1.5)
    host.wait_seen(peers=["a"])  # type: ignore[arg-type]
    for change in changes:
        assert_type(change, plasmid.Change)
        assert_type(change.participant, str)
        assert_type(change.key, str | None)
        assert_type(change.value, str | None)
        assert_type(change.version + change.generation, int)
        assert_type(change.shared, bool)
        if change.kind == "set":
            assert_type((change.key, change.value), tuple[str, str])
        match change.kind:
            case "set":
                assert_type((change.key, change.value), tuple[str, str])
            case "delete":
                assert_type((change.key, change.value), tuple[str, None])
            case "join" | "leave" | "evict" | "replace" | "conflict" | "reset":
                assert_type((change.key, change.value), tuple[None, None])
            case "suspect" | "fail" | "stop" | "recover":
                assert_type((change.key, change.value), tuple[None, None])
            case never:
                assert_never(never)
        change.kind = "set"  # type: ignore[misc]


def streams(host: plasmid.Host) -> None:
    stream = host.create_stream(one_round=False, mode="push-pull", push=True)
    responder = host.exchange(one_round=True)
    host.exchange(read_only="no")  # type: ignore[arg-type]
    assert_type(stream, plasmid.Stream)
    assert_type(responder, plasmid.Exchange)
    for end in (stream, responder):
        end.gossip()
        end.receive(bytearray())
        assert_type(end.transmit(100), bytes)
        assert_type(end.finished, bool)
        assert_type(end.rounds, int)


def gossipers(text: plasmid.Host, binary: plasmid.Host[bytes]) -> None:
    assert_type(plasmid.Gossiper(text, address="a").transmit(), list[tuple[str, bytes]])
    assert_type(plasmid.Gossiper(binary, address="a").transmit(), list[tuple[bytes, bytes]])
    assert_type(plasmid.Gossiper(binary, address="a").members()[0].address, bytes | None)


def errors() -> None:
    try:
        plasmid.Host("")
    except plasmid.LimitError as error:
        assert_type(error.limit, str)
        assert_type(error.value + error.max + error.code, int)
    except plasmid.BudgetError as error:
        assert_type(error.needed, int)
    except plasmid.Error as error:
        assert_type(error.code, int)
    assert_type(plasmid.errors.Error(), plasmid.Error)


async def rounds(
    host: plasmid.Host, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    traffic = Traffic()
    await pull(host, reader, writer, mode="push-pull", traffic=traffic)
    await pull(host, reader, writer, mode="push")  # type: ignore[arg-type]
    await serve(host, reader, writer, round_timeout=1.5)
    await serve(host, reader, writer, push=True)
    await sync(host, reader, writer, mode="pull", interval=0.5, round_timeout=5, traffic=traffic)
    assert_type(traffic.bytes_in + traffic.bytes_out, int)
