"""Converts durations, and guesses what a caller has meant by a wrong argument."""

import functools
import itertools
import sys
from datetime import timedelta
from types import CodeType
from typing import overload

# The names that other libraries have for an option.
_SYNONYMS = {"address": "listen", "bind": "listen", "port": "listen", "peers": "seeds"}


@overload
def seconds(name: str, duration: float | timedelta) -> float: ...
@overload
def seconds(name: str, duration: None) -> None: ...
def seconds(name: str, duration: float | timedelta | None) -> float | None:
    """Convert the argument `name` to seconds. A number and None stay as they are."""
    error: Exception
    if isinstance(duration, timedelta):
        if duration >= timedelta(0):
            return duration.total_seconds()
        error = ValueError("expected a non-negative timedelta")
    elif duration is None or hasattr(duration, "__float__"):
        return duration
    else:
        kind = type(duration).__name__
        error = TypeError(f"expected seconds, not {kind}: pass a number or a timedelta")
    # The extension module names its arguments in the same way.
    error.add_note(f"while processing '{name}'")
    raise error


def meant_option(unknown: str, options: list[str]) -> str | None:
    """Return the one of `options` that an unknown name probably stands for."""
    import difflib

    name = _SYNONYMS.get(unknown, unknown).lower()
    matches = difflib.get_close_matches(name, options, n=1, cutoff=0.75)
    return matches[0] if matches else None


def is_literal(number: int) -> bool:
    """Return whether the program's current call ends with this literal, as in `wait_seen(5)`."""
    frame = sys._getframe()
    while frame.f_back and frame.f_globals.get("__name__", "").startswith("plasmid."):
        frame = frame.f_back
    return _last_literal(frame.f_code, frame.f_lasti) == number


@functools.lru_cache
def _last_literal(code: CodeType, offset: int) -> object:
    """Return the constant that `code` loads just before its last call up to `offset`, if any."""
    try:
        import dis
    except (ImportError, OSError):
        # A process that has dropped its privileges may be unable to read the standard library.
        return None

    literal = None
    for before, one in itertools.pairwise(dis.get_instructions(code)):
        # In Python 3.11, a call consists of PRECALL and CALL.
        if one.offset <= offset and "CALL" in one.opname and before.opname != "PRECALL":
            is_constant = before.opname in ("LOAD_CONST", "LOAD_SMALL_INT")
            # After a jump, the constant is only a default, as in `version or 0`.
            literal = before.argval if is_constant and not one.is_jump_target else None
    return literal
