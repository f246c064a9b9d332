"""Live views of the keys with a prefix."""

from collections.abc import ItemsView, Iterator, KeysView, Mapping, ValuesView
from datetime import timedelta
from typing import Any, Generic, NamedTuple, TypeVar

from ._arguments import seconds
from ._change import T
from ._changes import Id
from ._native import _Live
from ._reader import _Reader
from .errors import Error

K = TypeVar("K")


class Diff(NamedTuple, Generic[K, T]):
    """The difference between two states of a view. It is never empty.

    `changed` has the old and the new value of each key. `removed` has the last values.
    """

    added: dict[K, T]
    changed: dict[K, tuple[T, T]]
    removed: dict[K, T]


class Diffs(_Reader[Diff[K, T]], Generic[K, T]):
    """The iterator that `Live.diffs` returns, for a `for` or `async for` loop."""

    def __init__(self, live: _Live, timeout: float | timedelta | None = None) -> None:
        self._prefix = live.prefix
        self._diffs, news = live.diffs()
        super().__init__(news, seconds("timeout", timeout))

    def __repr__(self) -> str:
        return f"plasmid.Diffs(prefix={self._prefix!r}, timeout={self._timeout})"

    def _try_next(self) -> Diff[K, T] | None:
        parts = self._diffs.take()
        return Diff(*parts) if any(parts) else None


class Live(Mapping[K, T]):
    """A read-only mapping of the keys with a prefix, which stays current: `node.shared.live(...)`.

    The keys include the prefix. Each call sees the host at one moment, so a batch appears at once.
    Any thread can use a view. With `encoding="json"`, a value that is not JSON counts as absent,
    and logs a warning.
    """

    def __init__(self, live: _Live) -> None:
        self._live = live

    def copy(self) -> dict[K, T]:
        """Return the entries of this moment. `dict(view)` would read them one by one."""
        return self._live.copy()

    def diffs(self, timeout: float | timedelta | None = None) -> Diffs[K, T]:
        """Iterate over each `plasmid.Diff`, with `for` or `async for`, until the host is closed.

        The first one adds all entries. A slow reader gets one difference for all that it has
        missed. Writing the same value again causes none.

        With `timeout`, a step raises `TimedOutError` after that many seconds without a difference.
        The iterator stays usable.
        """
        return Diffs(self._live, timeout)

    def keys(self) -> KeysView[K]:
        """Return the keys of this moment."""
        return self.copy().keys()

    def values(self) -> ValuesView[T]:
        """Return the values of this moment."""
        return self.copy().values()

    def items(self) -> ItemsView[K, T]:
        """Return the entries of this moment."""
        return self.copy().items()

    def _find(self, name: Any) -> list[T]:
        return self._live.find("", name)

    def __getitem__(self, name: K) -> T:
        if found := self._find(name):
            return found[0]
        raise KeyError(name)

    def __iter__(self) -> Iterator[K]:
        return iter(self.copy())

    def __len__(self) -> int:
        return len(self._live)

    def __repr__(self) -> str:
        try:
            content = repr(self.copy())
        except Error:
            content = f"of {self._live.prefix!r}, unreadable"
        return f"<plasmid.{type(self).__name__} {content}>"


class LiveMembers(Live[tuple[T, T], T]):
    """A `plasmid.Live` of the own keys of all members that are alive: `node.live(...)`.

    It maps `(member, key)` to a value. A member's keys go when it fails, and return with it.
    """

    def owner(self, key: Id) -> T | None:
        """Return the first of the `owners` of `key`, or None if the view is empty."""
        return next(iter(self.owners(key, 1)), None)

    def owners(self, key: Id, count: int) -> list[T]:
        """Choose up to `count` of the members that have a key in this view.

        `key` is any name, such as that of a job. Hosts that see the same members choose the same
        ones. This is no lock: a partition has an owner on each side.
        """
        return self._live.owners(key, count)

    def _find(self, name: Any) -> list[T]:
        if not isinstance(name, tuple) or len(name) != 2:
            raise TypeError(f"the keys of this view are pairs (member, key), not {name!r}")
        return self._live.find(*name)
