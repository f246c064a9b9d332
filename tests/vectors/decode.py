#!/usr/bin/env python3
"""A decoder of the plasmid wire protocol, version 1, written from core/PROTOCOL.md alone.

It shares no code with the library, and needs only Python. It can serve as the start of another
implementation.

    python3 decode.py            check all golden vectors, and print how many there are
    python3 decode.py HEX...     print a list of these messages, with all their sections
"""

import contextlib
import json
import pathlib
import sys

MASK = (1 << 64) - 1
KINDS = {1: "Syn", 2: "SynAck", 3: "Ack"}
PULL, DELTA, MORE, WANT, DIGEST, SKETCH = 1, 3, 4, 5, 7, 9
CATCH_UP, FRAGMENTS, HEARD, ACKED, REFUSED = 11, 13, 16, 18, 20
PADDING, FEATURES, PUSH, TIME, QUESTION, RECEIPT = 22, 24, 26, 28, 30, 32
LEDGER, OBJECTIONS, DOUBTS, NOTICE, INVITATION, SCOPE, RATES = 34, 36, 38, 40, 42, 44, 46
LASTING, UNHEARD, SWEPT, CALL, AGES, PART, STAGE, FAILED = 48, 50, 52, 54, 56, 58, 60, 62
CHANNELS = 64
SKIPPED = 66
BEHIND = 68
FLOW, DECLINED = 72, 74
DEADLINES = 70
EVICTED = 1 << 60
STEP = 16
P, C = (1 << 61) - 1, (1 << 32) - 5
LONGEST_ROW = 768
ROW_LENGTHS = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, LONGEST_ROW]
MAX_FRAME = 256 << 10
FILES = [
    "messages",
    "refused",
    "hashes",
    "shared",
    "streams",
    "sketches",
    "differences",
    "extensions",
    "pushes",
    "rates",
    "sections",
    "packets",
]


class Malformed(Exception):
    """The bytes break a rule of the format."""


def require(condition, rule):
    if not condition:
        raise Malformed(rule)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def rotate(x, bits):
    return (x << bits | x >> (64 - bits)) & MASK


def siphash24(k0, k1, data):
    v = [
        k0 ^ 0x736F6D6570736575,
        k1 ^ 0x646F72616E646F6D,
        k0 ^ 0x6C7967656E657261,
        k1 ^ 0x7465646279746573,
    ]

    def rounds(count):
        for _ in range(count):
            v[0] = (v[0] + v[1]) & MASK
            v[1] = rotate(v[1], 13) ^ v[0]
            v[0] = rotate(v[0], 32)
            v[2] = (v[2] + v[3]) & MASK
            v[3] = rotate(v[3], 16) ^ v[2]
            v[0] = (v[0] + v[3]) & MASK
            v[3] = rotate(v[3], 21) ^ v[0]
            v[2] = (v[2] + v[1]) & MASK
            v[1] = rotate(v[1], 17) ^ v[2]
            v[2] = rotate(v[2], 32)

    # Words of eight bytes. The last one ends with the length.
    padded = data + bytes(7 - len(data) % 8) + bytes([len(data) & 0xFF])
    for at in range(0, len(padded), 8):
        word = int.from_bytes(padded[at : at + 8], "little")
        v[3] ^= word
        rounds(2)
        v[0] ^= word
    v[2] ^= 0xFF
    rounds(4)
    return v[0] ^ v[1] ^ v[2] ^ v[3]


def cluster_hash(name):
    return siphash24(0, 0, name)


def short_id(cluster, participant):
    return siphash24(cluster, 0, participant) // STEP * STEP


def shared_short_id(cluster, key):
    return siphash24(cluster, MASK, key) // STEP * STEP


def version_and_tie(key, time, shared_value):
    """Return the version of a shared write, and its tie, which orders equal versions."""
    digest = siphash24(siphash24(0, MASK, key), MASK, shared_value)
    return time << 18 | digest & 0x3FFFF, digest >> 18 & 0x3FFF


class Reader:
    """Consumes bytes from the front. Raises Malformed at the end of the input."""

    def __init__(self, data):
        self.rest = data

    def take(self, count):
        require(count <= len(self.rest), "the message is truncated")
        taken, self.rest = self.rest[:count], self.rest[count:]
        return taken

    def byte(self):
        return self.take(1)[0]

    def u64(self):
        return int.from_bytes(self.take(8), "big")

    def varint(self):
        value = 0
        for at in range(9):
            byte = self.byte()
            value |= (byte & 0x7F) << 7 * at
            if byte < 0x80:
                require(byte or not at, "a number is not in its shortest form")
                return value
        raise Malformed("a number is 2^63 or more")

    def version(self):
        version = self.varint()
        require(version < EVICTED, "a version is 2^60 or more")
        return version

    def version_or_evicted(self):
        version = self.varint()
        require(version <= EVICTED, "a version is above 2^60")
        return version

    def catch_up(self):
        names = ("compacted_to", "checked_to", "check_until")
        catch_up = {name: self.version() for name in names}
        compacted_to, checked_to, check_until = catch_up.values()
        require(checked_to <= check_until < compacted_to, "a catch-up has inconsistent versions")
        return catch_up

    def end(self):
        require(not self.rest, "there are bytes after the end")

    def bytes(self):
        return self.take(self.varint())

    def id(self):
        participant = self.bytes()
        require(1 <= len(participant) <= 128, "an id is not 1 to 128 bytes long")
        return participant


