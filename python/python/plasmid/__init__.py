"""Share small, fast-changing state between all processes of a fleet, without a server.

    import plasmid

    with plasmid.Node("shop") as node:
        node["load"] = 17  # only this node writes this key
        node.shared["flags/sale"] = "on"  # every node may write this one
        assert node["load"] == "17"
        print(node.get_from_alive("load"))  # the load of every live member, by id

- `Node` joins a cluster, and lists each `Member`. `node.host` is a `Host`, which has more methods.
- A node's methods return `SharedMap`, `Changes`, `Messages`, `Totals`, `Live` and `LiveMembers`.
- `new_secret` generates a cluster's secret. `plasmid.errors` has `Error` and all other exceptions.
- `Host` needs no node, for a program with its own transport. See `help(plasmid.Host)`.
- `Gossiper` runs a whole cluster over datagrams. `plasmid.aio` runs one on UDP, with asyncio.
"""

# There is no `__all__`, so that help() shows only `Node` in full.
import typing as _typing

# The extension needs `_worker` and `_green` later, when the process may no longer read them.
from . import _worker  # noqa: F401
from ._answer import Answer as Answer
from ._change import Change as Change
from ._change import DeleteChange as DeleteChange
from ._change import ParticipantChange as ParticipantChange
from ._change import SetChange as SetChange
from ._changes import Changes as Changes
from ._live import Diff as Diff
from ._live import Diffs as Diffs
from ._live import Live as Live
from ._live import LiveMembers as LiveMembers
from ._loops import green as _green  # noqa: F401
from ._member import GossiperMember as GossiperMember
from ._member import Member as Member
from ._messages import Gap as Gap
from ._messages import Message as Message
from ._messages import Messages as Messages
from ._native import Batch as Batch
from ._native import DurableState as DurableState
from ._native import Exchange as Exchange
from ._native import Gossiper as Gossiper
from ._native import Host as Host
from ._native import LocalState as LocalState
from ._native import Node as Node
from ._native import SharedMap as SharedMap
from ._native import Stream as Stream
from ._native import Totals as Totals
from ._native import __version__ as __version__
from ._native import new_secret as new_secret
from ._value import DELETED as DELETED
from ._value import InvalidValue as InvalidValue
from .errors import AddressError as AddressError
from .errors import BudgetError as BudgetError
from .errors import BusyError as BusyError
from .errors import ClosedError as ClosedError
from .errors import ConflictError as ConflictError
from .errors import DamagedError as DamagedError
from .errors import DecodeError as DecodeError
from .errors import Error as Error
from .errors import ForeignError as ForeignError
from .errors import InternalError as InternalError
from .errors import InUseError as InUseError
from .errors import LeftError as LeftError
from .errors import LimitError as LimitError
from .errors import OwnParticipantError as OwnParticipantError
from .errors import StoreError as StoreError
from .errors import TimedOutError as TimedOutError
from .errors import UnconfirmedError as UnconfirmedError
from .errors import UnknownParticipantError as UnknownParticipantError
from .errors import UnknownSecretError as UnknownSecretError
from .errors import UnsealedError as UnsealedError

if _typing.TYPE_CHECKING:
    from . import aio as aio
    from . import errors as errors
else:

    def __getattr__(name: str) -> object:
        # Load `aio` lazily: importing asyncio is slow, and many programs do not need it.
        if name == "aio":
            import importlib

            return importlib.import_module(".aio", __name__)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    # Make help() and completion list all public names, including the lazily loaded `aio`.
    return [*{"aio", "__version__", *(name for name in globals() if not name.startswith("_"))}]


def _imports_of_the_extension() -> None:
    """Name what the extension imports, so that PyInstaller bundles it. Nothing calls this."""
    import json.encoder  # noqa: F401

    from . import _log  # noqa: F401
    from .aio import _context  # noqa: F401
