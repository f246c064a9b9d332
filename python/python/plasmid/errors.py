"""The exceptions of this package.

A call that raises an exception has changed nothing, unless the exception is a `StoreError`.

Invalid arguments raise built-in exceptions: `TypeError` for a wrong type or an unknown option, and
`ValueError` for an invalid value. If the message does not name the argument, a note does
(`__notes__`, which tracebacks show).
"""

from typing import ClassVar


class Error(Exception):
    """The base class of all exceptions of this package."""

    code: ClassVar[int]
    """The number of the same error in the C library (`plasmid.h`)."""


class DecodeError(Error, ValueError):
    """The bytes are not a valid message, or not a complete snapshot.

    The peer, the network or the program's own store has damaged them.

    A host with `encoding="json"` also raises this when it reads a value that is not JSON.
    """

    code = 4


class ForeignError(Error):
    """The message or the snapshot comes from another cluster.

    Also raised for a file that belongs to another participant or cluster.
    """

    code = 7


class UnsealedError(Error):
    """The message is not sealed, but this host has secrets.

    If the sender belongs to this cluster, it needs the same secrets.
    """

    code = 14


class UnknownSecretError(Error):
    """The message is sealed with a secret that this host does not have.

    If the sender belongs to this cluster, compare the secrets of both hosts.
    """

    code = 15


class LimitError(Error, ValueError):
    """A change, an option or a message violates a limit of this host.

    `wait_seen` raises it if peers refuse a write. `limit` is then empty if the cause is unknown.
    """

    code = 5

    limit: str
    """The name of the limit, such as `"key_bytes"`."""
    value: int
    """The value that violated the limit."""
    max: int
    """The violated bound: the maximum, or the minimum if `value` is too small."""

    def __init__(self, message: str, limit: str, value: int, max: int) -> None:
        # Pickle recreates the exception from `args`, so pass all arguments.
        super().__init__(message, limit, value, max)
        self.limit = limit
        self.value = value
        self.max = max

    def __str__(self) -> str:
        return str(self.args[0])


class BudgetError(Error, ValueError):
    """The budget is too small for any message."""

    code = 2

    needed: int
    """The minimum budget, in bytes."""

    def __init__(self, message: str, needed: int) -> None:
        super().__init__(message, needed)
        self.needed = needed

    def __str__(self) -> str:
        return str(self.args[0])


class BusyError(Error):
    """Another thread is using the same stream. Nothing has changed, so you can call again."""

    code = 6


class ConflictError(Error):
    """The host refuses to write, because another process uses its id.

    If two processes were started with the same id, stop one of them. Writes resume when the other
    process has been silent for a minute, or immediately after `Host.renew`.

    If this process inherited the host through a fork, create a new host with another id.
    """

    code = 8


class LeftError(Error):
    """The host has left (`Host.leave`). It does not write until `Host.renew`."""

    code = 11


class UnknownParticipantError(Error, KeyError):
    """The host does not know the participant."""

    code = 1

    def __str__(self) -> str:
        # KeyError.__str__ would put the message in quotes, as if it were a key.
        return str(self.args[0])


class OwnParticipantError(Error, ValueError):
    """The call needs the id of another participant. For example, a host cannot evict itself."""

    code = 3


class StoreError(Error, OSError):
    """The file of a host (`DurableState`) cannot be opened, read or written.

    `filename` is the path of the file. `errno` is the operating system's error code, if any.

    If the file was already open, the host refuses writes. Reading and gossip still work. After a
    shortage of space or descriptors, the host writes again by itself. After any other error, reopen
    the file to continue.
    """

    code = 10

    def __str__(self) -> str:
        # The message already contains the path. OSError.__str__ would append it again.
        return str(self.strerror or super().__str__())


class InUseError(StoreError):
    """Another host has the file open, in this process or in another one."""

    code = 13


class DamagedError(StoreError, ValueError):
    """The host cannot read the file, and has not changed it.

    - If the file is damaged, keep a copy of it. Then restore a backup, or choose another path.
    - If it is not a plasmid file, choose another path.
    - If a newer version of plasmid has written it, use that version.
    """

    code = 4


class AddressError(Error, OSError, ValueError):
    """A node cannot use an address: it is invalid, or another program uses the port."""

    code = 17


class ClosedError(Error):
    """The host was closed (`Host.close`). Reading still works."""

    code = 12


class TimedOutError(Error, TimeoutError):
    """The timeout of a waiting call has expired."""

    code = 16


class UnconfirmedError(Error):
    """The node is closed, but its last shared writes or messages may be lost."""

    code = 18


class InternalError(Error):
    """A bug in plasmid. Every further call on the same object raises this too."""

    code = 9
