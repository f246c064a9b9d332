"""The warnings of the deprecated drivers. `make test-compat` checks what the drivers do."""

from typing import assert_type

import pytest
from common import TIMEOUT

import plasmid
from plasmid.aio import Changes, DatagramGossip, Gossip

pytestmark = [
    pytest.mark.filterwarnings(r"ignore:aio\.\w+ is deprecated:DeprecationWarning"),
    pytest.mark.timeout(TIMEOUT),
]


async def test_each_class_warns_at_the_line_of_its_caller() -> None:
    host = plasmid.Host("a", text=False)
    async with Gossip(host) as gossip:
        assert_type(gossip.changes(), Changes[bytes])
        for make in (
            lambda: Gossip(host),
            lambda: Gossip[bytes](host),
            lambda: DatagramGossip(host),
            lambda: gossip.changes(),
        ):
            with pytest.warns(DeprecationWarning, match="deprecated: use plasmid") as caught:
                make()
            line = make.__code__.co_firstlineno
            assert [(one.filename, one.lineno) for one in caught] == [(__file__, line)]