def hex64(value):
    return f"{value:016x}"


def decode(data):
    """Decode a message into the format of messages.json."""
    require(len(data) > 4, "the message is truncated")
    body, crc = data[:-4], data[-4:]
    require(body[0] == 1, "the wire version is not 1")
    require(crc32c(body) == int.from_bytes(crc, "little"), "the checksum does not match")
    reader = Reader(body[1:])
    kind = KINDS.get(reader.byte())
    require(kind, "the kind is unknown")
    cluster = reader.u64()
    sender = {"id": reader.id().hex(), "generation": reader.varint(), "nonce": hex64(reader.u64())}
    sections, skipped = decode_sections(reader)
    message = {
        "kind": kind,
        "cluster": hex64(cluster),
        "sender": sender,
        "pull": PULL in sections,
        "delta": sections.get(DELTA),
        "more": sections.get(MORE),
        "want": sections.get(WANT),
        "digest": sections.get(DIGEST),
        "sketch": sections.get(SKETCH),
        "catch_up": sections.get(CATCH_UP),
        "fragments": sections.get(FRAGMENTS),
        "heard": sections.get(HEARD),
        "acked": sections.get(ACKED),
        "refused": sections.get(REFUSED),
        "skipped": skipped,
    }
    check_kind(kind, sections.keys())
    return message


def decode_sections(reader):
    """Return the known sections by tag, and a list of the skipped ones."""
    sections, skipped = {}, []
    last = -1
    # Catch-up and fragment lines must be within the range of the digest, if there is one.
    whole_ring = digest_span = (0, MASK)
    while reader.rest:
        tag, content = reader.varint(), reader.bytes()
        require(tag > last, "the tags do not ascend")
        last = tag
        require(len(sections) + len(skipped) < 32, "there are more than 32 sections")
        body = Reader(content)
        if tag == PULL:
            sections[tag] = True
        elif tag == DELTA:
            sections[tag] = decode_delta(body)
        elif tag == MORE:
            left = body.varint()
            sections[tag] = {"left": left, "from": hex64(body.u64()) if body.rest else None}
        elif tag == WANT:
            sections[tag] = decode_want(body)
        elif tag == DIGEST:
            sections[tag], digest_span = decode_digest(body)
        elif tag == SKETCH:
            sections[tag] = decode_sketch(body)
        elif tag == CATCH_UP:
            sections[tag] = decode_lines(body, digest_span, Reader.catch_up)
        elif tag == FRAGMENTS:
            sections[tag] = decode_lines(body, digest_span, fragment_line)
        elif tag == HEARD:
            sections[tag] = decode_lines(body, whole_ring, heard)
        elif tag == ACKED:
            sections[tag] = acked(body)
        elif tag == REFUSED:
            sections[tag] = {"writer": body.id().hex(), "ahead": body.varint()}
        else:
            require(tag % 2 == 0, "an odd tag is unknown")
            skipped.append({"tag": tag, "body": content.hex()})
            continue
        body.end()
    return sections, skipped


def check_kind(kind, tags):
    """Check that this combination of sections is valid for this kind of message."""
    allowed = {
        "Syn": {PULL, DELTA, DIGEST, SKETCH, CATCH_UP, FRAGMENTS},
        "SynAck": {DELTA, MORE, WANT, DIGEST, SKETCH, CATCH_UP, FRAGMENTS},
        "Ack": {DELTA, MORE, WANT, DIGEST, CATCH_UP, FRAGMENTS},
    }
    everywhere = {HEARD, ACKED, REFUSED}
    require(tags - everywhere <= allowed[kind], "a section does not fit the kind of message")
    requests = len(tags & {WANT, DIGEST, SKETCH})
    require(requests <= 1, "there is more than one of want, digest and sketch")
    require(requests or kind != "Syn", "a Syn has no digest or sketch")
    require(not {PULL, DELTA} <= tags, "a pull sends updates")
    require(requests or not tags & {CATCH_UP, FRAGMENTS}, "catch-up or fragments stand alone")


def decode_lines(reader, span, read):
    """Decode lines sorted by short id within `span`. `read` decodes the fields after each id."""
    (first, last), lines, previous = span, [], -1
    while reader.rest or not lines:
        short = reader.u64()
        distance = (short - first) & MASK
        require(distance > previous, "the lines do not ascend")
        require(distance <= (last - first) & MASK, "a line is out of range")
        previous = distance
        lines.append({"short_id": hex64(short), **read(reader)})
    return lines


def heard(reader):
    generation = int.from_bytes(reader.take(2), "big")
    return {"generation": generation, "age": reader.varint(), "version": reader.version()}


def acked(reader):
    generation, version = reader.varint(), reader.version()
    checksum = int.from_bytes(reader.take(4), "big")
    horizon = reader.version() if reader.rest else None
    require(horizon is None or horizon > version, "an explicit horizon is redundant")
    return {
        "generation": generation,
        "version": version,
        "checksum": checksum,
        "horizon": horizon or version,
    }


def fragment_line(reader):
    version, length = reader.version(), reader.varint()
    require(version and length, "a fragment line has version 0 or length 0")
    return {"version": version, "length": length}


