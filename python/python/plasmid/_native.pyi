# Type stubs of the extension module. test_stubs.py copies the docstrings here from the Rust source,
# and generates the types of the options from the crate's table.

from collections.abc import (
    Coroutine,
    ItemsView,
    Iterable,
    Iterator,
    KeysView,
    MutableMapping,
    ValuesView,
)
from datetime import timedelta
from os import PathLike
from types import GenericAlias, TracebackType
from typing import Any, Generic, Literal, NoReturn, TypeAlias, TypedDict, final, overload

from _typeshed import SupportsKeysAndGetItem
from typing_extensions import Buffer, TypeVar, Unpack

from ._answer import Answer
from ._change import Change, T
from ._changes import Changes
from ._live import Live, LiveMembers
from ._member import GossiperMember, Member
from ._messages import Gap, Message, Messages

# An id or a key: a str (as UTF-8), bytes, or an int (as decimal text).
_Key: TypeAlias = Buffer | str | int
# A value can also be a float. With JSON, `T` is `Any`, so `_Value | T` allows anything.
_Value: TypeAlias = Buffer | str | int | float
_Json: TypeAlias = dict[str, Any] | list[Any] | tuple[Any, ...] | None

_D = TypeVar("_D")

_Status: TypeAlias = Literal["present", "left", "evicted"]
_MemberState: TypeAlias = Literal["alive", "suspect", "failed", "stopped"]

__all__ = [
    "Batch",
    "DurableState",
    "Exchange",
    "Gossiper",
    "Host",
    "LocalState",
    "Node",
    "SharedMap",
    "Stream",
    "Totals",
    "_Diffs",
    "_Live",
    "_Messages",
    "_News",
    "_Receipt",
    "_Tickets",
    "_Watch",
    "__version__",
    "_option_types",
    "new_secret",
]

__version__: str

def new_secret() -> str:
    """Generate a secret of 64 hexadecimal digits. Do so once, and give it to all hosts of a
    cluster.
    """

def _option_types(name: str) -> list[tuple[str, str]]:
    """Return the name and the type of each option of `"Host"`, `"Node"` or `"Gossiper"`."""

# Generated: start
class _Options(TypedDict, total=False):
    secrets: Iterable[Buffer | str] | None
    secrets_file: str | PathLike[str] | None
    accept_unsealed: bool
    ordering: Literal["depth", "breadth"]
    writes_per_minute: int
    keep_messages_ms: int | timedelta
    evict_after_ms: int | timedelta
    auto_compact: bool
    tombstone_age_ms: int | timedelta
    generation_ahead_ms: int | timedelta
    compression: bool
    pad_datagrams: bool
    digests: Literal["smallest", "plain", "sketch"]
    generation: int | None
    nonce: int | None
    seed: int | None
    key_bytes: int
    value_bytes: int
    message_bytes: int
    participants: int
    keys_per_participant: int
    shared_keys: int
    ttl_keys: int
    participant_bytes: int
    state_bytes: int
    fragment_bytes: int
    departed: int
    change_records: int

class _NodeOptions(TypedDict, total=False):
    zone: str | None
    gateway: bool | None
    shared_memory: bool | None
    secrets_file: str | PathLike[str] | None
    accept_unsealed: bool
    relaxed: bool
    ordering: Literal["depth", "breadth"]
    keep_messages_ms: int | timedelta
    failure_timeout_ms: int | timedelta | None
    evict_after_ms: int | timedelta
    auto_compact: bool
    tombstone_age_ms: int | timedelta
    generation_ahead_ms: int | timedelta
    compression: bool
    pad_datagrams: bool
    digests: Literal["smallest", "plain", "sketch"]
    key_bytes: int
    value_bytes: int
    message_bytes: int
    participants: int
    keys_per_participant: int
    shared_keys: int
    ttl_keys: int
    participant_bytes: int
    state_bytes: int
    fragment_bytes: int
    departed: int
    change_records: int

class _AllNodeOptions(_NodeOptions, total=False):
    seeds: Iterable[str] | None
    listen: str | None
    advertise: str | None
    secrets: Iterable[Buffer | str] | None
    data_dir: str | PathLike[str] | None
    path: str | PathLike[str] | None
    history: bool

class _GossiperOptions(TypedDict, total=False):
    cluster: _Key | None
    id: _Key | None
    seeds: Iterable[str] | None
    advertise: str | None
    secrets: Iterable[Buffer | str] | None
    secrets_file: str | PathLike[str] | None
    accept_unsealed: bool
    path: str | PathLike[str] | None
    relaxed: bool
    history: bool
    ordering: Literal["depth", "breadth"]
    writes_per_minute: int
    keep_messages_ms: int | timedelta
    failure_timeout_ms: int | timedelta | None
    interval_ms: int | timedelta | None
    budget: int | None
    bytes_per_second: int | None
    evict_after_ms: int | timedelta
    auto_compact: bool
    tombstone_age_ms: int | timedelta
    generation_ahead_ms: int | timedelta
    compression: bool
    pad_datagrams: bool
    digests: Literal["smallest", "plain", "sketch"]
    generation: int | None
    nonce: int | None
    seed: int | None
    key_bytes: int
    value_bytes: int
    message_bytes: int
    participants: int
    keys_per_participant: int
    shared_keys: int
    ttl_keys: int
    participant_bytes: int
    state_bytes: int
    fragment_bytes: int
    departed: int
    change_records: int

# Generated: end

