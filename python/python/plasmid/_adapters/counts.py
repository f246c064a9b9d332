"""The counts of the storages for `limits`."""

import hashlib
import math

from .._native import Node
from ..errors import StoreError

_PREFIX = "limits/"

# A client can choose a part of a key, so a long one is hashed.
_MAX_KEY_BYTES = 200


class Counts:
    """Counts in totals."""

    def __init__(self, node: Node[bytes]) -> None:
        self._totals = node.totals(_PREFIX)
        self.has_counted = False

    def add(self, key: str, amount: int, seconds: float) -> int:
        self.has_counted = True
        try:
            return self._totals.add(_name(key), amount, math.ceil(seconds * 1000))
        except StoreError:
            # The add has spread. The node reports the disk, and stores the add when that works.
            return self.get(key)

    def get(self, key: str) -> int:
        return self._totals.get(_name(key))

    def seconds_left(self, key: str) -> float:
        return (self._totals.ttl_ms(_name(key)) or 0) / 1000

    def clear(self, key: str) -> None:
        self._totals.clear(_name(key))

    def clear_all(self) -> int:
        """Return the number of counts that there were."""
        count = len(self._totals.names())
        self._totals.clear_all()
        return count


def _name(key: str) -> bytes:
    name = key.encode(errors="surrogatepass")
    return name if len(name) <= _MAX_KEY_BYTES else hashlib.sha256(name).hexdigest().encode()