def decode_digest(reader):
    """Return the digest, and the first and the last short id that it covers."""
    kind, span = reader.byte(), (0, MASK)
    require(kind in (0, 1), "a digest does not start with 0 or 1")
    if kind:
        span = reader.u64(), reader.u64()
        require((span[1] - span[0]) & MASK != MASK, "the whole ring is written as a range")
    lines, generation = [], 0
    for distance in gaps(reader, (span[1] - span[0]) & MASK):
        generation ^= reader.varint()
        short = hex64((span[0] + distance) & MASK)
        line = {
            "short_id": short,
            "generation": generation,
            "max_version": reader.version_or_evicted(),
        }
        lines.append(line)
    covered = [hex64(span[0]), hex64(span[1])] if kind else None
    return {"range": covered, "lines": lines}, span


def gaps(reader, last):
    """Yield each line's offset in the range. A line starts with the gap to the previous one."""
    at, is_first = 0, True
    while reader.rest:
        gap = reader.varint()
        require(gap or is_first, "a participant is listed twice")
        at, is_first = at + gap * STEP, False
        require(at <= last, "a line is out of range")
        yield at


def decode_want(reader):
    lines = []
    for short in gaps(reader, MASK):
        lines.append({"short_id": hex64(short), "from": reader.version()})
    require(lines, "a want is empty")
    return lines


def decode_cell(reader):
    cell = reader.u64(), reader.u64(), int.from_bytes(reader.take(4), "big")
    require(cell[1] < P and cell[2] < C, "a sum is not reduced")
    return cell


