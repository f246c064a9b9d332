"""The channel layer's error for a large message.

The layer imports it on first use. Until then, `plasmid.Error` has only the subclasses that stand
for errors of the C library.
"""

from channels.exceptions import MessageTooLarge  # type: ignore[import-untyped]

from ..errors import LimitError


class TooLargeError(LimitError, MessageTooLarge):  # type: ignore[misc]
    """A message exceeds `value_bytes`, even though it is compressed."""
