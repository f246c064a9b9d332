"""The answer to a message."""


class Answer(bytes):
    """The message that `Host.receive` returns. It is empty if the round is over."""

    __slots__ = ()

    @property
    def again(self) -> bool:
        """Whether the peer has more updates. If so, call `Host.initiate` again immediately.

        If both hosts lack updates, this is true for only one of them.
        """
        return False


class AnswerAgain(Answer):
    """An `Answer` whose `again` is true."""

    __slots__ = ()

    @property
    def again(self) -> bool:
        """Always true: the peer has more updates."""
        return True
