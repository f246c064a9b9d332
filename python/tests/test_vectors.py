"""The messages in `tests/vectors`. All languages read, write and refuse the same bytes."""

import json
import runpy
from typing import Any

import pytest
from common import ROOT, observable_state
from cryptography.exceptions import InvalidTag

import plasmid

Vector = dict[str, Any]

ERRORS = {
    "malformed": plasmid.DecodeError,
    "foreign": plasmid.ForeignError,
    "limit": plasmid.LimitError,
}


# An independent decoder, which shares no code with the library.
DECODER = runpy.run_path(str(ROOT / "tests" / "vectors" / "decode.py"))


def vectors(name: str) -> list[Vector]:
    found: list[Vector] = json.loads((ROOT / "tests" / "vectors" / f"{name}.json").read_text())
    assert found
    return found


def name(vector: Vector) -> str:
    return str(vector["name"])


def update(vector: Vector) -> tuple[int, bytes, bytes | None]:
    key, value = bytes.fromhex(vector["key"]), vector["value"]
    return vector["version"], key, None if value is None else bytes.fromhex(value)


def host(id: str, nonce: int, cluster: str = "", digests: Any = "smallest") -> plasmid.Host[bytes]:
    return plasmid.Host(
        id,
        text=False,
        seed=1,
        nonce=nonce,
        generation=1,
        cluster=cluster,
        digests=digests,
        pad_datagrams=False,
    )


def pair(
    digests: tuple[str, str] = ("smallest", "smallest"),
) -> tuple[plasmid.Host[bytes], plasmid.Host[bytes]]:
    """Create the two hosts of the stream vectors."""
    a, b = host("a", 1, digests=digests[0]), host("b", 2, digests=digests[1])
    a["color"], b["shape"] = "red", "round"
    return a, b


@pytest.mark.parametrize("vector", vectors("messages"), ids=name)
def test_hosts_apply_these_messages(vector: Vector) -> None:
    reader = host("reader", 77, vector["cluster_name"])
    reader["k"] = "v"
    reader.receive(bytes.fromhex(vector["hex"]), 4096)
    assert reader.updates() == [(1, b"k", b"v")]
    after = vector["after"]
    assert reader.skipped == after["skipped"]
    others = {bytes.fromhex(copy["id"]): copy for copy in after["participants"]}
    assert reader.participants(None) == sorted([b"reader", *others])
    for id, copy in others.items():
        held = reader.status(id), reader.generation_of(id), reader.gc_version(id)
        assert held == (copy["status"], copy["generation"], copy["gc_version"])
        assert reader.max_version(id) == copy["max_version"]
        assert reader.updates(id) == [update(one) for one in copy["updates"]]


def test_hosts_produce_these_messages() -> None:
    golden = {vector["name"]: bytes.fromhex(vector["hex"]) for vector in vectors("messages")}
    a, b = host("a", 1), host("b", 2)
    assert a.initiate() == golden["syn_of_a_new_host"]
    a["color"] = "red"
    a["size"] = ""
    a["color"] = "blue"
    b["shape"] = "round"
    assert a.initiate() == golden["syn"]
    assert b.receive(golden["syn"]) == golden["syn_ack"]
    assert a.receive(golden["syn_ack"]) == golden["ack"]
    assert b.receive(golden["ack"]) == b""


# Skip the empty vector: the Python binding ignores an empty message instead of refusing it.
@pytest.mark.parametrize("vector", [one for one in vectors("refused") if one["hex"]], ids=name)
def test_messages_that_break_a_rule_change_nothing(vector: Vector) -> None:
    reader, _ = pair()
    before = observable_state(reader)
    with pytest.raises(ERRORS[vector["error"]]):
        reader.receive(bytes.fromhex(vector["hex"]))
    assert observable_state(reader) == before


@pytest.mark.parametrize("vector", vectors("streams"), ids=name)
@pytest.mark.parametrize("chunk", [1, 3, 10_000])
def test_streams_transmit_these_bytes(vector: Vector, chunk: int) -> None:
    def feed(end: plasmid.Stream | plasmid.Exchange, data: bytes) -> None:
        for at in range(0, len(data), chunk):
            end.receive(data[at : at + chunk])

    a, b = pair((vector.get("initiator", "smallest"), vector.get("responder", "smallest")))
    if "turns" in vector:
        stream, responder = (
            a.create_stream(one_round=False, mode=vector["mode"]),
            b.exchange(one_round=False),
        )
        for turn in vector["turns"]:
            data = bytes.fromhex(turn["hex"])
            if turn["from"] == "initiator":
                sent = stream.transmit()
                if not sent:
                    if stream.rounds == 2:
                        a["color"] = b"blue"
                    stream.gossip()
                    sent = stream.transmit()
                assert sent == data
                feed(responder, data)
            else:
                assert responder.transmit() == data
                feed(stream, data)
        assert stream.rounds == responder.rounds == 3
        return
    stream, responder = (
        a.create_stream(one_round=False, mode="push-pull"),
        b.exchange(one_round=False),
    )
    stream.gossip()
    stream.transmit()
    end: plasmid.Stream | plasmid.Exchange = stream if vector["to"] == "initiator" else responder
    with pytest.raises(ERRORS[vector["error"]]):
        feed(end, bytes.fromhex(vector["hex"]))


@pytest.mark.parametrize("vector", vectors("sealed"), ids=name)
def test_an_independent_library_opens_sealed_messages(vector: Vector) -> None:
    secret, data = bytes.fromhex(vector["secret"]), bytes.fromhex(vector["hex"])
    reader = plasmid.Host("reader", secrets=[secret])
    if "error" in vector:
        with pytest.raises((DECODER["Malformed"], InvalidTag)):
            DECODER["unseal"](secret, data)
        with pytest.raises(plasmid.Error):
            reader.receive(data)
    else:
        message = DECODER["unseal"](secret, data)
        assert message.hex() == vector["message"]
        assert DECODER["decode"](message)["kind"]
        reader.receive(data)
