#!/usr/bin/env python3
"""A decoder of envelopes, shares and packs, by the rules of core/PROTOCOL.md.

It shares no code with the library. It computes what a new host reads after one message.

    python3 decode_values.py     check envelopes.json and shares.json, and print their lengths
"""

import json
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
SHARE = re.compile(rb"s \d+( N){4} -?N N N -?N( N){2,}".replace(b"N", rb"\d{1,19}"))
CLEAR = re.compile(rb"[cp]( \d{1,19}){2,}")
GRACE = 2000


class Envelope(NamedTuple):
    generation: int
    number: int
    microseconds: int
    # The member, the topic and the value. The marker has none.
    content: tuple[bytes, bytes, bytes] | None


class Window(NamedTuple):
    end: int
    stamp: int
    start: int


class Share(NamedTuple):
    name: bytes  # with the prefix
    slot: int
    window: Window
    ordinal: int
    own: tuple[int, int]  # the count and the amount
    base: tuple[int, int, int]  # until, the count and the amount
    keep: int


class Clear(NamedTuple):
    name: bytes
    is_prefix: bool
    before: int
    keep: int

    def ends(self, share: Share) -> bool:
        is_meant = share.name.startswith(self.name) if self.is_prefix else share.name == self.name
        return is_meant and share.window.stamp < self.before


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


def decode_first_format(key: bytes, text: bytes) -> Share | Clear | None:
    parts, numbers = KEY.fullmatch(key), NUMBERS.fullmatch(text)
    if not parts or not numbers:
        return None
    name, writer = parts.groups()
    prefix_length, start, number, amount, keep, early = map(int, numbers.groups())
    if prefix_length > len(name) or early > keep or not -(2**63) <= amount < 2**63:
        return None
    if early == keep:
        return Clear(name, False, start + 1, keep)
    window = Window(keep - early, start, start)
    return Share(name, int(writer, 16), window, 0, (number, amount), (0, 0, 0), keep)


def decode_record(name: bytes, text: bytes) -> Share | Clear | None:
    if CLEAR.fullmatch(text):
        kind, before, keep = text.split()[:3]
        return Clear(name, kind == b"p", int(before), int(keep))
    if not SHARE.fullmatch(text):
        return None
    slot, start, end, ordinal, count, amount, until, *rest = map(int, text.split()[1:])
    window, base = Window(end, start + rest[2], start), (until, rest[0], rest[1])
    share = Share(name, slot, window, ordinal, (count, amount), base, end + rest[3])
    return share if until <= ordinal else None


def records(delta: Json) -> list[Share | Clear]:
    """Return the records in a pack, or in the updates of a map."""
    found = []
    if not delta["is_shared"]:
        for key, value in own_keys(delta):
            if share := re.fullmatch(rb'"share (.*)"', value):
                found.append(decode_first_format(key, share[1]))
    elif pack := re.fullmatch(rb'"(\w+) (.*)"', bytes.fromhex(delta["entries"][0]["value"])):
        prefix = bytes.fromhex(delta["id"])[:-17]
        for item in pack[2].split(b","):
            name, _, text = item.partition(b" ")
            if pack[1] == b"totals":
                found.append(decode_record(prefix + unquote_to_bytes(name), text))
            elif pack[1] == b"shares":
                found.append(decode_first_format(unquote_to_bytes(name), text))
    return [record for record in found if record]


def join(a: Share, b: Share) -> Share:
    newer = max(a, b, key=lambda share: share.own)
    window = min(a.window, b.window) if a.window.start == b.window.start else newer.window
    return newer._replace(window=window, base=max(a.base, b.base), keep=max(a.keep, b.keep))


def amount_of(line: list[Share]) -> int:
    """Return the amount of one slot in one window."""
    sums = []
    for until, count, amount in (share.base for share in line):
        later = [share.own for share in line if share.ordinal >= until]
        sums.append((count + sum(it[0] for it in later), amount + sum(it[1] for it in later)))
    return max(sums)[1]


def counting_windows(shares: list[Share], now: int) -> Iterator[Window]:
    ended = 0
    for window in sorted({share.window for share in shares if now < share.keep + GRACE}):
        if window.stamp < ended and all(it.ordinal for it in shares if it.window == window):
            continue
        if window.end <= now:
            ended = window.end
        elif window.start - now <= window.end - window.start + 1000:
            yield window


def read_totals(deltas: list[Json], now: int) -> Iterator[Json]:
    found = [record for delta in deltas for record in records(delta)]
    clears = [record for record in found if isinstance(record, Clear)]
    joined: dict[object, Share] = {}
    for share in found:
        if isinstance(share, Share) and not any(clear.ends(share) for clear in clears):
            key = share.name, share.slot, share.ordinal, share.ordinal and share.window
            joined[key] = join(joined.get(key, share), share)
    for name in sorted({share.name for share in joined.values()}):
        shares = [share for share in joined.values() if share.name == name]
        if windows := list(counting_windows(shares, now)):
            keys = {(it.slot, it.window) for it in shares if it.window in windows}
            lines = ([it for it in shares if (it.slot, it.window) == key] for key in keys)
            yield {"name": name.hex(), "value": sum(map(amount_of, lines)), "end": windows[0].end}


def check_pack(delta: Json) -> None:
    """Check a pack that a host has written."""
    [entry] = delta["entries"]
    assert KEY.fullmatch(bytes.fromhex(delta["id"])), delta
    assert entry["end"] == max(record.keep for record in records(delta)) + GRACE, delta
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