@final
class Node(Generic[T]):
    """A member of a cluster: it finds the other members, and shares its state with them. Values are
    strings: `17` is read as `"17"`. With `encoding="json"`, they keep their types.

        with plasmid.Node("shop") as node:
            node["load"] = 17                  # only this node writes this key
            node.shared["flags/sale"] = "on"   # every node may write this one
            for change in node.changes():      # the changes of all nodes
                print(change)

    Processes with the same `cluster` name find each other on one machine. For several machines,
    list one of them in `seeds`, and give all nodes the same secret (`plasmid.new_secret()`).
    An address looks like `"10.0.0.7:7527"`. With `listen=""`, the node only connects outwards.

    A new node does not have the keys of other nodes yet: `wait_ready` waits for them. At the end
    of the `with` block, or else of the program, the node sends its state to its peers and closes. A
    node without a `path` also leaves the cluster permanently.

    The node gossips in its own thread, which does not need the GIL. Problems go to the logger
    `plasmid`. With gevent or eventlet, other greenlets run during each wait. In a forked child,
    reads and writes raise `ConflictError`. Start a new node there.

    Raises `AddressError` if the node cannot listen or a seed is invalid, and the errors of
    `plasmid.Host`. The constructor never waits for other nodes, and reads no environment variables.

    Options, besides those of `plasmid.Host`:

    - `id`: The id of the member, unique in the cluster. By default, the id in its file. Or else a
      node's hostname and port, and a gossiper's address after a random prefix.
    - `seeds`: Where to look for the cluster: addresses, DNS names, or `file:PATH`. A node also
      looks on its machine. A gossiper takes names and files only on UDP.
    - `listen`: The address to listen on. By default, the first free port from 7527: on all
      interfaces with a secret, and otherwise on loopback.
    - `advertise`: The address at which the others reach this member, if it cannot detect that.
    - `zone`: The zone of this machine, such as `eu-west-1a`. A change enters each zone once.
    - `gateway`: Prefer this node for passing changes on to other machines and zones. The agent does
      so by default. Default: False.
    - `shared_memory`: On Linux, push to the other nodes of this machine through shared memory.
      Default: True.
    - `data_dir`: A directory that keeps the shared keys. All processes of a machine can use the
      same one.
    - `path`: A file that keeps the whole state of one process.
    - `relaxed`: Let writes return before they are in the file at `path`. Default: False.
    - `history`: Keep and send replaced values too. Default: False.
    - `failure_timeout_ms`: How long this member can be frozen or unreachable before the others
      count it as failed. A node takes 2s to 10m. Default: 10000 (10s).
    """

    @overload
    def __new__(
        cls,
        cluster: _Key,
        id: _Key | None = None,
        *,
        seeds: Iterable[str] | None = (),
        listen: str | None = None,
        advertise: str | None = None,
        secrets: Iterable[Buffer | str] | None = (),
        path: str | PathLike[str] | None = None,
        data_dir: str | PathLike[str] | None = None,
        history: bool = False,
        encoding: Literal["utf8"] = "utf8",
        text: Literal[True] = True,
        **options: Unpack[_NodeOptions],
    ) -> Node[str]: ...
    @overload
    def __new__(
        cls,
        cluster: _Key,
        id: _Key | None = None,
        *,
        text: Literal[False],
        **options: Unpack[_AllNodeOptions],
    ) -> Node[bytes]: ...
    @overload
    def __new__(
        cls,
        cluster: _Key,
        id: _Key | None = None,
        *,
        encoding: Literal["bytes"],
        **options: Unpack[_AllNodeOptions],
    ) -> Node[bytes]: ...
    @overload
    def __new__(
        cls,
        cluster: _Key,
        id: _Key | None = None,
        *,
        encoding: Literal["json"],
        **options: Unpack[_AllNodeOptions],
    ) -> Node[Any]: ...
    @overload
    @staticmethod
    def from_env(
        cluster: _Key | None = None,
        *,
        id: _Key | None = None,
        encoding: Literal["utf8"] = "utf8",
        **defaults: Unpack[_AllNodeOptions],
    ) -> Node[str]:
        """Start a node with the options of the environment: `PLASMID_CLUSTER`, `PLASMID_SEEDS`,
        `PLASMID_SECRETS` and so on. A variable overrides the argument of its name, unless it is
        empty. Raises `ValueError` for an invalid variable, and names it.
        """
    @overload
    @staticmethod
    def from_env(
        cluster: _Key | None = None,
        *,
        id: _Key | None = None,
        encoding: Literal["bytes"],
        **defaults: Unpack[_AllNodeOptions],
    ) -> Node[bytes]: ...
    @overload
    @staticmethod
    def from_env(
        cluster: _Key | None = None,
        *,
        id: _Key | None = None,
        encoding: Literal["json"],
        **defaults: Unpack[_AllNodeOptions],
    ) -> Node[Any]: ...
    @property
    def host(self) -> Host[T]:
        """The `plasmid.Host` of this node. All its methods can be used, from any thread."""
    @property
    def id(self) -> T:
        """The id of this node. A default id can gain a suffix while the node starts, so read it
        after `wait_ready`. Later, it changes only if a running member turns out to have the same
        one.
        """
    @property
    def address(self) -> str | None:
        """The address that peers connect to, as in `"10.0.0.7:7527"`. None if there is none."""
    @property
    def shared(self) -> SharedMap[T]:
        """The map that every node may write. The newest write wins, and values outlive their
        writers.
        """
    @overload
    def get(self, key: _Key, default: None = None, *, participant: _Key | None = None) -> T | None:
        """Return the value of a key of `participant` (by default, this node), or else `default`."""
    @overload
    def get(self, key: _Key, default: T, *, participant: _Key | None = None) -> T: ...
    @overload
    def get(self, key: _Key, default: _D, *, participant: _Key | None = None) -> T | _D: ...
    def broadcast(self, topic: _Key, value: _Value | T) -> None:
        """Send a message to the readers of all members, as `plasmid.Host.broadcast` does."""
    def send(self, member: _Key, topic: _Key, value: _Value | T) -> None:
        """Send a message to the readers of one member, as `plasmid.Host.send` does."""
    def messages(
        self, prefix: _Key | None = None, *, timeout: float | timedelta | None = None
    ) -> Messages[T]:
        """Return a `plasmid.Messages`: the messages from now on whose topics have a prefix."""
    def totals(self, prefix: _Key) -> Totals[T]:
        """Return the `plasmid.Totals` whose keys start with a prefix."""
    def live(self, prefix: _Key) -> LiveMembers[T]:
        """Return a `plasmid.LiveMembers`: the own keys with a prefix, of all members that are
        alive.
        """
    def set(self, key: _Key, value: _Value | T, ttl_ms: int | timedelta | None = None) -> int:
        """Set a key of this node, and return the version of this change, as `plasmid.Host.set`
        does.
        """
    def delete(self, key: _Key) -> int:
        """Delete a key of this node, and return the version, as `plasmid.Host.delete` does."""
    def update(
        self,
        other: SupportsKeysAndGetItem[Any, _Value | T] | Iterable[tuple[_Key, _Value | T]] = (),
        /,
        **more: _Value | T,
    ) -> None:
        """Set several keys of this node, as `plasmid.Host.update` does."""
    @overload
    def pop(self, key: _Key) -> T:
        """Delete a key of this node, and return its value, as `plasmid.Host.pop` does."""
    @overload
    def pop(self, key: _Key, default: T) -> T: ...
    @overload
    def pop(self, key: _Key, default: _D) -> T | _D: ...
    def batch(self) -> Batch:
        """Collect changes in a `with` block, and write them at once: see `plasmid.Host.batch`."""
    def get_from_all(self, key: _Key) -> dict[T, T]:
        """Return a `dict` from id to the value of `key`, also for failed and stopped members."""
    def get_from_alive(self, key: _Key) -> dict[T, T]:
        """Return a `dict` from id to the value of `key`, for the members that are alive."""
    def changes(
        self,
        cursor: bytes | None = None,
        prefix: _Key | None = None,
        participant: _Key | None = None,
        *,
        timeout: float | timedelta | None = None,
    ) -> Changes[T]:
        """Iterate over the current state and then the changes of all nodes, until this one is
        closed. Members that join, leave, fail or recover are changes too, so check
        `change.kind`. `prefix` filters by key, and `participant` by node.
        `help(plasmid.Changes)` explains the rest.
        """
    def members(self) -> list[Member[T]]:
        """Return a `plasmid.Member` for this node, and each that has not left or been evicted."""
    def join(self, *addresses: str) -> None:
        """Add `seeds` without waiting. If one is invalid, add none and raise `AddressError`."""
    def wait_ready(self, timeout: float | timedelta | None = None) -> bool:
        """Wait until this node has the state of its cluster, and return True. Return False if
        nobody has any, as for the first node. After `timeout` seconds (None: never), a
        `TimedOutError` names what is missing, such as a silent seed. In asyncio, use
        `plasmid.aio.wait_ready`.
        """
    def wait_joined(self, timeout: float | timedelta | None = None) -> None:
        """Like `wait_ready`, which most programs need, but wait for the full state of one other
        node.
        """
    def wait_seen(
        self,
        version: int | None = None,
        peers: int | Literal["all"] | None = None,
        timeout: float | timedelta | None = None,
        *,
        machines: int = 0,
    ) -> None:
        """Wait until other nodes have this node's state, as `plasmid.Host.wait_seen` does."""
    def leave(self, timeout: float | timedelta) -> None:
        """Leave the cluster, and close the node. A node that later opens the same file rejoins with
        an empty map. Raises `TimedOutError` unless three other nodes (or all, if there are
        fewer) confirm the departure within `timeout` seconds. The node is closed in either case.
        """
    def close(self) -> None:
        """Hand the state over, and close the node, as the end of its `with` block does. A closed
        node is read-only, and a second call does nothing. It closes even if it raises
        `UnconfirmedError`: its shared writes or messages may be lost, and the cluster may live
        on.
        """
    def counters(self) -> dict[str, int]:
        """Return the numbers for monitoring by name, such as `bytes_in`. Later versions can add
        some.
        """
    def stats(self) -> dict[str, int]:
        """Another name for `counters`."""
    def metrics(self) -> str:
        """Return the numbers of `counters` as text for Prometheus (`text/plain; version=0.0.4`)."""
    def report(self) -> dict[str, Any]:
        """Return addresses, metrics, members, problems and recent events, as a `dict` for JSON."""
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    def __getitem__(self, key: _Key, /) -> T: ...
    def __setitem__(self, key: _Key, value: _Value | T, /) -> None: ...
    def __delitem__(self, key: _Key, /) -> None: ...
    def __contains__(self, key: _Key, /) -> bool: ...
    def __aenter__(self) -> Coroutine[Any, Any, Node[T]]: ...
    def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
        /,
    ) -> Coroutine[Any, Any, None]: ...
    def __enter__(self) -> Node[T]: ...
    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
        /,
    ) -> None: ...

@final
class LocalState:
    """A host with this `state` keeps everything in memory.

    With `history` (the default), the host keeps and sends replaced values too. Without, it keeps
    and sends only the newest value of each key.
    """

    def __new__(cls, history: bool = True) -> LocalState: ...
    @property
    def history(self) -> bool:
        """Whether the host keeps replaced values."""
    def __eq__(self, other: object, /) -> bool: ...
    def __hash__(self, /) -> int: ...
    def __reduce__(self) -> tuple[type[LocalState], tuple[bool]]: ...

