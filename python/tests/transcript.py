"""Runs transcripts in Python. `tests/transcripts/README.md` describes their language."""

import itertools
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from common import with_valid_checksum

import plasmid

# The default budget and chunk size.
_DEFAULT_BYTES = 65536
# A run of equal bytes that is longer than this is printed as one byte and a count.
_LONGEST_PLAIN = 32

_ESCAPE = re.compile(rb"\\x([0-9a-f]{2})")
_PLAIN = {*range(0x21, 0x7F)} - {*b'"$\\'}

Lines = list[str]
End = plasmid.Stream | plasmid.Exchange
# The result of a command: lines to print, bytes to store (their size is printed), a stream or an
# exchange to store, or a pair of bytes to store and lines to print.
Outcome = Lines | bytes | End | tuple[bytes, Lines]

_NUMBERS = """
    generation seed tombstone_age_ms evict_after_ms generation_ahead_ms
    key_bytes value_bytes message_bytes participants keys_per_participant participant_bytes
    state_bytes departed fragment_bytes shared_keys change_records writes_per_minute
"""


def run(script: str, directory: Path, *, durable: bool) -> str:
    """Run a script. Returns it with the real output under each command.

    The hosts store their files in `directory`, which must be empty. With `durable`, every host has
    a file and returns `bytes`. Otherwise hosts return `str`, so both result types are tested.
    """
    interpreter = Interpreter(directory, durable)
    text: Lines = []
    for number, line in enumerate(script.splitlines(), 1):
        if line.startswith("> "):
            continue
        text.append(line)
        if line and not line.startswith("#"):
            try:
                text += [f"> {output}" for output in interpreter.line(line)]
            except Exception as error:
                error.add_note(f"line {number}: {line}")
                raise
            for host in interpreter.hosts.values():
                # Write an empty batch: a host with a file only stores a new generation at its next
                # write.
                with suppress(plasmid.Error), host.batch():
                    pass
    return "".join(f"{line}\n" for line in text)


def parse(word: str) -> bytes:
    """Decode a word of a transcript."""
    if word == '""':
        return b""
    plain, _, count = word.partition("\\*")
    unescaped = _ESCAPE.sub(lambda match: bytes.fromhex(match[1].decode()), plain.encode())
    return unescaped * int(count or 1)


def show(data: str | bytes) -> str:
    """Encode bytes as a word of a transcript."""
    if isinstance(data, str):
        data = data.encode("utf-8", "surrogateescape")
    if not data:
        return '""'
    if len(data) > _LONGEST_PLAIN and len(set(data)) == 1:
        return f"{show(data[:1])}\\*{len(data)}"
    return "".join(chr(byte) if byte in _PLAIN else f"\\x{byte:02x}" for byte in data)


def options(words: Sequence[str], **kinds: Callable[[str], Any]) -> dict[str, Any]:
    pairs = [word.split("=", 1) for word in words]
    return {name: kinds[name](value) for name, value in pairs}


def format_error(error: plasmid.Error) -> str:
    match error:
        case plasmid.DecodeError() | plasmid.DamagedError():
            return "error malformed"
        case plasmid.InUseError():
            return "error in_use"
        case plasmid.ForeignError():
            return "error foreign"
        case plasmid.LimitError():
            return f"error limit {error.limit}"
        case plasmid.BudgetError():
            return f"error budget {error.needed}"
        case plasmid.ConflictError():
            return "error conflict"
        case plasmid.LeftError():
            return "error left"
        case plasmid.UnknownParticipantError():
            return "error unknown_participant"
        case plasmid.OwnParticipantError():
            return "error own_participant"
    raise error


def format_line(number: int, *data: str | bytes | None) -> str:
    """Return a line of a number and words. None is left out."""
    return " ".join([str(number), *format_words(*data)])


def format_words(*data: str | bytes | None) -> Lines:
    return [show(part) for part in data if part is not None]


def updates(found: Sequence[tuple[int, Any, Any]]) -> Lines:
    return [format_line(*update) for update in found] or ["none"]


def change(change: plasmid.Change[Any]) -> str:
    words = [change.kind, show(change.participant), str(change.version)]
    words.append("shared" if change.shared else str(change.generation))
    return " ".join([*words, *format_words(change.key, change.value)])


def or_none(found: object) -> Lines:
    return ["none" if found is None else str(found)]


def yes(answer: bool) -> Lines:
    return ["yes" if answer else "no"]


def size_or_default(words: Sequence[str]) -> int:
    return int(words[0]) if words else _DEFAULT_BYTES


