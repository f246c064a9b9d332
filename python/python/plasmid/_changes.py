"""The iterator over the change feed of a host."""

from datetime import timedelta
from typing import Generic

from ._arguments import seconds
from ._change import Change, T
from ._native import Host, _Watch
from ._reader import _Reader

# An id or a key: a str (as UTF-8), bytes, or an int (as decimal text).
Id = bytes | bytearray | memoryview | str | int


class Changes(_Reader[Change[T]], Generic[T]):
    """An iterator that yields the changes of a host as `plasmid.Change` objects.

        for change in plasmid.Changes(host):
            ...

    The loop waits for new changes. `async for` does the same in asyncio. Both end when the host is
    closed and the reader has seen all changes. Ctrl-C ends `for` too, with a `KeyboardInterrupt`.

    Iteration starts with the host's current state. A slow reader costs no memory: if a key changes
    several times, the reader only gets the newest value. `prefix` and `participant` filter the
    changes, as in `Host.changes`. If loops share one `Changes`, each change goes to one of them.

    A reader can stop, and later resume from `cursor` on the same host object. The cursor lags
    behind the last change that was yielded. So a resumed reader may get some changes again, but
    misses none.

    With `timeout`, a step raises `TimedOutError` after that many seconds without a change. The
    iterator stays usable.

    Raises the errors of `Host.changes`, and `OSError` if the process has too many open files.
    """

    cursor: bytes | None
    """The position to resume from: `plasmid.Changes(host, cursor)`."""

    def __init__(
        self,
        host: Host[T],
        cursor: bytes | None = None,
        prefix: Id | None = None,
        participant: Id | None = None,
        *,
        timeout: float | timedelta | None = None,
    ) -> None:
        self._prefix, self._participant = prefix, participant
        self._watch: _Watch[T] = _Watch(host, cursor, prefix, participant)
        super().__init__(self._watch.news(), seconds("timeout", timeout))
        self.cursor = cursor

    def __repr__(self) -> str:
        selection = f"prefix={self._prefix!r}, participant={self._participant!r}"
        return f"plasmid.Changes({selection}, timeout={self._timeout})"

    def _has_buffered(self) -> bool:
        return self._watch.buffered > 0

    def _try_next(self) -> Change[T] | None:
        try:
            return self._watch.try_next()
        finally:
            # Other threads can read this copy while the watch is in use.
            self.cursor = self._watch.cursor