@final
class DurableState:
    """A host with this `state` keeps its map in a file, so that it outlives the process:

        with plasmid.Host("a", state=plasmid.DurableState("a.state")) as host:
            host["color"] = "red"  # returns when the change is on the disk

    If the file exists, the host resumes from it: with the same versions, the same generation, and
    copies of other participants that are a few seconds old. Otherwise the host creates the file.
    The file can also contain a `Host.snapshot`.

    When a write returns, the change is on the disk. Only then do readers and peers see it. So a
    visible change is never lost, even if the process is killed or the power fails. Concurrent
    writes share one fsync (group commit), and readers never wait for it. In asyncio, write with
    `await asyncio.to_thread(host.set, key, value)`.

    A relaxed host does not wait for the disk: changes are visible at once, and on the disk after
    the next `tick`. A crash can lose the last changes. The host then starts a new generation, so
    that its peers replace their copies.

    Only one host at a time can have the file open, until `Host.close` or the end of the process.
    The host also creates `<path>.plasmid-lock`. It occasionally rewrites the file through
    `<path>.plasmid-new`, so the disk needs space for two copies. A relative path is resolved
    against the working directory when the host is created.

    Arguments:

    - `path`: the path of the file, `str` or `os.PathLike`. Its directory must exist.
    - `history`: as for `LocalState`.
    - `relaxed`: whether readers and peers see a change before it is on the disk.

    `history` and `relaxed` can change between restarts. Raises `TypeError` if `path` is not a path,
    and `ValueError` if it is empty. The file is only opened by `Host(...)`.
    """

    def __new__(
        cls, path: str | PathLike[str], history: bool = True, relaxed: bool = False
    ) -> DurableState: ...
    @property
    def path(self) -> str:
        """The path of the file, as a `str`."""
    @property
    def history(self) -> bool:
        """Whether the host keeps replaced values."""
    @property
    def relaxed(self) -> bool:
        """Whether readers and peers see a change before it is on the disk."""
    def __eq__(self, other: object, /) -> bool: ...
    def __hash__(self, /) -> int: ...
    def __reduce__(self) -> tuple[type[DurableState], tuple[str, bool, bool]]: ...

