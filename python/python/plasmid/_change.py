"""The changes that `Host.changes` returns."""

from typing import TYPE_CHECKING, Generic, Literal, NamedTuple, TypeAlias

if TYPE_CHECKING:
    from typing_extensions import TypeVar

    # Hosts return `bytes` only if they are created with `text=False`.
    T = TypeVar("T", str, bytes, default=str)
else:
    from typing import TypeVar

    T = TypeVar("T", str, bytes)


class SetChange(NamedTuple, Generic[T]):
    """A key of `participant` has a new value.

    If `shared` is true, the key belongs to the shared map, and `participant` is its writer.
    """

    kind: Literal["set"]
    participant: T
    key: T
    value: T
    version: int
    generation: int
    shared: bool


class DeleteChange(NamedTuple, Generic[T]):
    """A key of `participant` was deleted.

    If `shared` is true, a key of the shared map was deleted or has expired, and `participant` is
    its last writer.
    """

    kind: Literal["delete"]
    participant: T
    key: T
    value: None
    version: int
    generation: int
    shared: bool


class ParticipantChange(NamedTuple, Generic[T]):
    """A change that affects a whole participant, or all participants.

    `kind` is one of:

    - `"join"`: the host has learnt about the participant, or the participant has come back.
    - `"leave"`, `"evict"`: the participant is gone, and so are all its keys.
    - `"replace"`: forget all keys of the participant. Its current keys follow as `"set"`.
    - `"suspect"`: the participant may not be running. See `Member`.
    - `"fail"`: the participant does not answer. Its process has probably ended.
    - `"stop"`: the participant was stopped on purpose. It can come back.
    - `"recover"`: the participant is alive again, or was wrongly suspected.
    - `"conflict"`: another process writes, or wrote, under this host's own id (see `Host.renew`).
    - `"reset"`: forget all participants. The host's full state follows. This happens if the cursor
      belongs to another host or to an earlier process, or is too old. `participant` is empty.

    After `"join"` and `"replace"`, a participant is alive unless the next change says otherwise.

    `version` is the version that the host's copy of the participant has reached.
    """

    kind: Literal[
        "join",
        "leave",
        "evict",
        "replace",
        "suspect",
        "fail",
        "stop",
        "recover",
        "conflict",
        "reset",
    ]
    participant: T
    key: None
    value: None
    version: int
    generation: int
    shared: Literal[False]


Change: TypeAlias = SetChange[T] | DeleteChange[T] | ParticipantChange[T]
