#!/usr/bin/env python3
"""A decoder of envelopes, shares and packs, by the rules of core/PROTOCOL.md.

It shares no code with the library. It computes what a new host reads after one message.

    python3 decode_values.py     check envelopes.json and shares.json, and print their lengths
"""

import json
import os.path
import pathlib
import re
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import unquote_to_bytes

from decode import Malformed, Reader, decode

Json = dict[str, Any]

MARKER = b"\0plasmidlast"
HEADER = b"\0plasmidfrom"
RESERVED = re.compile(rb"\0plasmid[0-9a-v]{4}")
KEY = re.compile(rb"(.*)#([0-9a-f]{16})", re.DOTALL)
NUMBERS = re.compile(rb"(N) (N) (N) (-?N) (N) (N)(?: N)*".replace(b"N", rb"\d{1,19}"))


class Envelope(NamedTuple):
    generation: int
    number: int
    microseconds: int
    # The member, the topic and the value. The marker has none.
    content: tuple[bytes, bytes, bytes] | None


class Share(NamedTuple):
    name: bytes  # with the prefix
    writer: bytes
    prefix: bytes
    start: int
    number: int
    amount: int
    keep: int
    end: int


def own_keys(delta: Json) -> Iterator[tuple[bytes, bytes]]:
    """Yield the keys that a participant delta sets, with their values."""
    for entry in delta["entries"]:
        for op in entry.get("ops", [entry]):
            if op.get("value") is not None:
                yield bytes.fromhex(op["key"]), bytes.fromhex(op["value"])


def envelopes(delta: Json) -> Iterator[Envelope]:
    for key, value in own_keys(delta):
        assert RESERVED.fullmatch(key), key
        reader = Reader(value)
        try:
            stamp = reader.varint(), reader.varint(), reader.varint()
            content = None if key == MARKER else (reader.bytes(), reader.bytes(), reader.rest)
        except Malformed:
            continue
        yield Envelope(*stamp, content)


def read_messages(delta: Json, own_id: bytes) -> Iterator[Json]:
    """Yield what a reader of all topics gets from a sender that is new to its host."""
    last, sender = (0, 0), delta["id"]
    has_header = any(key == HEADER for key, _ in own_keys(delta))
    for generation, number, _, content in envelopes(delta):
        if (generation, number) <= last:
            continue
        known = last[1] if has_header or generation == last[0] else 0
        last = generation, number
        if known < (number - 1 if content else number):
            yield {"kind": "gap", "sender": sender, "topic": "", "value": ""}
        if content and content[0] in (b"", own_id):
            _, topic, value = content
            yield {"kind": "message", "sender": sender, "topic": topic.hex(), "value": value.hex()}


def check_envelopes(vector: Json) -> None:
    [delta] = decode(bytes.fromhex(vector["hex"]))["delta"]
    assert list(read_messages(delta, b"receiver")) == vector["read"], vector["name"]
    for envelope in envelopes(delta):
        assert 0 <= envelope.microseconds / 1000 - vector["now"] <= 30_000, vector["name"]
    if delta["entries"][-1]["kind"] == "Leave":
        assert delta["entries"][-2]["key"] == MARKER.hex(), vector["name"]


def decode_share(key: bytes, text: bytes) -> Share | None:
    parts, numbers = KEY.fullmatch(key), NUMBERS.fullmatch(text)
    if not parts or not numbers:
        return None
    name, writer = parts.groups()
    prefix_length, start, number, amount, keep, early = map(int, numbers.groups())
    if prefix_length > len(name) or early > keep or not -(2**63) <= amount < 2**63:
        return None
    return Share(name, writer, name[:prefix_length], start, number, amount, keep, keep - early)


def shares(delta: Json) -> list[Share]:
    """Return the shares in the updates of a map, or in a pack."""
    found = []
    if not delta["is_shared"]:
        for key, value in own_keys(delta):
            if share := re.fullmatch(rb'"share (.*)"', value):
                found.append(decode_share(key, share[1]))
    elif pack := re.fullmatch(rb'"shares (.*)"', bytes.fromhex(delta["entries"][0]["value"])):
        for item in pack[1].split(b","):
            key, _, numbers = item.partition(b" ")
            found.append(decode_share(unquote_to_bytes(key), numbers))
    return [share for share in found if share]


def join(a: Share, b: Share) -> Share:
    newer = max(a, b, key=lambda share: share.number)
    end = min(a.end, b.end) if a.start == b.start else newer.end
    return newer._replace(end=end, keep=max(a.keep, b.keep))


def counts(share: Share, now: int) -> bool:
    return now < share.end and share.start - now <= share.keep - share.start + 1000


def read_totals(deltas: list[Json], now: int) -> Iterator[Json]:
    joined: dict[tuple[bytes, bytes], Share] = {}
    for share in (share for delta in deltas for share in shares(delta)):
        key = share.name, share.writer
        joined[key] = join(joined.get(key, share), share)
    live = [share for share in joined.values() if counts(share, now)]
    for name in sorted({share.name for share in live}):
        parts = [share for share in live if share.name == name]
        value, end = sum(share.amount for share in parts), min(share.end for share in parts)
        yield {"name": name.hex(), "value": value, "end": end}


def check_pack(delta: Json) -> None:
    """Check a pack that a host has written."""
    [entry], key = delta["entries"], KEY.fullmatch(bytes.fromhex(delta["id"]))
    assert key, delta
    prefixes = [share.prefix for share in shares(delta)]
    assert key[1] == os.path.commonprefix(prefixes), delta  # noqa: RUF071 (they are no paths)
    assert entry["end"] == max(share.keep for share in shares(delta)), delta
    assert re.fullmatch(rb'"[ !#-\[\]-~]*"', bytes.fromhex(entry["value"])), delta


def check_shares(vector: Json) -> None:
    deltas = decode(bytes.fromhex(vector["hex"]))["delta"]
    assert list(read_totals(deltas, vector["now"])) == vector["totals"], vector["name"]
    for delta in deltas:
        if delta["is_shared"] and vector["origin"] == "host":
            check_pack(delta)


def main() -> None:
    lengths = []
    for name, check in (("envelopes", check_envelopes), ("shares", check_shares)):
        vectors = json.loads(pathlib.Path(__file__).with_name(f"{name}.json").read_bytes())
        for vector in vectors:
            check(vector)
        lengths.append(len(vectors))
    print(json.dumps(lengths))


if __name__ == "__main__":
    main()