@final
class Host(Generic[T]):
    """One participant's map, and copies of the maps of all other participants.

    A host owns one map, which only it can write (`host[key] = value`). It receives the maps of the
    other participants from its peers (`host.get(key, participant=id)`). Ids and keys are strings.
    So are values, unless you choose another `encoding`.

    The host of a `plasmid.Node` gossips automatically. For any other host, your program transports
    the messages. Two hosts bring each other up to date in a round of two to five messages. Continue
    until the answer is empty:

        message = a.initiate()
        while message:
            message = a.receive(b.receive(message))

    Every host can write the map `shared`, which belongs to no participant:
    `host.shared["flag"] = "on"`. The newest write wins at every host.

    Every duration that you pass can be a `datetime.timedelta`. A plain number is in milliseconds if
    the name of the argument ends in `_ms`, and otherwise in seconds.

    A host is thread-safe. A call that raises an exception has changed nothing, unless the exception
    is a `StoreError`, or the call is an `update`.

    A host follows the system's clock, unless you pass a time of your own to `tick`. Call `tick`
    about once a second, as a node does. Without it, an idle host frees nothing and evicts nobody.

    An update that exceeds the budget (the maximum size of a message) is sent in fragments, over
    several rounds. Later updates of the same participant wait for it.

    With `state=DurableState(path)`, the host stores its map in a file, so the map survives a
    restart.

    A host belongs to the process that created it. In a forked child, the host is read-only, and all
    other calls raise `ConflictError`. With a gossiper, so do reads. Create a new host there.

    Arguments:

    - `id`: the id of this participant: 1 to 128 bytes, unique in the cluster.
    - `encoding`: the types that the host returns. Messages, cursors and snapshots are always bytes.
      - `"utf8"`, the default: `str`. Numbers become strings (`"17"`, `"0.5"`). Bools are refused.
        Invalid UTF-8 is decoded with `surrogateescape`, like file names, so passing such a `str`
        back preserves its bytes. But `print(value)` and `value.encode()` can raise
        `UnicodeEncodeError` for it. `repr(value)` never does.
      - `"bytes"`: ids, keys and values are `bytes`. `text=False` has the same effect.
      - `"json"`: a value is None, a bool, a finite number, a `str`, or a list or `dict` of these. A
        tuple comes back as a list. If a stored value is not JSON, a read of that key raises
        `DecodeError`. `items`, `values`, `get_from_all` and `get_from_alive` skip it, and log a
        warning. Changes, `history`, `updates` and `popitem` have a `plasmid.InvalidValue` instead.
    - `state`: `LocalState(history=False)` keeps only the newest value of each key.
      `DurableState(path)` keeps the host in a file.

    Some of the options below need care:

    - A secret is a string from `plasmid.new_secret()`, or 32 bytes. With secrets, the minimum
      budget is 545 bytes. With `accept_unsealed`, senders without a secret can still read and write
      everything.
    - The `ordering` `"depth"` prefers the participant with the most pending updates. `"breadth"`
      sends the oldest update of every participant.
    - Do not use `compression` if an attacker can choose some of the values: the size of a sealed
      message then reveals whether another value in it resembles the attacker's.
    - `pad_datagrams` prevents amplification attacks. A message is a datagram if its budget is at
      most 65,535 bytes. Hosts pad their requests to at most a third of the budget, and do not
      answer requests that are too short.
    - `auto_compact` removes tombstones (records of deleted keys) and replaced values when they use
      more than half of the map and no peer needs them, or four times the space of the live values.
    - Eviction needs at least four ticks within `evict_after_ms`, and can take up to four such
      periods. With N hosts that each start a round every R ms, the last sign of life of a running
      host is about N/4 × R ms old. Choose at least ten times that.
    - With `generation_ahead_ms=0`, the host still refuses generations after the year 4199.
    - A `generation` is below 2**63. By default, it is the milliseconds since 1970 × 2**16, plus 16
      random bits. A host that continues from its file keeps its earlier generation.

    Raises `LimitError` if the id, the generation or a limit is out of range, and `OSError` if the
    operating system provides no random numbers. With a file, it also raises `InUseError` (another
    host has the file open), `ForeignError` (the file belongs to another participant or cluster),
    `DamagedError` (the file is damaged, or not a plasmid file) and `StoreError` (an I/O error).
    These errors leave the file unchanged.

    Options:

    - `cluster`: The name of the cluster. A host refuses messages from other clusters. A node needs
      a name.
    - `secrets`: The secrets of the cluster. The first one seals messages, and any of them opens
      one.
    - `secrets_file`: A file with one secret on each line, of at most 64 KiB. These follow the
      `secrets`.
    - `accept_unsealed`: Accept peers without a secret too, while you introduce secrets in a running
      cluster. Default: False.
    - `ordering`: The order in which this host sends updates that need several messages. Default:
      "depth".
    - `writes_per_minute`: How often the program would like to write. Any number but 0 turns on flow
      control, which advises a pace that the datagrams can carry. Default: 0.
    - `keep_messages_ms`: How long a sender keeps its messages for the members that lack them. Give
      all members the same time. Default: 20000 (20s).
    - `evict_after_ms`: Evict members that have been silent for this long, on a node at least 5s. 0
      means never. Default: 0. For a node: 3600000 (1h).
    - `auto_compact`: Remove replaced values and old records of deleted keys automatically. Default:
      True.
    - `tombstone_age_ms`: The age at which `auto_compact` removes the records of deleted own keys. 0
      means never. Default: 3600000 (1h).
    - `generation_ahead_ms`: Refuse members and shared writes whose clock is further ahead than
      this. 0 means never. Default: 31536000000 (365d).
    - `compression`: Compress large messages on streams, if the peer does so too. Default: False.
    - `pad_datagrams`: Answer a datagram with at most three times its size. All hosts must agree on
      this. Default: True.

    Limits, which all hosts of a cluster should share:

    - `key_bytes`: The size of a key. Default: 1024.
    - `value_bytes`: The size of a value. A value that does not fit into a message is sent in
      fragments. Default: 1048576 (1MiB).
    - `message_bytes`: The size of a message, and of one update or batch. Default: 16777216 (16MiB).
    - `participants`: The number of members, including this one. Default: 65536.
    - `keys_per_participant`: The number of own keys of one member. Default: 131072.
    - `shared_keys`: The number of shared keys without a TTL. Only local writes are refused.
      Default: 65536.
    - `ttl_keys`: The number of shared keys whose TTL has not ended, deleted or not. Only local
      writes are refused. Default: 65536.
    - `participant_bytes`: The memory for one member's map. An update uses about 35 bytes besides
      its key and value. Default: 268435456 (256MiB).
    - `state_bytes`: The memory for the shared keys and the maps of all other members. Default:
      1073741824 (1GiB).
    - `fragment_bytes`: The memory for large updates that have arrived only in part. Default:
      67108864 (64MiB).
    - `departed`: The number of former members that the host remembers, so that stale messages
      cannot bring them back. Default: 16384.
    - `change_records`: The number of changes that a reader can fall behind before it gets whole
      maps again. Default: 65536.

    Options for tests:

    - `digests`: The form in which the host describes its state to peers. Default: "smallest".
    - `generation`: The generation in which the host starts. By default, it comes from the clock.
    - `nonce`: The number that tells two processes with one id apart. By default, it is random.
    - `seed`: The seed of every random choice of the host. By default, it is random.
    """

    @overload
    def __new__(
        cls,
        id: _Key,
        *,
        encoding: Literal["utf8"] = "utf8",
        text: Literal[True] = True,
        cluster: _Key | None = "",
        state: LocalState | DurableState | None = None,
        **options: Unpack[_Options],
    ) -> Host[str]: ...
    @overload
    def __new__(
        cls,
        id: _Key,
        *,
        text: Literal[False],
        cluster: _Key | None = "",
        state: LocalState | DurableState | None = None,
        **options: Unpack[_Options],
    ) -> Host[bytes]: ...
    @overload
    def __new__(
        cls,
        id: _Key,
        *,
        text: bool,
        cluster: _Key | None = "",
        state: LocalState | DurableState | None = None,
        **options: Unpack[_Options],
    ) -> Host[Any]: ...
    @overload
    def __new__(
        cls,
        id: _Key,
        *,
        encoding: Literal["bytes"],
        cluster: _Key | None = "",
        state: LocalState | DurableState | None = None,
        **options: Unpack[_Options],
    ) -> Host[bytes]: ...
    @overload
    def __new__(
        cls,
        id: _Key,
        *,
        encoding: Literal["json"],
        cluster: _Key | None = "",
        state: LocalState | DurableState | None = None,
        **options: Unpack[_Options],
    ) -> Host[Any]: ...
    @overload
    @staticmethod
    def restore(
        data: Buffer,
        *,
        encoding: Literal["utf8"] = "utf8",
        text: Literal[True] = True,
        cluster: _Key | None = "",
        state: LocalState | None = None,
        **options: Unpack[_Options],
    ) -> Host[str]:
        """Create a host from a `snapshot`. It has the id, the map and the copies of the earlier
        host, and starts a new generation. Takes the options of `Host(...)`.

        Changes made after the snapshot are lost everywhere, because peers replace their copies with
        the restored map. A host that had left is present again, with an empty map. Limits apply
        only to later changes. Cursors of the earlier host are not valid.

        Raises `DecodeError` if `data` is not a whole snapshot, `ForeignError` if it comes from
        another cluster, and `LimitError` as `Host(...)` does.
        """
    @overload
    @staticmethod
    def restore(
        data: Buffer,
        *,
        text: Literal[False],
        cluster: _Key | None = "",
        state: LocalState | None = None,
        **options: Unpack[_Options],
    ) -> Host[bytes]: ...
    @overload
    @staticmethod
    def restore(
        data: Buffer,
        *,
        text: bool,
        cluster: _Key | None = "",
        state: LocalState | None = None,
        **options: Unpack[_Options],
    ) -> Host[Any]: ...
    @overload
    @staticmethod
    def restore(
        data: Buffer,
        *,
        encoding: Literal["bytes"],
        cluster: _Key | None = "",
        state: LocalState | None = None,
        **options: Unpack[_Options],
    ) -> Host[bytes]: ...
    @overload
    @staticmethod
    def restore(
        data: Buffer,
        *,
        encoding: Literal["json"],
        cluster: _Key | None = "",
        state: LocalState | None = None,
        **options: Unpack[_Options],
    ) -> Host[Any]: ...
    @property
    def id(self) -> T:
        """The id of the host's own participant."""
    @property
    def generation(self) -> int:
        """The generation of the host's own participant. It grows with `renew`, when the host comes
        back after an eviction, and when another process has written under this id.
        """
    @property
    def room_needed(self) -> int:
        """The budget in bytes that the host's last answer would have needed to hold its largest
        update, or 0 if no update was too large.

        An update that exceeds the budget is still sent, in fragments over several rounds.
        """
    @property
    def conflicts(self) -> int:
        """The number of received messages that revealed another process using this host's id."""
    @property
    def skipped(self) -> int:
        """The number of times that the host could not apply a participant's updates, because
        earlier updates were missing or a limit was reached. The host requests skipped updates
        again.
        """
    @property
    def forgotten(self) -> int:
        """The number of departed (left or evicted) participants that the host has forgotten to stay
        within the limit `departed`.
        """
    @property
    def encoding(self) -> Literal["utf8", "bytes", "json"]:
        """The types that the host returns: `"utf8"`, `"bytes"` or `"json"`."""
    def set(self, key: _Key, value: _Value | T, ttl_ms: int | timedelta | None = None) -> int:
        """Set a key of the host's own map, and return the version of this change. Versions start at
        1 and increase by 1, even if the key already has this value.

        With `ttl_ms`, the key expires after that many milliseconds. Any later change of the key
        cancels the TTL. The key ends on time at every reader, even if this host has crashed.

        A host with a file returns when the change is on the disk. Only then do readers and peers
        see it. A relaxed host does not wait, and the change is visible immediately.

        Raises `LimitError` if a limit would be exceeded, `LeftError` after `leave`, `ConflictError`
        if another process uses this id (see `renew`), and `ClosedError` after `close`. In these
        cases, nothing has changed.

        Raises `StoreError` if the file cannot be written, and for every later write. The change is
        not visible. But it may appear when the host recovers, or when the file is reopened.
        """
    def delete(self, key: _Key) -> int:
        """Delete a key of the host's own map. Returns the version of this change. If there is no
        such key, nothing changes, and this returns the version of the last change.

        `history` and `updates` show the deletion until the map is compacted.

        Raises the errors of `set`.
        """
    def update(
        self,
        other: SupportsKeysAndGetItem[Any, _Value | T] | Iterable[tuple[_Key, _Value | T]] = (),
        /,
        **more: _Value | T,
    ) -> None:
        """Set several own keys, from the arguments of `dict.update`. A host with a file writes to
        the disk only once. Unlike with `batch`, other hosts can see some of the keys before the
        rest.

        Raises the errors of `set`. After a `LimitError`, the keys before the failing one stay set.
        """
    @overload
    def pop(self, key: _Key) -> T:
        """Delete an own key, and return the value that it had. If it had none, return `default`, or
        raise `KeyError` if there is no `default`.

        If several threads pop a key, only one gets its value. Raises the errors of `set`.
        """
    @overload
    def pop(self, key: _Key, default: T) -> T: ...
    @overload
    def pop(self, key: _Key, default: _D) -> T | _D: ...
    def batch(self) -> Batch:
        """Create a batch: several changes with a single version. Readers on every host see either
        all of them or none:

            with host.batch() as batch:
                batch.set("shard 1", "node a")
                batch.delete("shard 2")
            batch.version

        The host writes them when the block ends. If the block ends with an exception, it writes
        nothing.
        """
    def tick(self, now_ms: int | None = None) -> None:
        """Set the host's clock to the system time, and do periodic maintenance. Call this about
        once a second. If the system time jumps back, the host's clock continues from where it
        was.

        The host deletes expired keys, removes old tombstones (with `auto_compact`), and evicts
        participants that have been silent for `evict_after_ms`.

        A host with a file also saves its copies of other participants periodically, and a relaxed
        host saves its own changes. So this can wait for the disk. Raises `StoreError` if the file
        cannot be written, and `ClosedError` after `close`.

        `now_ms` is for tests, and for programs with a clock of their own: the milliseconds since
        1970. The host's time then stands still until the next tick. Raises `ValueError` for a
        number that looks like seconds, unless the host has a time base of its own, such as an
        uptime with `generation_ahead_ms=0`.
        """
    def compact(self, up_to: int | None = None) -> int:
        """Remove the host's own tombstones and replaced values up to the version `up_to` (by
        default, all of them). Peers then do the same in their copies. Returns the new
        `compacted_version`. A compaction that removes something gets a version, like any other
        change.

        A batch is kept whole while any of its values is still current, so compaction can stop
        before `up_to`. Without `up_to`, the host avoids this by first rewriting those values.

        Raises `LimitError` if `up_to` is above `max_version()`, and the errors of `set`.
        """
    def leave(self) -> int:
        """Leave the cluster. Returns the version of this change. The host's map becomes empty, and
        all other hosts learn that it has left. Writes raise `LeftError` until `renew`. A second
        call changes nothing.

        Keep gossiping until at least one peer has received this change.

        Raises `LimitError`, `ConflictError`, `ClosedError` and `StoreError` as `set` does.
        """
    def renew(self) -> int:
        """Start a new generation, higher than any that the host has seen for its id, and return it.
        The map and its versions are kept.

        After `leave`, this rejoins the cluster with an empty map. After a `ConflictError`, it
        allows writes again. Writes also resume automatically once the conflicting process has been
        silent for a minute, so call `renew` only if you know that it has stopped.

        Raises `LimitError` if no greater generation is left, and `ClosedError` and `StoreError` as
        `set` does.
        """
    def mark(self, participant: _Key, state: _MemberState) -> None:
        """Set the state of another member: `"alive"`, `"suspect"`, `"failed"` or `"stopped"`.

        This is for programs with a failure detector of their own. `get_from_alive`, live views and
        the change feed follow the state. It is neither gossiped nor stored. A member that starts a
        new generation is alive again. For the host itself, and for a participant that is not
        present, this does nothing.

        Raises `ValueError` for another state, and for the host of a node.
        """
    def evict(self, participant: _Key) -> int:
        """Evict a participant that is permanently gone. All hosts drop its map within a minute.
        Returns the version of this change. If the participant is already evicted, nothing
        changes.

        A participant that is still running rejoins automatically, in a new generation. A
        participant that had left does not, until it calls `renew`.

        Raises `UnknownParticipantError` if this host has never heard of the participant,
        `OwnParticipantError` for the host itself, and the errors of `set`.
        """
    @overload
    def get(self, key: _Key, default: None = None, *, participant: _Key | None = None) -> T | None:
        """Return the newest value of a key of `participant` (by default, this host), or `default`
        if there is no such key.
        """
    @overload
    def get(self, key: _Key, default: T, *, participant: _Key | None = None) -> T: ...
    @overload
    def get(self, key: _Key, default: _D, *, participant: _Key | None = None) -> T | _D: ...
    def get_from_all(self, key: _Key) -> dict[T, T]:
        """Return a `dict` from participant id to the newest value of `key`, for all participants
        that have this key.
        """
    def broadcast(self, topic: _Key, value: _Value | T) -> None:
        """Send a message to the readers of all members, including this one: see `messages`. This
        never waits for a peer.

        Raises `LimitError` if the topic exceeds `key_bytes`, or if the topic, the value and 192
        more bytes exceed `value_bytes`. Also raises the errors of `set`.
        """
    def send(self, member: _Key, topic: _Key, value: _Value | T) -> None:
        """Like `broadcast`, but only the readers of one member get the message. All other members
        carry it, so it is no secret from them.

        Raises `UnknownParticipantError` if the host knows no such member.
        """
    def messages(
        self, prefix: _Key | None = None, *, timeout: float | timedelta | None = None
    ) -> Messages[T]:
        """Return a `plasmid.Messages`: an iterator over the messages that are sent after this call,
        and whose topics have a prefix.
        """
    def totals(self, prefix: _Key) -> Totals[T]:
        """Return the `plasmid.Totals` whose keys start with a prefix."""
    def live(self, prefix: _Key) -> LiveMembers[T]:
        """Return a `plasmid.LiveMembers`: the own keys with a prefix, of all members that are
        alive.
        """
    def get_from_alive(self, key: _Key) -> dict[T, T]:
        """Like `get_from_all`, but leave out the members that are suspect, failed or stopped."""
    def history(self, key: _Key, *, participant: _Key | None = None) -> list[tuple[int, T | None]]:
        """Return the stored values of a key of `participant` (by default, this host) as `(version,
        value)`, newest first. For a deletion, the value is None, or `plasmid.DELETED` with JSON.

        A host without history forwards only the newest value. So the history of another participant
        can be incomplete.
        """
    def participants(self, status: _Status | None = "present") -> list[T]:
        """Return the sorted ids of all participants with this status, including the host's own.
        `status` is `"present"`, `"left"`, `"evicted"`, or None for all.

        A participant is unknown to other hosts until its first write.
        """
    def member_state(self, participant: _Key) -> _MemberState | None:
        """Return `"alive"`, `"suspect"`, `"failed"` or `"stopped"`, or None if the participant is
        not present. The state comes from the host's node or gossiper, or from `mark`.
        """
    def presence(self, participant: _Key) -> _Status | None:
        """Return `"present"`, `"left"` or `"evicted"`, or None if the participant is unknown."""
    def status(self, participant: _Key) -> _Status | None:
        """Another name for `presence`."""
    def keys(self, participant: _Key | None = None) -> list[T]:
        """Return the sorted keys of `participant` (by default, this host)."""
    def values(self, participant: _Key | None = None) -> list[T]:
        """Return the newest values of `participant` (by default, this host), sorted by key."""
    def items(self, participant: _Key | None = None) -> list[tuple[T, T]]:
        """Return the `(key, value)` pairs of `participant` (by default, this host), sorted by key.

        `dict(host.items())` copies the map atomically. `dict(host)` reads one key at a time, and
        raises `KeyError` if a key disappears meanwhile.
        """
    def updates(self, participant: _Key | None = None) -> list[tuple[int, T, T | None]]:
        """Return the stored updates of `participant` (by default, this host) as `(version, key,
        value)`, sorted by version. For a deletion, the value is as in `history`. The updates of
        a batch have the same version.
        """
    def max_version(self, participant: _Key | None = None) -> int:
        """Return the highest known version of `participant` (by default, this host), or 0 if the
        participant is unknown.
        """
    @overload
    def compacted_version(self, participant: None = None) -> int:
        """Return the version up to which the map of `participant` (by default, this host) is
        compacted, or None if the participant is unknown. The map has no replaced values and no
        tombstones up to that version.
        """
    @overload
    def compacted_version(self, participant: _Key) -> int | None: ...
    @overload
    def gc_version(self, participant: None = None) -> int:
        """Another name for `compacted_version`."""
    @overload
    def gc_version(self, participant: _Key) -> int | None: ...
    def generation_of(self, participant: _Key) -> int | None:
        """Return the generation of a participant, or None if the participant is unknown."""
    def last_heard(self, participant: _Key) -> int | None:
        """Return the milliseconds since the participant was last known to be alive.

        The evidence is a message from the participant, received by this host or reported by a peer.
        Returns 0 for the host itself. Returns None without evidence, and before the first `tick`.
        """
    def write_delay_ms(self) -> int:
        """Return the milliseconds to wait before the next write, so that the datagrams keep up.

        They count from the last `tick`, and are 0 without the option `writes_per_minute`. This is
        only advice: the host refuses no write.
        """
    def staleness(self, participant: _Key) -> int | None:
        """Return the milliseconds since the host's copy of the participant's map was last known to
        be complete. The copy is out of date by at most that time.

        Returns 0 for the host itself. Returns None if `last_heard` does, or if the participant has
        never called `tick`.
        """
    def acked_version(self, peer: _Key) -> int | None:
        """Return the version of this host's own map that `peer` has acknowledged in a message to
        this host. Returns None if the peer has acknowledged nothing yet, or has restarted since.
        """
    def wait_seen(
        self,
        version: int | None = None,
        peers: int | Literal["all"] | None = None,
        timeout: float | timedelta | None = None,
        *,
        machines: int = 0,
    ) -> None:
        """Wait until peers have received this host's state, so that it survives this process. A
        node or another thread must gossip meanwhile.

        With a `version` that `set` has returned, this waits for the host's own map up to that
        version. So `wait_seen(5)` has no timeout, and logs a warning: pass `timeout=5`.

        Without one, it waits for everything that the host held at the start of the call, including
        shared keys. Without a node, only rounds on streams can confirm that. If this host created
        the stream, the mode must be `"push-pull"`. It can take two rounds.

        `peers` is the number of peers to wait for. The default is three, or all live peers if there
        are fewer, but at least one. A node then also waits for another machine while one is alive.
        `"all"` waits for all live members, so a node that is ready and alone returns at once.

        These peers can all run on this machine. With `machines`, a node also waits for that many
        other machines. So with `machines=1`, the state survives the loss of this one.

        Raises `TimedOutError`, a `TimeoutError`, after `timeout` seconds (None: never). Its message
        names a peer that has not confirmed. Raises `LimitError` if peers refuse a write, and too
        few others are left. Raises `ClosedError` if the host is closed before or during the call.
        """
    def acked_by(self, version: int) -> int:
        """Return the number of peers whose `acked_version` is at least `version`. Peers that have
        left or were evicted do not count.
        """
    def changes(
        self,
        cursor: Buffer | None = None,
        limit: int = 1024,
        prefix: _Key | None = None,
        participant: _Key | None = None,
    ) -> tuple[list[Change[T]], bytes]:
        """Return a list of the changes since `cursor`, and the cursor for the next call.

        The list is empty if nothing has changed. `limit` is its approximate maximum length, because
        batches are never split.

        Each key appears once, with its newest value or as deleted. Without a cursor, the changes
        start with the host's current state: for each participant a `"join"` (or `"leave"` or
        `"evict"`), and then its keys. If the updates that a reader missed are no longer stored, it
        gets a `"replace"` and all keys of that participant. If the host cannot resume from the
        cursor, the reader gets a `"reset"` and the full state. A change made between two calls may
        be reported twice.

        Changes of shared keys (`Host.shared`) have `shared` set, and their `participant` is the
        writer. `"join"`, `"leave"`, `"evict"` and `"replace"` do not affect shared keys, but
        `"reset"` does.

        There can be any number of readers, because the host stores nothing per reader.
        `plasmid.Changes` wraps this method in an iterator that waits for new changes.

        `prefix` selects the keys that start with it, and does not affect changes without a key,
        such as `"join"`. `participant` selects one participant, and the shared keys that it was the
        last to write.
        """
    @property
    def shared(self) -> SharedMap[T]:
        """The map that all hosts of the cluster share."""
    @property
    def state(self) -> LocalState | DurableState:
        """The `state` that the host was created with."""
    def snapshot(self) -> bytes:
        """Serialise the whole host, for programs that manage their own storage. `Host.restore`
        creates a host from the result.
        """
    def close(self) -> None:
        """Close the host, and its node if it has one. A second call does nothing.

        A host with a file writes all pending data and releases the file. A closed host is
        read-only: all other calls raise `ClosedError`.

        The host is also closed at the end of its `with` block, and when it is garbage-collected. In
        the latter case, errors are logged instead of raised.

        Raises `StoreError` if the file cannot be written, but still closes the host. Raises
        `ConflictError` in a forked child.
        """
    def initiate(self, budget: int | None = None) -> bytes:
        """Start a round, and return its first message. Send the message to a random peer.

        The message has at most `budget` bytes (by default, the limit `message_bytes`). Losing it
        does no harm.

        Raises `BudgetError` if the budget is below 512, or below 545 if the host has secrets.
        """
    def receive(self, data: Buffer, budget: int | None = None) -> Answer:
        """Handle a message, and return the answer to send back. An empty answer ends the round.

        The answer has at most `budget` bytes (by default, the limit `message_bytes`). With a budget
        of 0, the host applies the message and returns an empty answer.

        If `answer.again` is true, the peer has more updates: call `initiate` immediately. Messages
        may arrive late, twice or in any order. Empty `data` is ignored and gets an empty answer.

        Raises `DecodeError` if `data` is not a message, `ForeignError` if it comes from another
        cluster, `LimitError` if it exceeds `message_bytes`, and `BudgetError` as `initiate` does.
        Raises `UnsealedError` or `UnknownSecretError` if the secrets of the two hosts do not match.
        After an error, the host's state is unchanged.
        """
    def set_secrets_file(self, path: str | PathLike[str]) -> None:
        """Like `set_secrets`, with the secrets in a file, as for the option `secrets_file`.

        Raises `ValueError` if the file cannot be read, or is invalid. The secrets then stay.
        """
    def set_secrets(self, secrets: Iterable[Buffer | str]) -> None:
        """Replace the secrets of the host while it runs. From now on, the host refuses messages
        that are not sealed.

        To rotate a secret, call this three times on every host, with `[old, new]`, `[new, old]` and
        `[new]`. Finish each step on all hosts before you start the next one.
        """
    @property
    def refused_messages(self) -> dict[str, int]:
        """The number of messages that the host has refused, by reason: `"malformed"`, `"foreign"`
        (from another cluster), `"too_large"`, `"unsealed"` and `"unknown_secret"`.
        """
    def create_stream(
        self,
        one_round: bool = True,
        mode: Literal["pull", "push-pull"] = "pull",
        *,
        push: bool = False,
    ) -> Stream:
        """Create the initiator's end of a byte stream, such as a TCP connection.

        With `one_round`, the stream ends after a single round. Otherwise each call of
        `Stream.gossip` requests a round.

        With the mode `"pull"`, only the initiator receives updates. With `"push-pull"`, both hosts
        do.

        With `push`, `Stream.transmit` also returns the host's new own and shared writes, so call it
        after each write. Pushes start after the first round, if the other end has `push` too. With
        the mode `"pull"`, this end only receives them. Keep requesting a round now and then, for
        the changes of other participants. Raises `ValueError` unless `one_round` is false.
        """
    def exchange(
        self,
        one_round: bool = True,
        *,
        push: bool = False,
        read_only: bool = False,
    ) -> Exchange:
        """Create the responder's end of a byte stream, such as a TCP connection.

        With `one_round`, the exchange answers a single round. Otherwise it answers rounds until the
        connection ends.

        With `push`, this end sends and receives writes without a round, as in `create_stream`.
        Raises `ValueError` unless `one_round` is false.

        With `read_only`, the peer receives the whole state, but cannot change the host's data,
        generation, participants or acknowledgements. Its stream changes to the mode `"pull"`.
        """
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    def __getitem__(self, key: _Key, /) -> T: ...
    def __setitem__(self, key: _Key, value: _Value | T, /) -> None: ...
    def __delitem__(self, key: _Key, /) -> None: ...
    def __contains__(self, key: _Key, /) -> bool: ...
    def __len__(self, /) -> int: ...
    def __bool__(self, /) -> bool: ...
    def __enter__(self) -> Host[T]: ...
    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
        /,
    ) -> None: ...
    def __iter__(self, /) -> Iterator[T]: ...
    def __reduce__(self) -> NoReturn: ...

