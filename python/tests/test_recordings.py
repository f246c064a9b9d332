"""Replays the recordings of all transcripts and vectors. RECORDINGS.md describes their lines."""

import re
from pathlib import Path
from typing import Any

import pytest
from common import ROOT

import plasmid
from plasmid import DurableState, Host, LocalState

# `make setup` writes this directory.
DIRECTORY = ROOT / "target" / "recordings"

WORDS = {"true": True, "false": False, "all": None}
REASONS = {
    plasmid.BudgetError: "budget {0.needed}",
    plasmid.ConflictError: "conflict",
    plasmid.DamagedError: "malformed",
    plasmid.DecodeError: "malformed",
    plasmid.ForeignError: "foreign",
    plasmid.InUseError: "in_use",
    plasmid.LeftError: "left",
    plasmid.LimitError: "limit {0.limit}",
    plasmid.OwnParticipantError: "own_participant",
    plasmid.UnknownParticipantError: "unknown_participant",
    plasmid.UnknownSecretError: "unknown_secret",
    plasmid.UnsealedError: "unsealed",
}


class Word(str):
    """A text, or the value of an enumeration. Every other string is recorded as bytes."""


class Library:
    """The object `@0`, which creates hosts. They return `str` or `bytes`, as `text` says."""

    def __init__(self, directory: Path, text: bool) -> None:
        self.directory, self.text = directory, text

    def host(self, id: bytes, history: bool = True, **options: Any) -> Any:
        state: Any = LocalState(history)
        if "path" in options:
            path = self.directory / str(options.pop("path"))
            if "content" in options:
                path.write_bytes(options.pop("content"))
            state = DurableState(path, history, options.pop("relaxed", False))
        if "secrets" in options:
            options["secrets"] = [options["secrets"]]
        return Host(id, state=state, text=self.text, **options)

    def restore(self, snapshot: bytes, history: bool = True, **options: Any) -> Any:
        return Host.restore(snapshot, state=LocalState(history), text=self.text, **options)


def call(target: Any, verb: str, arguments: list[Any], options: dict[str, Any]) -> Any:
    match verb:
        case "batch":
            with target.batch() as batch:
                words = iter(arguments)
                for word in words:
                    if word == "set":
                        batch.set(next(words), next(words))
                    else:
                        batch.delete(next(words))
            return batch.version
        case "changes":
            changes, cursor = target.changes(**options)
            return [[Word(kind), *rest] for kind, *rest in changes], cursor
        case "entries":
            [id] = arguments
            return [(target.history(k, participant=id)[0][0], k, v) for k, v in target.items(id)]
        case "gossiper":
            return plasmid.Gossiper(target, arguments[0], seeds=arguments[1:], **options)
        case "member_state":
            return Word(target.member_state(*arguments) or "none")
        case "messages":
            return target.messages(*arguments, timeout=0)
        case "take":
            messages = [next(target) for _ in range(*arguments)]
            return [(Word(one.kind), one.sender, one.topic, one.value) for one in messages]
        case "shared_entries":
            return list(target.shared.items())
        case "shared_last_refusal":
            return Word(target.shared.last_refusal or "none")
        case "shared_len":
            return len(target.shared)
        case "status":
            return Word(target.status(*arguments) or "none")
    if verb.startswith("shared_"):
        target, verb = target.shared, verb.removeprefix("shared_")
    if verb.startswith("total_"):
        prefix, *arguments = arguments
        target, verb = target.totals(prefix), verb.removeprefix("total_")
    found = getattr(target, verb)
    return found(*arguments, **options) if callable(found) else found


def parse(word: str) -> Any:
    if re.fullmatch("x[0-9a-f]*", word):
        return bytes.fromhex(word[1:])
    return int(word) if word.removeprefix("-").isdigit() else WORDS.get(word, word)


def show(result: Any, objects: list[Any]) -> str:
    """Format a result as in a recording. A new host, stream or reader is added to `objects`."""
    match result:
        case Word():
            return result
        case None | int():
            return str(result).lower()
        case str():
            return show(result.encode("utf-8", "surrogateescape"), objects)
        case bytes():
            return f"x{result.hex()}" + " again" * getattr(result, "again", False)
        case list() | tuple():
            return f"[{','.join(show(item, objects) for item in result)}]"
    objects.append(result)
    return f"@{len(objects) - 1}"


def replay(recording: str, library: Library) -> None:
    objects: list[Any] = [library]
    for number, line in enumerate(recording.splitlines(), 1):
        command, expected = line.split(" = ")
        target, verb, *words = command.split(" ")
        if verb == "shared_entries":
            # In Python, only a change has the version of a shared key.
            expected = re.sub(r"\[\d+,", "[", expected)
        arguments = [parse(word) for word in words if "=" not in word]
        pairs = (word.split("=") for word in words if "=" in word)
        options = {name: parse(value) for name, value in pairs}
        try:
            result = show(call(objects[int(target[1:])], verb, arguments, options), objects)
        except plasmid.Error as error:
            result = "! " + REASONS[type(error)].format(error)
        assert result == expected, f"line {number}: {command[:200]}"


@pytest.mark.parametrize("text", [True, pytest.param(False, marks=pytest.mark.deep)])
@pytest.mark.parametrize("path", sorted(DIRECTORY.glob("*.txt")), ids=lambda path: path.stem)
def test_every_call_has_the_recorded_result(path: Path, text: bool, tmp_path: Path) -> None:
    replay(path.read_text(), Library(tmp_path, text))


def test_a_replay_fails_at_every_changed_result(tmp_path: Path) -> None:
    assert DIRECTORY.is_dir(), "run `make setup`"
    lines = (DIRECTORY / "two_hosts.txt").read_text().splitlines()
    for number, line in enumerate(lines, 1):
        changed = "\n".join([*lines[: number - 1], line + "0"])
        with pytest.raises(AssertionError, match=f"^line {number}:"):
            replay(changed, Library(tmp_path, text=True))
