"""`plasmid.aio.gossip` carries a gossiper's datagrams. The tests in Rust have its rules."""

import asyncio
import socket
from pathlib import Path

import pytest
from common import TIMEOUT

import plasmid
from plasmid import aio


def bound() -> tuple[socket.socket, str]:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("127.0.0.1", 0))
    return udp, f"localhost:{udp.getsockname()[1]}"


async def test_members_share_writes_and_leave(monkeypatch: pytest.MonkeyPatch) -> None:
    (first, seed), (second, _) = bound(), bound()
    monkeypatch.setenv("PLASMID_SEEDS", seed)
    async with aio.gossip(first, id="a", interval_ms=50) as a:
        await aio.wait_ready(a, timeout=TIMEOUT)
        async with aio.gossip_from_env(second, id="b", encoding="json") as b:
            assert await aio.wait_ready(b, timeout=TIMEOUT)
            b.host.shared["sale"] = True
            await aio.wait_seen(b.host, peers="all", timeout=TIMEOUT)
            assert a.host.shared["sale"] == "true"
            assert 'plasmid_members{state="alive"} 2' in b.metrics()
            assert b.report()["members"][0]["last_answer_ms"] >= 0
            assert b.problems() == []
            b.host.shared["last"] = 1
        assert [member.id for member in a.members()] == ["a"]
        assert a.host.shared["last"] == "1"
        with pytest.raises(plasmid.ClosedError):
            b.host["load"] = 1
    with socket.socket(type=socket.SOCK_DGRAM) as again:
        again.bind(("127.0.0.1", int(seed.partition(":")[2])))


async def test_a_write_wakes_the_gossiper(monkeypatch: pytest.MonkeyPatch) -> None:
    (first, seed), (second, _) = bound(), bound()
    async with (
        aio.gossip(first, interval_ms=50) as a,
        aio.gossip(second, seeds=[seed], interval_ms=50) as b,
    ):
        await aio.wait_ready(b, timeout=TIMEOUT)
        with monkeypatch.context() as patch:
            # No timer wakes a gossiper any more, once the pending ones have run.
            patch.setattr(plasmid.Gossiper, "timeout_ms", lambda _: 10**9)
            await asyncio.sleep(0.2)
            b.host.shared["sale"] = "on"
            async with asyncio.timeout(TIMEOUT):
                async for change in plasmid.Changes(a.host):
                    if change.key == "sale":
                        break


async def test_the_error_of_a_wait_names_the_silent_seed() -> None:
    (udp, _), (silent, seed) = bound(), bound()
    with silent:
        async with aio.gossip(udp, seeds=[seed], failure_timeout_ms=200) as gossiper:
            while not gossiper.problems():
                await asyncio.sleep(0.05)
            with pytest.raises(TimeoutError, match=r"not ready; the seed '127\.0\.0\.1:"):
                await aio.wait_ready(gossiper, timeout=0)


async def test_a_closed_host_ends_the_gossiper(tmp_path: Path) -> None:
    async with aio.gossip(bound()[0], path=tmp_path / "state") as gossiper:
        gossiper.host.close()
        with pytest.raises(plasmid.ClosedError):
            await aio.wait_ready(gossiper)


async def test_wrong_options_are_refused() -> None:
    with bound()[0] as udp, pytest.raises(TypeError, match=r"'listen'.*plasmid\.Node"):
        async with aio.gossip(udp, listen=":80"):  # type: ignore[call-arg]
            pass