@final
class SharedMap(MutableMapping[T, T]):
    """The map that all hosts of a cluster share: `host.shared`. Every host can write every key, and
    the newest write wins at every host. A value stays when its writer leaves:

        host.shared["flags/checkout"] = "new"
        host.shared.get("flags/checkout")

    This is a `MutableMapping`. Keys and values have the same types as in the host's own map. A key
    has 1 to 128 bytes.

    If two hosts write the same key at the same time, one of the two values wins everywhere. There
    are no locks, and there is no compare-and-set: `setdefault` and `pop` only check the local copy.

    Writes are ordered by the clocks of their hosts. Whatever the clocks say, a write wins over the
    writes that its host has already received.

    A host that starts without a file has no shared keys until it has gossiped. So at startup, use
    `setdefault` or `get(key, default)`. A plain write would replace the cluster's value.

    A host that returns with a value whose delete it has missed hides that value. See "Old state" in
    docs/keys.md.
    """

    @property
    def dropped(self) -> int:
        """The number of live keys that this host has forgotten, because 65,536 writes from a clock
        that is ahead have ended their TTLs.
        """
    @property
    def refusals(self) -> int:
        """The number of times that a write was refused because the writer's clock is too far ahead.
        This counts writes that this host refused, and its own writes that peers refused. One
        write can be refused several times.
        """
    @property
    def last_refusal(self) -> str | None:
        """A description of the last refusal that `refusals` counts, with advice on how to fix it.
        None if there was no refusal.
        """
    def set(self, key: _Key, value: _Value | T, ttl_ms: int | timedelta | None = None) -> int:
        """Set a key. Returns the version of this write.

        With `ttl_ms`, the value expires after that many milliseconds. Each host hides it when its
        own clock reaches the deadline, even if the writer has crashed.

        A host with a file returns when the write is on the disk, as `Host.set` does.

        Raises `LimitError` if a limit would be exceeded, and `ClosedError` after `Host.close`. In
        both cases, nothing has changed. Raises `StoreError` as `Host.set` does.
        """
    def live(self, prefix: _Key) -> Live[T, T]:
        """Return a `plasmid.Live`: a read-only mapping of the keys with a prefix, which stays
        current.
        """
    def delete(self, key: _Key) -> int | None:
        """Delete a key, and return the version of the deletion, or None if the key has no value
        here.

        A node writes the deletion in either case, because the value may not have arrived yet. So
        does `del`, before it raises `KeyError`. A host without a node changes nothing.

        Raises the errors of `set`.
        """
    @overload
    def get(self, key: _Key, default: None = None) -> T | None:
        """Return the value of a key, or `default` if the key has no value."""
    @overload
    def get(self, key: _Key, default: T) -> T: ...
    @overload
    def get(self, key: _Key, default: _D) -> T | _D: ...
    def keys(self) -> KeysView[T]:
        """Return the sorted keys. Later changes do not affect the result."""
    def values(self) -> ValuesView[T]:
        """Return the values, sorted by key. Later changes do not affect the result."""
    def ttl_ms(self, key: _Key) -> int | None:
        """Return the milliseconds until the value of a key expires, or None if it has no TTL.
        Raises `KeyError` if the key has no value.
        """
    def items(self, prefix: _Key | None = None) -> ItemsView[T, T]:
        """Return the `(key, value)` pairs whose keys start with `prefix`, sorted by key. Later
        changes do not affect the result.

        `dict(host.shared.items())` copies the map atomically. `dict(host.shared)` reads one key at
        a time, and raises `KeyError` if a key disappears meanwhile.
        """
    @overload
    def pop(self, key: _Key) -> T:
        """Delete a key, and return the value that it had. If it had none, return `default`, or
        raise `KeyError` if there is no `default`.

        A node also deletes a value that has not arrived yet, if it was written before the node
        started. A newer value usually stays. A key is no queue, so use messages for one.

        Raises the errors of `set`.
        """
    @overload
    def pop(self, key: _Key, default: T) -> T: ...
    @overload
    def pop(self, key: _Key, default: _D) -> T | _D: ...
    def popitem(self) -> tuple[T, T]:
        """Delete the first key in sorted order, and return `(key, value)`. Raises `KeyError` if the
        map is empty, and the errors of `set`.
        """
    def setdefault(self, key: _Key, default: _Value | T) -> T:
        """Return the value of a key. If the key has none, set it to `default` first.

        The default loses to each write of the key that this host has not seen yet: an earlier
        default, and even a delete or an expired value. So it never replaces a value, but the key
        can vanish again. The change feed names the writer `plasmid-default`.

        Raises the errors of `set`.
        """
    def update(
        self,
        other: SupportsKeysAndGetItem[Any, _Value | T] | Iterable[tuple[_Key, _Value | T]] = (),
        /,
        **more: _Value | T,
    ) -> None:
        """Set several keys, from the arguments of `dict.update`. A host with a file writes to the
        disk only once.

        This is not atomic: concurrent writes are resolved for each key separately. Raises the
        errors of `set`. After a `LimitError`, the keys before the failing one remain set.
        """
    def clear(self) -> None:
        """Delete all keys that are currently in this host's copy of the shared map.

        Raises `TimedOutError` if the node or gossiper is not ready, and the errors of `set`.
        """
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    def __getitem__(self, key: _Key, /) -> T: ...
    def __setitem__(self, key: _Key, value: _Value | T, /) -> None: ...
    def __delitem__(self, key: _Key, /) -> None: ...
    def __contains__(self, key: object, /) -> bool: ...
    def __len__(self, /) -> int: ...
    def __iter__(self, /) -> Iterator[T]: ...
    def __eq__(self, other: object, /) -> bool: ...

