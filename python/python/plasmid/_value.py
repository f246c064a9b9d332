"""The objects that a host with `encoding="json"` returns where there is no JSON value."""

import enum
from typing import Final


class InvalidValue:
    """Stands for a stored value that is not JSON, in a change, in `history` and in `updates`.

    It is falsy, and differs from every JSON value. Test for it with `isinstance`.
    """

    raw: bytes
    """The stored bytes."""
    error: str
    """The message that names the key and the cause."""

    def __init__(self, raw: bytes, error: str) -> None:
        self.raw, self.error = raw, error

    def __bool__(self) -> bool:
        return False

    def __eq__(self, other: object) -> bool:
        return isinstance(other, InvalidValue) and other.raw == self.raw

    def __hash__(self) -> int:
        return hash(self.raw)

    def __repr__(self) -> str:
        return f"plasmid.InvalidValue({self.raw!r}, {self.error!r})"


class _Deleted(enum.Enum):
    """Stands for a deletion in `history` and `updates`, because None is the JSON value `null`."""

    DELETED = "deleted"

    def __bool__(self) -> bool:
        return False

    def __repr__(self) -> str:
        return "plasmid.DELETED"


DELETED: Final = _Deleted.DELETED
