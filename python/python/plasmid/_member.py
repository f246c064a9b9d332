"""The members that `Node.members` and `Gossiper.members` return."""

from typing import TYPE_CHECKING, Generic, Literal, NamedTuple

from ._change import T

if TYPE_CHECKING:
    from typing_extensions import disjoint_base
else:

    def disjoint_base(cls: type) -> type:
        """Stand in for the mark that only type checkers need."""
        return cls


class _Items(NamedTuple, Generic[T]):
    id: T
    state: Literal["alive", "suspect", "failed", "stopped"]
    address: str | None


@disjoint_base
class Member(_Items[T]):
    """A member of a cluster.

    `state` is one of:

    - `"alive"`: it answers, as far as this node knows.
    - `"suspect"`: it may not be running. A node says so only of a member that is known from a state
      file, and that nobody has heard since. A gossiper or a program can also doubt other members.
    - `"failed"`: it does not answer. Its process has probably ended.
    - `"stopped"`: it was closed. It keeps its state in a file, so it can come back.

    `address` is the address that peers connect to, as in `"10.0.0.7:7527"`. It is None if the
    member only opens outbound connections.

    `machine` is the same for all members on one machine, and `zone` is the member's option of that
    name. Both can be None. They are attributes, but no items of the tuple.
    """

    machine: str | None = None
    zone: str | None = None


class GossiperMember(NamedTuple, Generic[T]):
    """A member of a gossiper's cluster. `state` is the same as for `Member`.

    `address` is where the gossiper calls the member, and has the type of the host's ids. It is None
    for a member without a gossiper.
    """

    id: T
    state: Literal["alive", "suspect", "failed", "stopped"]
    address: T | None