@final
class Batch:
    """Changes to a host's own map that become visible atomically. `Host.batch` creates a batch.

    The batch collects changes in its `with` block, and writes them when the block ends. If it
    changes a key several times, the last change wins. A batch is thread-safe.
    """

    @property
    def version(self) -> int:
        """The version that all changes of the batch share. If the batch changed nothing, this is
        the version of the host's previous change.

        Raises `RuntimeError` before the block has ended, and if the batch was not written.
        """
    def set(self, key: _Key, value: _Value | _Json) -> None:
        """Set one of the host's own keys when the block ends.

        Raises `RuntimeError` outside of the block. Limits are checked at the end of the block.
        """
    def delete(self, key: _Key) -> None:
        """Delete one of the host's own keys when the block ends. If the key has no value then, this
        does nothing.

        Raises `RuntimeError` outside of the block.
        """
    def __len__(self, /) -> int: ...
    def __enter__(self) -> Batch: ...
    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
        /,
    ) -> None: ...

@final
class Gossiper(Generic[T]):
    """Runs a whole cluster over your own transport of datagrams. It finds the peers of a host,
    keeps it up to date, and notices which members have failed. It has no thread and no socket.

        gossiper = plasmid.Gossiper(host, address="10.0.0.7:7000", seeds=["10.0.0.8:7000"])

        gossiper.receive(datagram, sender)  # for each datagram that arrives
        for address, datagram in gossiper.transmit():  # then, after a write, and at the timeout
            send(address, datagram)
        gossiper.timeout_ms()  # the time until the next `transmit`

    `plasmid.aio.gossip` does all that on a UDP socket. `from_env` also creates the host.

    An address is 1 to 255 bytes that your program can send to. It has the type of the host's ids.
    The gossiper ticks its host. It is thread-safe, so a thread that has written a key can call
    `transmit` at once. In a forked child, it raises `ConflictError`.

    Arguments:

    - `host`: a host without a node, and without another gossiper.
    - `address`: where the other members reach this one.
    - `seeds`: addresses at which members may be found. Give all members the same two or three.
    - `budget`: the maximum size of a datagram. It must be the same for all members.
    - `interval_ms`: the time between two rounds that this member starts, from 10 ms to a day. By
      default, that is a second, or a tenth of a shorter `failure_timeout_ms`.
    - `bytes_per_second`: the most that this member sends on average, and about the most that the
      others send to it. 0 is no limit.
    - `failure_timeout_ms`: for how long this member can be silent before the others show it as
      failed. By default, that is the longest of 10 seconds, ten intervals, and the time to send ten
      full datagrams.
    - `evict_after_ms`: stands in for the host's option, if the host has none. 0 evicts nobody. The
      default is 360 failure timeouts, and at least an hour.

    Each time is a number of milliseconds, or a `timedelta`.

    Raises `LimitError` if an address or a time is out of range, or for more than 1,024 seeds.
    Raises `BudgetError` as `Host.initiate` does, and `ValueError` for the host of a node.
    """

    def __new__(
        cls,
        host: Host[T],
        address: _Key,
        *,
        seeds: Iterable[_Key] = (),
        budget: int = 1200,
        interval_ms: int | timedelta | None = None,
        bytes_per_second: int = 0,
        failure_timeout_ms: int | timedelta | None = None,
        evict_after_ms: int | timedelta | None = None,
    ) -> Gossiper[T]: ...
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    @overload
    @staticmethod
    def from_env(
        *, encoding: Literal["utf8"] = "utf8", **defaults: Unpack[_GossiperOptions]
    ) -> Gossiper[str]:
        """Create a gossiper and its `host` with the options of the environment:
        `PLASMID_ADVERTISE`, `PLASMID_SEEDS`, `PLASMID_SECRETS` and so on. A variable overrides
        the argument of its name, unless it is empty.

        The arguments are the options of `Host` and of `Gossiper`, with these differences:

        - `advertise` is the address at which the other members reach this one.
        - `id` defaults to the id in the file, or else to the address after a random prefix.
        - `path`, `relaxed` and `history` take the place of `state`.

        Raises `ValueError` for an invalid variable, and for one that only a node has.
        """
    @overload
    @staticmethod
    def from_env(
        *, encoding: Literal["bytes"], **defaults: Unpack[_GossiperOptions]
    ) -> Gossiper[bytes]: ...
    @overload
    @staticmethod
    def from_env(
        *, encoding: Literal["json"], **defaults: Unpack[_GossiperOptions]
    ) -> Gossiper[Any]: ...
    @staticmethod
    def _on_udp(local: str, reads_env: bool, /, **options: object) -> Gossiper[Any]: ...
    @property
    def host(self) -> Host[T]:
        """The host for which this gossips."""
    def on_send_error(self, address: _Key, reason: str) -> None:
        """Tell the gossiper that a datagram could not be sent to `address`. The host logs a warning
        with the `reason` at most once a minute, and the datagram counts as lost.
        """
    def metrics(self) -> str:
        """Return the numbers of `counters` as text for Prometheus (`text/plain; version=0.0.4`)."""
    def problems(self) -> list[str]:
        """Return a message for each current problem, such as a silent seed, a sender with another
        secret, a slow link, or members with different limits.
        """
    def report(self) -> dict[str, Any]:
        """Return metrics, members, open channels, problems and the last warning of each kind, as a
        `dict` for JSON.
        """
    def poll_close(self) -> bool:
        """End the membership, and close the host. Returns True when that is done. Until then, keep
        the gossiper running, and call this again after each `transmit`.

        A host with a file stays a member, and the others show it as stopped. Any other host leaves.
        The close ends when a member has confirmed the host's state, or after eight seconds. While
        that state is still on its way, it lasts up to five minutes.

        Raises `UnconfirmedError` if shared writes or messages of a host without a file may be lost,
        and the errors of `Host.leave` and `Host.close`. The host is closed even then.
        """
    def add_seed(self, address: _Key) -> None:
        """Add an address at which a member may be found. The next `transmit` calls it, even if it
        is a seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.

        Raises `LimitError` unless the address has 1 to 255 bytes.
        """
    def remove_seed(self, address: _Key) -> None:
        """Stop calling an address as a seed. A member at that address stays a member."""
    def receive(self, datagram: Buffer, sender: _Key, now_ms: int | None = None) -> None:
        """Handle a datagram from the address `sender`. Call `transmit` next.

        Anybody can send a datagram, so an invalid one raises nothing. The host counts it in
        `refused_messages`, and logs a warning at most once a minute.

        `now_ms` is the same as for `Host.tick`. Raises `ClosedError` if the host is closed. For a
        host with a file, see `has_left`.
        """
    def transmit(self, now_ms: int | None = None) -> list[tuple[T, bytes]]:
        """Return a list of `(address, datagram)` to send now. Call this after `receive`, after a
        write, and at the timeout. For a host with a file, it can wait for the disk.

        Addresses come from peers, so drop a datagram whose address you cannot use. Invalid UTF-8 is
        decoded with `surrogateescape`.

        `now_ms` is the same as for `Host.tick`. Raises `ClosedError` if the host is closed. For a
        host with a file, see `has_left`.
        """
    def timeout_ms(self) -> int:
        """Return the milliseconds from the last call until `transmit` has work, if nothing arrives
        and nothing is written. They are 0 to 1,000, and 0 after the start of a `wait_seen`.
        """
    @property
    def is_ready(self) -> bool:
        """Whether the host has the members and the keys of its cluster. It stays ready.

        By default, the first hosts of a cluster are ready after three seconds. A host whose seeds
        are all silent does not become ready, unless it is one of its seeds.
        """
    def members(self) -> list[GossiperMember[T]]:
        """Return a `plasmid.GossiperMember` for this host, and each that has not left or been
        evicted. They are sorted by id.
        """
    def counters(self) -> dict[str, int]:
        """Return the numbers for monitoring by name, such as `bytes_in`. Later versions can add
        some.
        """
    @property
    def has_left(self) -> bool:
        """Whether the program can stop after `Host.leave`, or after `Host.close` of a host with a
        file. That is so when a member that stays has confirmed the host's whole state, or when
        nobody is left to tell. Set a deadline.

        After such a close, the gossiper works for two more intervals, and at least two seconds, so
        that its live members show the host as stopped.
        """