@dataclass
class Interpreter:
    """The hosts, streams and buffers of a script."""

    directory: Path
    # Whether every host has a file, even without `path=` in the script.
    durable: bool
    hosts: dict[str, plasmid.Host[Any]] = field(default_factory=dict)
    ends: dict[str, End] = field(default_factory=dict)
    buffers: dict[str, bytes] = field(default_factory=dict)
    # The number of `host` commands so far, which is the nonce of the last host.
    nonce: int = 0

    def line(self, line: str) -> Lines:
        """Run one command. Returns the lines that it prints."""
        words = line.split(" ")
        if words[0] == "for":
            printed: Lines = []
            for number in range(int(words[1]), int(words[2]) + 1):
                printed = self.line(" ".join(words[3:]).replace("$", str(number)))
            return printed
        name, words = (words[0], words[2:]) if words[1:2] == ["="] else ("", words)
        try:
            outcome = self.command(words)
        except plasmid.Error as error:
            return [format_error(error)]
        match outcome:
            case list():
                return outcome
            case bytes():
                self.buffers[name] = outcome
                size = f"{len(outcome)} bytes" if outcome else "nothing"
                return [f"{size} again" if getattr(outcome, "again", False) else size]
            case plasmid.Stream() | plasmid.Exchange():
                self.ends[name] = outcome
                return []
        self.buffers[name], lines = outcome
        return lines

    def command(self, words: list[str]) -> Outcome:
        match words:
            case ["host", name, *rest]:
                self.hosts[name] = self.host(name, rest)
                return []
            case [name, "close"]:
                self.hosts.pop(name).close()
                return []
            case ["same", a, b]:
                return yes(self.contents(self.hosts[a]) == self.contents(self.hosts[b]))
            case ["exchange", a, b, *budget]:
                return self.exchange(self.hosts[a], self.hosts[b], size_or_default(budget))
            case ["pull", a, b]:
                return pump(self.hosts[a].create_stream(), self.hosts[b].exchange())
            case ["pump", stream, responder, *rest]:
                ends = self.ends[stream], self.ends[responder]
                return pump(*ends, **options(rest, chunk=int))
            case ["hex", *digits]:
                return bytes.fromhex("".join(digits))
            case ["join", a, b]:
                return self.buffers[a] + self.buffers[b]
            case ["cut", name, length]:
                return self.buffers[name][: int(length)], []
            case ["flip", name, offset, mask]:
                changed = bytearray(self.buffers[name])
                changed[int(offset)] ^= int(mask, 16)
                return bytes(changed), []
            case ["fix_checksum", name]:
                return with_valid_checksum(self.buffers[name]), []
            case [name, *verb] if name in self.hosts:
                return self.host_verb(self.hosts[name], verb)
            case [name, *verb] if name in self.ends:
                return self.end_verb(self.ends[name], verb)
        raise ValueError("not understood")

    def host(self, name: str, rest: list[str]) -> plasmid.Host[Any]:
        self.nonce += 1
        given: dict[str, Any] = {"id": name, "text": not self.durable}
        given |= {"generation": 1, "seed": 1}
        given |= options(
            rest,
            id=parse,
            restore=self.buffers.__getitem__,
            path=str,
            relaxed=parse_bool,
            ordering=str,
            digests=str,
            compression=parse_bool,
            history=parse_bool,
            auto_compact=parse_bool,
            cluster=parse,
            **dict.fromkeys(_NUMBERS.split(), int),
        )
        given["nonce"] = self.nonce
        history, relaxed = given.pop("history", True), given.pop("relaxed", False)
        snapshot, file = given.pop("restore", None), given.pop("path", None)
        if file is None and self.durable:
            file = f"of host {self.nonce}"
        restored = None
        if snapshot is not None:
            del given["id"]
            state = plasmid.LocalState(history)
            restored = plasmid.Host.restore(snapshot, state=state, **given)
        if file is None:
            return restored or plasmid.Host(state=plasmid.LocalState(history), **given)
        path = self.directory / file
        if restored and snapshot is not None:
            given["id"] = restored.id
            path.write_bytes(snapshot)
        return plasmid.Host(state=plasmid.DurableState(path, history, relaxed), **given)

    def host_verb(self, host: plasmid.Host[Any], words: list[str]) -> Outcome:
        match words:
            case ["set", key, value, *rest]:
                return [str(host.set(parse(key), parse(value), **options(rest, ttl_ms=int)))]
            case ["delete", key]:
                return [str(host.delete(parse(key)))]
            case ["batch", *writes]:
                return [str(batch(host, writes))]
            case ["tick", now]:
                host.tick(int(now))
                return []
            case ["compact", *up_to]:
                return [str(host.compact(*map(int, up_to)))]
            case ["leave" | "renew" as verb]:
                return [str(getattr(host, verb)())]
            case ["evict", participant]:
                return [str(host.evict(parse(participant)))]
            case ["get", key]:
                value_found = host.get(parse(key))
                return ["none" if value_found is None else show(value_found)]
            case ["get_from", participant, key]:
                value_found = host.get(parse(key), participant=parse(participant))
                return ["none" if value_found is None else show(value_found)]
            case ["history", participant, key]:
                history = host.history(parse(key), participant=parse(participant))
                return updates([(version, parse(key), value) for version, value in history])
            case ["entries", participant]:
                return updates(entries(host, parse(participant)))
            case ["updates", participant]:
                return updates(host.updates(parse(participant)))
            case ["participants", *rest]:
                ids = host.participants(**options(rest, status=status))
                return [f"{show(id)} {host.max_version(id)}" for id in ids] or ["none"]
            case ["max_version", participant]:
                return [str(host.max_version(parse(participant)))]
            case ["gc_version", *participant]:
                return or_none(host.gc_version(*map(parse, participant)))
            case ["generation", participant]:
                return or_none(host.generation_of(parse(participant)))
            case ["status" | "last_heard" | "staleness" | "acked_version" as verb, participant]:
                return or_none(getattr(host, verb)(parse(participant)))
            case ["write_delay_ms"]:
                return [str(host.write_delay_ms())]
            case ["acked_by", version]:
                return [str(host.acked_by(int(version)))]
            case ["generation" | "conflicts" | "skipped" | "forgotten" | "room_needed" as number]:
                return [str(getattr(host, number))]
            case ["shared_set", key, value, *rest]:
                given = options(rest, ttl_ms=int)
                return [str(host.shared.set(parse(key), parse(value), **given))]
            case ["shared_delete", key]:
                return or_none(host.shared.delete(parse(key)))
            case ["shared_get", key]:
                value_found = host.shared.get(parse(key))
                return ["none" if value_found is None else show(value_found)]
            case ["shared_entries"]:
                return updates(shared_entries(host))
            case ["shared_len"]:
                return [str(len(host.shared))]
            case ["shared_refusals"]:
                return [str(host.shared.refusals)]
            case ["last_shared_refusal"]:
                return or_none(host.shared.last_refusal)
            case ["changes", *rest]:
                return self.changes(host, rest)
            case ["snapshot"]:
                return host.snapshot()
            case ["initiate", *budget]:
                return host.initiate(size_or_default(budget))
            case ["receive", message, *budget]:
                return host.receive(self.buffers[message], size_or_default(budget))
            case ["create_stream", *rest]:
                return host.create_stream(**options(rest, one_round=parse_bool, mode=str))
            case ["exchange", *rest]:
                return host.exchange(**options(rest, one_round=parse_bool))
        raise ValueError("not understood")

    def changes(self, host: plasmid.Host[Any], words: list[str]) -> tuple[bytes, Lines]:
        cursor = self.buffers[words.pop(0)] if words and "=" not in words[0] else None
        given = options(words, limit=int, prefix=parse, participant=parse)
        found, cursor = host.changes(cursor, **given)
        return cursor, [change(one) for one in found] or ["none"]

    def end_verb(self, end: End, words: list[str]) -> Lines | bytes:
        match words:
            case ["gossip"]:
                end.gossip()
                return []
            case ["receive", message]:
                end.receive(self.buffers[message])
                return []
            case ["transmit", *size]:
                return end.transmit(size_or_default(size))
            case ["finished"]:
                return yes(end.finished)
            case ["rounds"]:
                return [str(end.rounds)]
        raise ValueError("not understood")

    def exchange(self, a: plasmid.Host[Any], b: plasmid.Host[Any], budget: int) -> Lines:
        message = a.initiate(budget)
        sizes = [len(message)]
        again = False
        for host in itertools.cycle([b, a]):
            answer = host.receive(message, budget)
            again |= answer.again
            if not answer:
                break
            message = answer
            sizes.append(len(message))
        sizes += [0] * (3 - len(sizes))
        return [" ".join([*map(str, sizes), *["again"] * again])]

    def contents(self, host: plasmid.Host[Any]) -> object:
        """Return the shared map, and the maps of the participants that have written something."""
        known = [id for id in host.participants() if host.max_version(id)]
        maps = [(id, host.max_version(id), entries(host, id)) for id in known]
        return shared_entries(host), maps


