"""Messages between members, and the iterator that reads them."""

from typing import Generic, Literal, NamedTuple, Self

from ._change import T
from ._native import _Messages, _News
from ._reader import _Reader


class Message(NamedTuple, Generic[T]):
    """A message from the member `sender`. The value follows the host's `encoding`."""

    kind: Literal["message"]
    topic: T
    value: T
    sender: T


class Gap(NamedTuple, Generic[T]):
    """Messages of the member `sender` may be missing here, of any topic."""

    kind: Literal["gap"]
    topic: None
    value: None
    sender: T


class Messages(_Reader[Message[T] | Gap[T]], Generic[T]):
    """The iterator that `messages` returns, for a `for` or `async for` loop.

    It yields each `plasmid.Message` once, in the order of its sender. Where some may be missing, it
    yields a `plasmid.Gap`. It ends when the host is closed and all messages are read.

    The host queues up to 32 MiB for the iterator. Beyond that, the oldest messages become gaps.
    `close`, or the end of a `with` block, frees the queue.

    With `timeout`, a step raises `TimedOutError` after that many seconds without a message. The
    iterator stays usable. To read only the messages that are already waiting, call `drain`.
    """

    def __init__(
        self, news: _News, source: _Messages, timeout: float | None, prefix: str | bytes = ""
    ) -> None:
        super().__init__(news, timeout)
        self._source, self._prefix = source, prefix

    def __repr__(self) -> str:
        return f"plasmid.Messages(prefix={self._prefix!r}, timeout={self._timeout})"

    def drain(self) -> list[Message[T] | Gap[T]]:
        """Take all messages and gaps that have arrived, without waiting for more.

        The list is empty if there are none, also after a close. The iterator stays usable.
        """
        return self._source.take_all()

    def close(self) -> None:
        """Stop reading. A loop that waits in another thread or task ends."""
        self._source.close()
        self._wake_all()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _has_buffered(self) -> bool:
        return self._source.has_buffered()

    def _try_next(self) -> Message[T] | Gap[T] | None:
        return self._source.try_next()