@final
class Stream:
    """The initiator's end of a connection, created by `Host.create_stream`.

    Pass the bytes from the connection to `receive`, and write the bytes of `transmit` to the
    connection. Only one thread at a time can use a stream. The others get a `BusyError`.
    """

    def gossip(self) -> None:
        """Request another round. It starts at the next `transmit`, or when the current round is
        complete. A stream with `one_round=True` starts its only round automatically.
        """
    def receive(self, data: Buffer) -> None:
        """Receive bytes from the connection. They can be split anywhere.

        Raises `DecodeError`, `ForeignError` or `LimitError` if the peer violates the protocol. The
        invalid message changes nothing, but ends the stream: `transmit` returns `b""`, and
        `receive` raises the same error again.
        """
    def transmit(self, max: int | None = None) -> bytes:
        """Return the next bytes to write to the connection, at most `max` (by default, all).
        Returns `b""` if there is nothing to send now.
        """
    @property
    def finished(self) -> bool:
        """Whether the only round is complete and transmitted. Always false without `one_round`."""
    @property
    def rounds(self) -> int:
        """The number of complete rounds."""

@final
class Exchange:
    """The responder's end of a connection, created by `Host.exchange`.

    Pass the bytes from the connection to `receive`, and write the bytes of `transmit` to the
    connection. Only one thread at a time can use an exchange. The others get a `BusyError`.
    """

    def gossip(self) -> None:
        """Do nothing, because a responder never starts a round. This method exists so that the same
        code can drive a `Stream` and an `Exchange`.
        """
    def receive(self, data: Buffer) -> None:
        """Receive bytes from the connection. They can be split anywhere.

        Raises `DecodeError`, `ForeignError` or `LimitError` if the peer violates the protocol. The
        invalid message changes nothing, but ends the exchange: `transmit` returns `b""`, and
        `receive` raises the same error again.

        A peer that uses this host's id is refused too. It is counted in `Host.conflicts`, unless
        the exchange is read-only.
        """
    def transmit(self, max: int | None = None) -> bytes:
        """Return the next bytes to write to the connection, at most `max` (by default, all).
        Returns `b""` if there is nothing to send now.
        """
    @property
    def finished(self) -> bool:
        """Whether the only round is complete and transmitted. Always false without `one_round`."""
    @property
    def rounds(self) -> int:
        """The number of complete rounds."""

