"""The deprecated names of the first release.

The deprecated drivers are in `aio/_deprecated.py`, and the deprecated arguments of `Host` are in
`deprecated.rs` of the extension module.
"""

import functools
import sys
import warnings
from typing import TYPE_CHECKING, Any, get_args

from . import _change, errors
from ._changes import Id

# The packages whose lines no warning points at. `Gossip[bytes](host)` passes through `typing`.
_INNER = ("plasmid", "typing")


def warn(text: str) -> None:
    """Issue a `DeprecationWarning` for the line that has called into this package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__name__", "").split(".")[0] in _INNER:
        frame, level = frame.f_back, level + 1
    warnings.warn(text, DeprecationWarning, stacklevel=level)


if TYPE_CHECKING:
    from typing_extensions import deprecated as deprecated
else:

    def deprecated(text: str) -> Any:
        """Make the constructor of a class warn, as `warnings.deprecated` of Python 3.13 does."""

        def mark(cls: type) -> type:
            initialise = cls.__init__

            @functools.wraps(initialise)
            def warn_and_initialise(*arguments: Any, **options: Any) -> None:
                warn(text)
                initialise(*arguments, **options)

            cls.__init__ = warn_and_initialise
            return cls

        return mark


def as_bytes(word: Id) -> bytes:
    """Convert an id, a key or a value to the bytes that a host stores."""
    if isinstance(word, int) and not isinstance(word, bool):
        word = int.__repr__(word)
    if isinstance(word, str):
        return word.encode("utf-8", "surrogateescape")
    try:
        return bytes(memoryview(word))  # type: ignore[arg-type]  # a bool raises the TypeError
    except TypeError:
        raise TypeError(f"expected str, bytes or int, not {type(word).__name__}") from None


_created: dict[str, type[errors.Error]] = {}


def cursor_error() -> type[errors.Error]:
    """Return the class `CursorError`, and create it on first use.

    Until then, `Error.__subclasses__()` lists only errors that the C library has too.
    """
    name = "CursorError"
    if name not in _created:
        text = 'Deprecated. `plasmid.aio.Changes` raises this instead of yielding a `"reset"`.'
        members = {"__module__": errors.__name__, "__doc__": text, "code": 12}
        _created.setdefault(name, type(name, (errors.Error, ValueError), members))
    return _created[name]


def attribute(module: str, name: str) -> object:
    """Look up a name that the module `plasmid` or `plasmid.errors` does not define."""
    if name != "CursorError":
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    warn("CursorError is deprecated: Host.changes returns a change of the kind 'reset' instead")
    return cursor_error()


vars(errors)["__getattr__"] = functools.partial(attribute, errors.__name__)

_UNION: Any = _change.Change
_CLASSES = (_change.SetChange, _change.DeleteChange, _change.ParticipantChange)
_OTHER_KINDS = get_args(_change.ParticipantChange.__annotations__["kind"])


def _check_number(name: str, number: object) -> None:
    try:
        if isinstance(number, bool) or not isinstance(number, int):
            raise TypeError(f"expected int, not {type(number).__name__}")
        if not 0 <= number < 2**64:
            raise ValueError("expected an int from 0 to 2**64 - 1")
    except (TypeError, ValueError) as error:
        error.add_note(f"while processing '{name}'")
        raise


class _ChangeType(type):
    """Adds the uses of a class to the union `Change`: calls, `isinstance` and class patterns."""

    def __call__(
        cls,
        kind: str,
        participant: Id,
        key: Id | None,
        value: Id | None,
        version: int,
        generation: int,
    ) -> Any:
        if kind not in ("set", "delete", *_OTHER_KINDS):
            raise ValueError(f"{kind!r} is no kind of change")
        _check_number("version", version)
        _check_number("generation", generation)
        classes: dict[str, Any] = {"set": _change.SetChange, "delete": _change.DeleteChange}
        make = classes.get(kind, _change.ParticipantChange)
        key, value = (None if word is None else as_bytes(word) for word in (key, value))
        warn(f"Change(...) is deprecated: use {make.__name__}(..., shared=False)")
        return make(kind, as_bytes(participant), key, value, version, generation, False)

    def __instancecheck__(cls, thing: object) -> bool:
        warn("Change as a class is deprecated: use SetChange, DeleteChange or ParticipantChange")
        return isinstance(thing, _CLASSES)

    # Everything else is passed on to the union. `typing.get_args` looks at `__class__`.
    def __getattribute__(cls, name: str) -> Any:
        return type(_UNION) if name == "__class__" else super().__getattribute__(name)

    def __getattr__(cls, name: str) -> Any:
        return getattr(_UNION, name)

    def __getitem__(cls, argument: object) -> Any:
        return _UNION[argument]

    def __eq__(cls, other: object) -> bool:
        return other is cls or bool(other == _UNION)

    def __hash__(cls) -> int:
        return hash(_UNION)

    def __or__(cls, other: object) -> Any:
        return _UNION | other

    def __ror__(cls, other: object) -> Any:
        return other | _UNION

    def __repr__(cls) -> str:
        return repr(_UNION)


class Change(metaclass=_ChangeType):
    """The union of `SetChange`, `DeleteChange` and `ParticipantChange`."""