def decode_sketch(reader):
    cells = []
    while reader.rest:
        cells.append(decode_cell(reader))
    size = len(cells)
    is_size = size == 1 or (size % 4 == 0 and size // 4 in ROW_LENGTHS)
    require(is_size, "a sketch has an invalid number of cells")
    return {"size": size, "cells": sparse_cells(cells)}


def sparse_cells(cells):
    """Return the non-empty cells in hex, keyed by their index."""
    return {
        str(at): f"{total:016x}{places:016x}{checks:08x}"
        for at, (total, places, checks) in enumerate(cells)
        if (total, places, checks) != (0, 0, 0)
    }


def dense_cells(size, cells):
    """Return the full list of cells. This is the inverse of `sparse_cells`."""
    words = (cells.get(str(at), "0" * 40) for at in range(size))
    return [(int(word[:16], 16), int(word[16:32], 16), int(word[32:], 16)) for word in words]


def mixed(value):
    value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9 & MASK
    value = (value ^ value >> 27) * 0x94D049BB133111EB & MASK
    return value ^ value >> 31


def plus(a, b, factor=1):
    """Return the cell `a + factor * b`."""
    moduli = (1 << 64, P, C)
    return tuple((x + factor * y) % modulus for x, y, modulus in zip(a, b, moduli, strict=True))


class Salt:
    """A cluster's hash functions, which map generations and versions to cells of a sketch."""

    def __init__(self, cluster):
        factor, offset, self.mix = (
            siphash24(cluster, 1, name) for name in (b"factor", b"offset", b"mix")
        )
        self.factor, self.offset = factor % (P - 1) + 1, offset % P

    def place(self, short, is_generation):
        return (self.factor * (short // 8 + is_generation) + self.offset) % P

    def owner(self, place):
        """Invert `place`: return the short id, and whether the place holds its generation."""
        number = (place - self.offset) * pow(self.factor, -1, P) % P
        return number // 2 * STEP, number % 2 == 1

    def check(self, place):
        return mixed(mixed(place ^ self.mix) ^ self.mix) % (C - 1) + 1

    def cells(self, place, size):
        """Return the indices of the cells to which the number at this place is added."""
        if size == 1:
            return [0]
        row, spread = size // 4, mixed(place ^ self.mix).to_bytes(8, "big")
        words = (int.from_bytes(spread[at : at + 2], "big") for at in range(0, 8, 2))
        return [nth * row + word % row for nth, word in enumerate(words)]

    def add(self, cells, place, value):
        one = (1, place, self.check(place))
        for at in self.cells(place, len(cells)):
            cells[at] = plus(cells[at], one, value)

    def sketch(self, size, copies):
        cells = [(0, 0, 0)] * size
        for copy in copies:
            short = int(copy["short_id"], 16)
            if copy["max_version"]:
                self.add(cells, self.place(short, True), copy["generation"])
                self.add(cells, self.place(short, False), copy["max_version"])
        return cells

    def decode_pure_cell(self, cells, at):
        """Return (value, place) if cell `at` contains exactly one number, and otherwise None."""
        total, places, checks = cells[at]
        value = total - (total >> 63 << 64)
        if value % P == 0:
            return None
        place = places * pow(value, -1, P) % P
        is_valid = value * self.check(place) % C == checks
        return (value, place) if is_valid and at in self.cells(place, len(cells)) else None

    def peel(self, cells):
        """Decode the difference of two sketches. Return the result, and whether it is complete."""
        cells, found = list(cells), {}
        for _ in cells:
            pure = filter(None, (self.decode_pure_cell(cells, at) for at in range(len(cells))))
            value, place = next(pure, (0, 0))
            if not value:
                break
            self.add(cells, place, -value)
            short, is_generation = self.owner(place)
            found.setdefault(short, [0, 0])[not is_generation] += value
        names = ("generation", "version")
        differences = [
            {"short_id": hex64(short), **dict(zip(names, found[short], strict=True))}
            for short in sorted(found)
        ]
        return differences, not any(map(any, cells))


def fold(cells, size):
    """Shrink a sketch to `size` cells by adding cells together."""
    folded, long, row = [(0, 0, 0)] * size, len(cells) // 4, size // 4
    for at, cell in enumerate(cells if row else cells[:long]):
        into = at // long * row + at % long % row if row else 0
        folded[into] = plus(folded[into], cell)
    return folded


def decode_delta(reader):
    participants = []
    while reader.rest or not participants:
        participants.append(decode_participant_delta(reader))
    return participants


def decode_participant_delta(reader):
    participant, generation, after = reader.id().hex(), reader.varint(), reader.version()
    entries, to, parts = Reader(reader.bytes()), reader.version_or_evicted(), reader.byte()
    require(parts < 32, "a part is unknown")
    is_shared = parts & 16 != 0
    gc_version = reader.version() if parts & 1 else 0
    require(gc_version or not parts & 1, "an explicit gc_version is 0")
    horizon = reader.version() if parts & 2 else to
    require(horizon != to or not parts & 2, "a horizon is written that is equal to `to`")
    keep = decode_keep_list(Reader(reader.bytes())) if parts & 4 else None
    fragment = decode_fragment(reader) if parts & 8 else None
    entries = decode_entries(entries, after, to)
    if is_shared:
        require(
            generation == after == gc_version == 0 and not keep, "a shared key has extra fields"
        )
        is_written = len(entries) == 1 and not fragment and entries[0]["version"] == to == horizon
        is_fragment = not entries and fragment and to == 0
        require(is_written or is_fragment, "a shared key without one entry or a fragment")
        entries = [decode_shared_entry(entry) for entry in entries]
    if after == 0 and to in (0, EVICTED) and not parts:
        require(not entries, "a participant without updates has entries")
    else:
        require(after < to or (after == to and (keep or fragment)), "a delta is empty")
        require(to < EVICTED, "an evicted participant has parts or a `from`")
    require(gc_version <= horizon, "the gc_version is above the horizon")
    require(to <= horizon or after == to, "`to` is above the horizon")
    require(not keep or keep["compacted_to"] <= gc_version, "a keep list above the gc_version")
    require(not fragment or to < fragment["version"] <= horizon, "a fragment is out of range")
    if entries and entries[-1].get("kind") == "Leave":
        require(not parts and entries[-1]["version"] == to, "a Leave has parts or is below `to`")
    return {
        "id": participant,
        "is_shared": is_shared,
        "generation": generation,
        "from": after,
        "entries": entries,
        "to": to,
        "gc_version": gc_version,
        "horizon": horizon,
        "keep": keep,
        "fragment": fragment,
    }


def decode_shared_entry(entry):
    """Decode a SharedValue, which is sent as a Set entry with the key "="."""
    require(entry["kind"] == "Set" and entry["key"] == b"=".hex(), "not the entry of a shared key")
    reader = Reader(bytes.fromhex(entry["value"]))
    has_value, end, writer = reader.byte(), reader.varint(), reader.id().hex()
    require(has_value == 1 or (has_value == 0 and not reader.rest), "neither a value nor a delete")
    value = reader.rest.hex() if has_value else None
    return {"version": entry["version"], "writer": writer, "end": end, "value": value}


def decode_keep_list(reader):
    keep = {**reader.catch_up(), "end": reader.version(), "versions": []}
    is_end = keep["checked_to"] <= keep["end"] <= keep["check_until"]
    require(is_end, "a keep list ends outside of the catch-up")
    version = keep["checked_to"]
    while reader.rest:
        gap = reader.version()
        version += gap
        require(gap and version <= keep["end"], "a keep list repeats a version or exceeds its end")
        keep["versions"].append(version)
    return keep


def decode_fragment(reader):
    version, total, offset = reader.version(), reader.varint(), reader.varint()
    data = reader.bytes()
    require(data and offset + len(data) <= total, "a fragment is empty or extends past its entry")
    return {"version": version, "total": total, "offset": offset, "bytes": data.hex()}


def decode_entries(reader, after, to):
    entries, kinds = [], []
    while reader.rest:
        version, kind, body = reader.version(), reader.byte(), Reader(reader.bytes())
        require(after < version <= to, "the versions do not ascend from `from` to `to`")
        require("Leave" not in kinds, "an entry follows a Leave")
        after = version
        name, fields = decode_entry(kind, version, body)
        body.end()
        require(name != "Compact" or name not in kinds, "two compactions")
        kinds.append(name)
        entries.append({"version": version, "kind": name, **fields})
    return entries


def decode_entry(kind, version, body):
    if kind == 1:
        return "Set", {"key": key(body.bytes()), "value": body.take(len(body.rest)).hex()}
    if kind == 2:
        return "Delete", {"key": key(body.take(len(body.rest)))}
    if kind == 3:
        return "Batch", {"ops": decode_batch(body)}
    if kind == 4:
        up_to = body.version()
        require(1 <= up_to < version, "a compaction up to 0 or its own version")
        return "Compact", {"up_to": up_to}
    if kind == 5:
        return "Leave", {}
    if kind == 6:
        return "Evict", {"id": body.id().hex(), "generation": body.varint()}
    require(kind == 7, "an entry has an unknown kind")
    require(len(body.rest) <= 4096, "a card has more than 4096 bytes")
    return "Card", {"text": body.take(len(body.rest)).hex()}


def decode_batch(body):
    ops = []
    while body.rest:
        kind, name = body.byte(), key(body.bytes())
        require(kind in (1, 2), "a change of an unknown kind")
        require(not ops or ops[-1]["key"] < name, "the keys do not ascend")
        ops.append({"key": name, "value": body.bytes().hex() if kind == 1 else None})
    require(len(ops) >= 2, "a batch has fewer than two changes")
    return ops


def key(data):
    require(data, "a key is empty")
    return data.hex()


def unseal(secret, data):
    """Decrypt a sealed message. This needs the package `cryptography`."""
    from cryptography.hazmat.primitives.ciphers.aead import AESGCMSIV

    cipher = AESGCMSIV(secret)
    head, nonce, rest = data[:5], data[5:17], data[17:]
    require(head == b"\2" + cipher.encrypt(bytes(12), b"", None)[:4], "the secret is unknown")
    return cipher.decrypt(nonce, rest, head)


def frames(data):
    """Split a stream into frames. The first frame is the sender's hello."""
    reader, found = Reader(data), []
    while reader.rest:
        length = reader.varint()
        require(length <= MAX_FRAME, "a frame is too long")
        found.append(reader.take(length))
    return found


def is_refused(data):
    """Whether a host of the cluster with the empty name refuses the message."""
    try:
        return decode(data)["cluster"] != hex64(cluster_hash(b""))
    except Malformed:
        return True


def is_answered(message):
    """Whether a message on a stream must be answered."""
    has_rest = message["more"] and message["more"]["from"]
    return any(message[name] for name in ("want", "digest", "sketch")) or bool(has_rest)


def is_refused_on_a_stream(vector):
    """Whether the receiver must refuse the bytes. Valid input is a hello, then one round."""
    try:
        hello, *found = frames(bytes.fromhex(vector["hex"]))
    except Malformed:
        return True
    if len(hello) != 1 or any(map(is_refused, found)):
        return True
    first, *others = map(decode, found)
    if first["kind"] != ("SynAck" if vector["to"] == "initiator" else "Syn"):
        return True
    # An Ack is valid only if the receiver has requested updates. After a pull, the responder never
    # does. After a SynAck, the initiator requests only the updates that were left out.
    asked = not first["pull"] if first["kind"] == "Syn" else first["more"] is not None
    for message in others:
        if message["kind"] != "Ack" or not asked:
            return True
        asked = message["more"] is not None
    return False


def varint(value):
    encoded = bytearray()
    while value >= 0x80:
        encoded.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*encoded, value])


def check_shared_key(vector):
    cluster = cluster_hash(bytes.fromhex(vector["cluster_name"]))
    assert vector["cluster"] == hex64(cluster), vector["name"]
    key, writer, value = (bytes.fromhex(vector[name] or "") for name in ("key", "writer", "value"))
    short = shared_short_id(cluster, key)
    assert vector["short_id"] == hex64(short), vector["name"]
    has_value = bytes([vector["value"] is not None])
    stored = has_value + varint(vector["end"]) + varint(len(writer)) + writer + value
    version, tie = version_and_tie(key, vector["time"], stored)
    assert (vector["version"], vector["tie"]) == (version, tie), vector["name"]
    salt, sketch = Salt(cluster), vector["sketch"]
    cells = [(0, 0, 0)] * sketch["size"]
    salt.add(cells, salt.place(short, False), version)
    assert sparse_cells(cells) == sketch["cells"], vector["name"]


def salt_of(vector):
    cluster = cluster_hash(vector["cluster_name"].encode())
    assert vector["cluster"] == hex64(cluster), vector["name"]
    return cluster, Salt(cluster)


def check_ids(cluster, copies):
    for copy in copies:
        short = short_id(cluster, bytes.fromhex(copy["id"]))
        assert copy["short_id"] == hex64(short), copy


def check_sketches(vector):
    cluster, salt = salt_of(vector)
    check_ids(cluster, vector["copies"])
    largest = salt.sketch(4 * LONGEST_ROW, vector["copies"])
    for sketch in vector["sketches"]:
        cells = salt.sketch(sketch["size"], vector["copies"])
        assert sparse_cells(cells) == sketch["cells"], vector["name"]
        assert fold(largest, sketch["size"]) == cells, vector["name"]


def check_difference(vector):
    cluster, salt = salt_of(vector)
    sides = []
    for side in (vector["mine"], vector["theirs"]):
        check_ids(cluster, side["copies"])
        sides.append(dense_cells(vector["size"], side["cells"]))
        assert salt.sketch(vector["size"], side["copies"]) == sides[-1], vector["name"]
    mine, theirs = sides
    found = salt.peel([plus(*both, -1) for both in zip(theirs, mine, strict=True)])
    assert found == (vector["differences"], vector["is_complete"]), vector["name"]


def check_conversation(vector):
    """Check the order of messages. A round ends with the first one that needs no answer."""
    previous, is_answer_due, has_started = None, False, set()
    for turn in vector["turns"]:
        found = frames(bytes.fromhex(turn["hex"]))
        if turn["from"] not in has_started:
            has_started.add(turn["from"])
            assert found.pop(0) == b"\0", vector["name"]
        (message,) = map(decode, found)
        expected = "Syn" if not is_answer_due else "SynAck" if previous == "Syn" else "Ack"
        assert message["kind"] == expected, vector["name"]
        previous, is_answer_due = expected, is_answered(message)
    assert not is_answer_due, vector["name"]


def optional_section(message, tag):
    """Return a reader of a section that only some hosts read, or None if it is absent."""
    bodies = [section["body"] for section in message["skipped"] if section["tag"] == tag]
    return Reader(bytes.fromhex(bodies[0])) if bodies else None


def announces_pushes(message):
    features = lenient_sections(message).get(FEATURES)
    return features is not None and features["accepts_pushes"]


def decode_push(message):
    """Decode the section `push`. Return None if the message has none."""
    reader = optional_section(message, PUSH)
    if reader is None:
        return None
    require(message["kind"] == "Ack", "a push is not an Ack")
    require(not is_answered(message), "a push asks for an answer")
    flags, direct = reader.byte(), []
    while reader.rest:
        direct.append(reader.u64())
    require(len(direct) <= 1024, "a push has more than 1,024 short ids")
    require(direct == sorted(set(direct)), "the short ids of a push do not ascend")
    require(flags & 2 or not direct, "a push has short ids, but does not ask for a relay")
    require(flags & 6 != 6, "a push asks for a relay, and withdraws that request")
    relay = [hex64(short) for short in direct] if flags & 2 else None
    return {"asks_for_round": flags & 1 == 1, "relay": relay}


def check_push_input(vector):
    """Check a hello, a message that completes the first round, and one that should be a push."""
    _hello, first, last = frames(bytes.fromhex(vector["hex"]))
    first, last = decode(first), decode(last)
    try:
        push = decode_push(last) if announces_pushes(first) else None
    except Malformed:
        push = None
    assert (push is None) == ("error" in vector), vector["name"]
    if push:
        starts_round = push["asks_for_round"] and vector["to"] == "initiator"
        assert vector["starts_round"] == starts_round, vector["name"]
        assert vector["relay"] == push["relay"], vector["name"]


def check_push_conversation(vector):
    """Check the agreement, and that the messages other than pushes form complete rounds."""
    name, has_started, rounds = vector["name"], set(), 0
    is_offered = is_agreed = is_pull = is_round_due = False
    expected = ("initiator", "Syn")
    for turn in vector["turns"]:
        sender, found = turn["from"], frames(bytes.fromhex(turn["hex"]))
        if sender not in has_started:
            has_started.add(sender)
            assert found.pop(0) == b"\0", name
        messages = [decode(frame) for frame in found]
        assert messages == turn["messages"], name
        for message in messages:
            if push := decode_push(message):
                assert is_agreed, name
                assert rounds > 0 or not message["delta"], name
                is_barred = (is_pull and message["delta"]) or push["asks_for_round"]
                assert sender == "responder" or not is_barred, name
                is_round_due |= push["asks_for_round"]
                continue
            assert (sender, message["kind"]) == expected, name
            if message["kind"] == "Syn":
                is_offered, is_pull = announces_pushes(message), message["pull"]
                assert not (is_agreed and (is_offered or message["delta"])), name
                is_round_due = False
            elif announces_pushes(message):
                assert is_offered, name
                is_agreed = True
            if is_answered(message):
                other = "responder" if sender == "initiator" else "initiator"
                expected = (other, "SynAck" if message["kind"] == "Syn" else "Ack")
            else:
                expected, rounds = ("initiator", "Syn"), rounds + 1
    assert (expected[1], rounds, is_round_due) == ("Syn", vector["rounds"], False), name


def named_bits(flags, *names):
    """Return the lowest bits of `flags` by name."""
    return {name: flags >> bit & 1 == 1 for bit, name in enumerate(names)}


def short_id_field(reader):
    return hex64(reader.u64())


def valid_lines(reader, read, limit=None):
    """Decode lines up to the first invalid one."""
    lines = []
    with contextlib.suppress(Malformed):
        while len(lines) != limit:
            lines.append(read(reader))
    return lines


def optional(reader, read):
    """Decode a field. Return None if it is absent or invalid."""
    return next(iter(valid_lines(reader, read, 1)), None)


def members(reader, read):
    """Decode the members of a question or a receipt. An incomplete one is an error."""
    lines = []
    while reader.rest and len(lines) < 256:
        lines.append(read(reader))
    return lines


def decode_features(reader, message):
    require(message["kind"] != "Ack", "an Ack announces nothing")
    return named_bits(reader.varint(), "accepts_pushes", "is_read_only", "gives_receipts")


def decode_time(reader, _message):
    return {"time": reader.varint(), "keys": optional(reader, Reader.varint)}


def decode_question(reader, _message):
    return {
        "number": reader.varint(),
        **named_bits(reader.byte(), "wants_round", "wants_store"),
        "cell": "{:016x}{:016x}{:08x}".format(*decode_cell(reader)),
        "members": members(reader, short_id_field),
    }


def witnessed(reader):
    member, verdict, subject = short_id_field(reader), reader.byte(), short_id_field(reader)
    if verdict in (0, 2):
        return {"member": member, "verdict": verdict, "subject": None}
    return {"member": member, "verdict": 1, "subject": subject}


def decode_receipt(reader, _message):
    return {
        "number": reader.varint(),
        **named_bits(reader.byte(), "is_same", "cannot_store"),
        "members": members(reader, witnessed),
    }


def ledger_span(reader):
    key, writer, first = short_id_field(reader), short_id_field(reader), reader.version()
    return {"key": key, "writer": writer, "from": first, "to": first + reader.version()}


def page(reader):
    forgotten, nonce = reader.version(), hex64(reader.u64())
    return {"forgotten": forgotten, "nonce": nonce, "spans": valid_lines(reader, ledger_span)}


def decode_ledger(reader, _message):
    checksum, count = hex64(reader.u64()), reader.varint()
    return {"checksum": checksum, "count": count, "page": optional(reader, page)}


def ledger_checksum(spans):
    total = 0
    for one in spans:
        digest = 0
        for word in (int(one["key"], 16), int(one["writer"], 16), one["from"], one["to"]):
            digest = rotate((rotate(digest, 29) ^ word) * 0x9E3779B97F4A7C15 & MASK, 32)
        total += digest
    return hex64(total & MASK)


def objection(reader):
    key, version = short_id_field(reader), reader.version()
    before, after = reader.version(), reader.version()
    require(before <= version, "a span starts below 0")
    return {"key": key, "version": version, "before": before, "after": after}


def doubt(reader):
    return {"life": reader.varint(), "left": reader.varint()}


def decode_notice(reader, _message):
    flags = named_bits(reader.byte(), "wants_guard", "is_warning", "is_full", "is_spare")
    return {**flags, "path": valid_lines(reader, short_id_field, 32)}


def decode_invitation(reader, message):
    notice = optional_section(message, NOTICE)
    require(notice and notice.rest, "an invitation has no notice")
    return {name: hex64(reader.u64()) for name in ("ring", "door", "password")}


def decode_scope(reader, message):
    sender = bytes.fromhex(message["sender"]["id"])
    require(sender.startswith(b"plasmid-visitor:"), "a scope is not from a visitor")
    kind = reader.byte()
    require(kind in (0, 1), "a scope is neither a key nor a prefix")
    return {"prefix" if kind else "key": reader.rest.hex()}


def decode_rates(reader, _message):
    rates = {"desired": reader.varint(), "allowed": reader.varint()}
    require(max(rates.values()) <= 1 << 48, "a rate exceeds 2^48")
    return rates


def decode_call(reader, _message):
    role, token = reader.byte(), hex64(reader.u64())
    require(role < 4, "a call has an unknown form")
    if role == 3:
        return {"token": token, "age": reader.varint()}
    if role == 2:
        return {"token": token, "member": hex64(reader.u64())}
    if role == 0:
        return {"token": token, "window": min(max(reader.varint(), 1), 16)}
    counts = valid_lines(reader, lambda it: it.varint(), 1)
    return {"token": token, "lacks": next((it for it in counts if it < 1 << 16), None)}


def decode_part(reader, _message):
    if not reader.rest:
        return {}
    form, first = reader.byte(), reader.u64()
    if form == 0:
        return {"fingerprint": hex64(first)}
    end = reader.u64()
    require(form == 1 and first < end, "a part is no slice")
    return {"first": hex64(first), "end": hex64(end)}


def decode_deadlines(reader, _message):
    lines = []
    while reader.rest:
        short, version = hex64(reader.u64()), reader.version()
        lines.append({"short": short, "version": version, "left_ms": reader.varint()})
    return lines


def decode_ages(reader, _message):
    uptime, acquaintance, lines = reader.varint(), reader.varint(), []
    while reader.rest:
        line = {"short": hex64(reader.u64())}
        line |= {name: reader.varint() for name in ("clock", "lag", "steady")}
        if reader.byte():
            line["origin"] = hex64(reader.u64())
            line |= {name: reader.varint() for name in ("generation", "number", "time", "version")}
            line["id"] = reader.bytes().hex()
        lines.append(line)
    return {"uptime": uptime - 1 if uptime else None, "acquaintance": acquaintance, "lines": lines}


# The sections whose body cannot make a message malformed. `decode` lists them under "skipped".
LENIENT = {
    PADDING: lambda reader, _: {"length": len(reader.rest)},
    FEATURES: decode_features,
    PUSH: lambda _, message: decode_push(message),
    TIME: decode_time,
    QUESTION: decode_question,
    RECEIPT: decode_receipt,
    LEDGER: decode_ledger,
    OBJECTIONS: lambda reader, _: valid_lines(reader, objection),
    DOUBTS: lambda reader, _: valid_lines(reader, doubt, 12_000),
    NOTICE: decode_notice,
    INVITATION: decode_invitation,
    SCOPE: decode_scope,
    RATES: decode_rates,
    LASTING: lambda _reader, _message: {},
    UNHEARD: lambda reader, _: valid_lines(reader, lambda it: hex64(it.u64()), 8192),
    SWEPT: lambda reader, _: {"first": hex64(reader.u64()), "next": hex64(reader.u64() & -STEP)},
    CALL: decode_call,
    AGES: decode_ages,
    PART: decode_part,
    STAGE: lambda reader, _: {"has_searched": reader.rest[:1] == b"\1"},
    FAILED: lambda reader, _: valid_lines(reader, lambda it: hex64(it.u64()), 8192),
    CHANNELS: lambda _reader, _message: {},
    SKIPPED: lambda _reader, _message: {},
    BEHIND: lambda reader, _: {"lag_ms": reader.varint()},
    FLOW: lambda reader, _: {
        name: reader.varint() for name in ("read", "clock_ms", "lag_ms", "cut_off_ms")
    },
    DECLINED: lambda _reader, _message: {},
    DEADLINES: decode_deadlines,
}


def lenient_sections(message):
    """Return the fields of these sections of a message, by tag. An invalid one has None."""
    found = {}
    for tag, read in LENIENT.items():
        if reader := optional_section(message, tag):
            try:
                found[tag] = read(reader, message)
            except Malformed:
                found[tag] = None
    return found


def decode_fully(data):
    """Like `decode`, but only the sections with unknown tags stay under "skipped"."""
    message = decode(data)
    sections = lenient_sections(message)
    unknown = [section for section in message["skipped"] if section["tag"] not in sections]
    return {**message, "skipped": unknown, "sections": sections}


def check_section(vector):
    fields = decode_fully(bytes.fromhex(vector["hex"]))["sections"][vector["tag"]]
    assert fields == vector["fields"], vector["name"]
    spans = vector["tag"] == LEDGER and fields and fields["page"] and fields["page"]["spans"]
    if spans and len(spans) == fields["count"]:
        assert ledger_checksum(spans) == fields["checksum"], vector["name"]


def share(own, peer):
    """Return the allowed rate of a host after a round."""
    total = own["allowed"] + peer["allowed"]
    surplus = total - own["desired"] - peer["desired"]
    if surplus >= 0:
        return own["desired"] + surplus // 2
    if min(own["desired"], peer["desired"]) >= total // 2:
        return total // 2
    return own["desired"] if own["desired"] < peer["desired"] else total - peer["desired"]


def check_rates(vector):
    messages = (decode(bytes.fromhex(vector[field])) for field in ("hex", "answer", "next"))
    peer, own, after = (lenient_sections(message).get(RATES) for message in messages)
    assert peer == vector["rates"], vector["name"]
    assert (own is None) == (peer is None), vector["name"]
    assert after["allowed"] == (share(own, peer) if peer else 0), vector["name"]


def decode_packet(data):
    """Decode a packet of a channel into the format of packets.json."""
    body, crc = data[:-4], data[-4:]
    require(crc32c(body) == int.from_bytes(crc, "little"), "the checksum of a packet is wrong")
    reader = Reader(body)
    require(reader.byte() == 4, "the first byte is not 4")
    packet = {"to": hex64(reader.u64())}
    kind = reader.byte()
    require(kind < 5, "the kind of a packet is unknown")
    packet["kind"] = ["Open", "Accept", "Data", "Ack", "Close"][kind]
    if kind < 2:
        packet["id"] = hex64(reader.u64())
        packet["bytes_per_second"] = reader.varint()
        packet["round_trip"] = reader.varint()
    elif kind == 2:
        packet["serial"] = reader.varint()
        packet["number"] = reader.varint()
        packet["bytes"] = reader.rest.hex()
    elif kind == 3:
        packet["serial"] = reader.varint()
        packet["next"] = reader.varint()
        bits = int.from_bytes(reader.rest[:16], "little")
        packet["later"] = [packet["next"] + bit for bit in range(128) if bits >> bit & 1]
    return packet


def check_packet(vector):
    try:
        found = decode_packet(bytes.fromhex(vector["hex"])), None
    except Malformed as error:
        found = None, str(error)
    assert found == (vector["packet"], vector["rule"]), vector["name"]


def check():
    directory = pathlib.Path(__file__).parent
    load = {name: json.loads((directory / f"{name}.json").read_text("utf-8")) for name in FILES}
    for vector in load["messages"]:
        message = decode(bytes.fromhex(vector["hex"]))
        assert message == vector["message"], vector["name"]
        assert message["cluster"] == hex64(cluster_hash(vector["cluster_name"].encode()))
    for vector in load["refused"]:
        assert is_refused(bytes.fromhex(vector["hex"])), vector["name"]
    for vector in load["hashes"]:
        cluster = cluster_hash(bytes.fromhex(vector["cluster_name"]))
        assert vector["cluster"] == hex64(cluster), vector
        assert vector["short_id"] == hex64(short_id(cluster, bytes.fromhex(vector["id"]))), vector
    for vector in load["shared"]:
        check_shared_key(vector)
    for vector in load["streams"]:
        if "error" in vector:
            assert is_refused_on_a_stream(vector), vector["name"]
        else:
            check_conversation(vector)
    for vector in load["sketches"]:
        check_sketches(vector)
    for vector in load["differences"]:
        check_difference(vector)
    for vector in load["extensions"]:
        for field, kind in (("hex", "Syn"), ("answer", "SynAck")):
            hello, message = frames(bytes.fromhex(vector[field]))
            assert (len(hello), decode(message)["kind"]) == (1, kind), vector["name"]
    for vector in load["pushes"]:
        if "turns" in vector:
            check_push_conversation(vector)
        else:
            check_push_input(vector)
    for vector in load["rates"]:
        check_rates(vector)
    for vector in load["sections"]:
        check_section(vector)
    for vector in load["packets"]:
        check_packet(vector)
    print(json.dumps([len(vectors) for vectors in load.values()]))


if __name__ == "__main__":
    if len(sys.argv) > 1:
        print(json.dumps([decode_fully(bytes.fromhex(text)) for text in sys.argv[1:]], indent=2))
    else:
        check()