@final
class Totals(Generic[T]):
    """Named sums to which every member can add, returned by `totals`.

    An amount stays when its process closes, is killed or is replaced. Every total ends, so a count
    that must never be lost belongs in a database.
    """

    def add(self, name: _Key, amount: int, ttl_ms: int | timedelta) -> int:
        """Add `amount` to a total, and return the total that this host knows. This never waits for
        a peer. The total ends `ttl_ms` after its first add, and the `ttl_ms` of later adds is
        unused.

        Raises `LimitError` if the total would not fit into a signed 64-bit integer, if the name is
        too long, and if a new total finds no room. Also raises the errors of `plasmid.Host.set`.
        """
    def get(self, name: _Key) -> int:
        """Return a total, or 0 if there is none.

        Raises `LimitError` if the adds of several hosts together exceed 64 bits.
        """
    def ttl_ms(self, name: _Key) -> int | None:
        """Return the milliseconds until a total ends, or None if there is none."""
    def names(self) -> list[T]:
        """Return the names of all totals, sorted."""
    def clear(self, name: _Key) -> None:
        """End a total now, on all members. An add that races with this may count or not."""
    def clear_all(self) -> None:
        """End all totals with this prefix. That takes one write, however many they are."""
    def __class_getitem__(cls, key: object) -> GenericAlias: ...

@final
class _News:
    def another(self) -> _News: ...
    def wake(self) -> None: ...
    def __new__(cls, host: Host[Any]) -> _News: ...
    def wait(self, timeout: float | timedelta | None = None) -> bool: ...
    def post_when_signalled(self, tickets: _Tickets, number: int) -> None: ...

@final
class _Tickets:
    def __new__(cls) -> _Tickets: ...
    def take(self) -> list[int] | None: ...
    def wait(self) -> None: ...
    def descriptor(self) -> int: ...

@final
class _Receipt:
    def __new__(
        cls,
        host: Host[Any],
        version: int | None,
        peers: int | Literal["all"] | None,
        machines: int,
        has_timeout: bool,
    ) -> _Receipt: ...
    def is_seen(self, is_last: bool) -> bool: ...

@final
class _Watch(Generic[T]):
    def __new__(
        cls, host: Host[T], cursor: Buffer | None, prefix: _Key | None, participant: _Key | None
    ) -> _Watch[T]: ...
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    def news(self) -> _News: ...
    def try_next(self) -> Change[T] | None: ...
    @property
    def buffered(self) -> int: ...
    @property
    def cursor(self) -> bytes | None: ...

@final
class _Live:
    @property
    def prefix(self) -> str | bytes: ...
    def find(self, id: _Key, key: _Key) -> list[Any]: ...
    def copy(self) -> dict[Any, Any]: ...
    def __len__(self) -> int: ...
    def owners(self, key: _Key, count: int) -> list[Any]: ...
    def diffs(self) -> tuple[_Diffs, _News]: ...

@final
class _Diffs:
    def take(self) -> list[dict[Any, Any]]: ...

@final
class _Messages:
    def try_next(self) -> Message[Any] | Gap[Any] | None: ...
    def has_buffered(self) -> bool: ...
    def take_all(self) -> list[Any]: ...
    def close(self) -> None: ...
