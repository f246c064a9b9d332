"""The arguments that are durations, for the parts of the package that are written in Python."""

from datetime import timedelta
from typing import overload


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