def parse_bool(word: str) -> bool:
    return {"true": True, "false": False}[word]


def status(word: str) -> str | None:
    return None if word == "all" else word


def batch(host: plasmid.Host[Any], words: list[str]) -> int:
    with host.batch() as block:
        while words:
            match words:
                case ["set", key, value, *words]:
                    block.set(parse(key), parse(value))
                case ["delete", key, *words]:
                    block.delete(parse(key))
                case _:
                    raise ValueError("incomplete write")
    return block.version


def entries(host: plasmid.Host[Any], participant: str | bytes) -> list[tuple[int, Any, Any]]:
    items = host.items(participant)
    return [(host.history(key, participant=participant)[0][0], key, value) for key, value in items]


def shared_entries(host: plasmid.Host[Any]) -> list[tuple[int, Any, Any]]:
    """Return the shared map as (version, key, value). Only `changes` exposes the versions."""
    changes, _ = host.changes(limit=2**32)
    versions = {change.key: change.version for change in changes if change.shared}
    return [(versions[key], key, value) for key, value in host.shared.items()]


def pump(stream: End, responder: End, chunk: int = _DEFAULT_BYTES) -> Lines:
    out = back = 0
    while True:
        sent = stream.transmit(chunk)
        responder.receive(sent)
        answer = responder.transmit(chunk)
        stream.receive(answer)
        if not sent and not answer:
            return [f"{out} {back}"]
        out += len(sent)
        back += len(answer)
