"""The drivers `Gossip` and `DatagramGossip`, and their `Changes`, on loopback sockets."""

import asyncio
import datetime
import random
import socket
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
from common import NOW, TIMEOUT, exchange, open_files, state, until
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

import plasmid
from plasmid.aio import Changes, DatagramGossip, Gossip, pull

pytestmark = [
    pytest.mark.filterwarnings(r"ignore:aio\.\w+ is deprecated:DeprecationWarning"),
    pytest.mark.timeout(TIMEOUT),
]
drivers = pytest.mark.parametrize("driver", [Gossip, DatagramGossip])

# Intervals in seconds. With `NEVER`, a driver only answers.
FAST, NEVER = 0.005, 100_000


@asynccontextmanager
async def pair(driver: Any, **options: Any) -> AsyncIterator[tuple[Gossip, Gossip]]:
    """Yield a driver of the host "a" that calls, and one of "b" that only answers."""
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["name"], b["name"] = "a", "b"
    async with (
        driver(b, interval=NEVER, **options) as called,
        driver(a, peers=[called.address], interval=FAST, rng=random.Random(1), **options) as caller,
    ):
        yield caller, called


def in_sync(a: plasmid.Host, b: plasmid.Host) -> bool:
    return state(a) == state(b)


async def next_value(changes: Changes, key: str) -> str | None:
    async for change in changes:
        if change.key == key:
            return change.value
    raise AssertionError("the changes have ended")


def loop_errors() -> list[type]:
    """Return a list that collects the classes of the errors that the event loop is given."""
    errors: list[type] = []
    loop = asyncio.get_running_loop()
    loop.set_exception_handler(lambda _, context: errors.append(type(context["exception"])))
    return errors


@drivers
async def test_hosts_converge_and_nothing_is_left_open(driver: Any) -> None:
    files = open_files()
    async with pair(driver) as (a, b):
        a.host["large"] = b.host["large"] = "v" * 20_000
        await until(lambda: in_sync(a.host, b.host) and a.rounds > 0)
        assert min(a.bytes_in, a.bytes_out, b.bytes_in, b.bytes_out) > 20_000
        assert (b.rounds, a.failures, b.failures, a.last_error) == (0, 0, 0, None)
    assert len(asyncio.all_tasks()) == 1
    assert open_files() == files


async def test_the_mode_pull_updates_only_the_caller() -> None:
    async with pair(Gossip, mode="pull") as (a, b):
        await until(lambda: a.rounds >= 3)
    assert (a.host.participants(), b.host.participants()) == (["a", "b"], ["b"])


async def test_a_driver_does_not_call_itself() -> None:
    async with pair(Gossip) as (a, _):
        assert a.address
        a.peers.append(a.address)
        await until(lambda: a.rounds >= 20)
    assert (a.host.conflicts, a.failures) == (0, 0)


def tls_contexts(path: Path) -> tuple[ssl.SSLContext, ssl.SSLContext]:
    """Return the contexts of a server named plasmid.test, and of a client that trusts it."""
    key = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32))
    name = x509.Name.from_rfc4514_string("CN=plasmid.test")
    years = [datetime.datetime(year, 1, 1) for year in (2000, 9999)]
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, years[0], years[1])
    pem = serialization.Encoding.PEM
    secret = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    path.write_bytes(secret + builder.sign(key, None).public_bytes(pem))
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    server.load_cert_chain(path)
    client.load_verify_locations(path)
    return server, client


async def test_tls(tmp_path: Path) -> None:
    server, client = tls_contexts(tmp_path / "certificate")
    options = {"server_ssl": server, "client_ssl": client}
    async with pair(Gossip, server_hostname="plasmid.test", **options) as (a, b):
        await until(lambda: in_sync(a.host, b.host))
    async with pair(Gossip, server_hostname="other.test", **options) as (a, b):
        await until(lambda: isinstance(a.last_error, ssl.SSLCertVerificationError))
    async with pair(Gossip, server_ssl=server) as (a, b):
        await until(lambda: a.failures >= 2)
    assert a.host.participants() == ["a"]


async def test_datagrams_fit_the_mtu() -> None:
    host, peer = plasmid.Host("a"), plasmid.Host("b")
    host["k"] = "v" * 5000
    loop = asyncio.get_running_loop()
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.setblocking(False)
        udp.bind(("127.0.0.1", 0))
        async with DatagramGossip(host, peers=[udp.getsockname()], interval=FAST, mtu=600):
            while not in_sync(host, peer):
                message, sender = await loop.sock_recvfrom(udp, 65536)
                assert len(message) <= 600
                udp.sendto(peer.receive(message, 9000), sender)


@drivers
async def test_bad_peers_are_counted_and_gossip_continues(driver: Any) -> None:
    async with pair(driver) as (a, b):
        assert b.address
        kind = socket.SOCK_STREAM if driver is Gossip else socket.SOCK_DGRAM
        with socket.socket(type=kind) as stranger:
            stranger.connect(b.address)
            stranger.send(b"GET / HTTP/1.1\r\n" + b"x" * 100)
            await until(lambda: isinstance(b.last_error, plasmid.DecodeError))
        wrong: Any = "no port"
        a.peers.append(wrong)
        await until(lambda: isinstance(a.last_error, ValueError))
        a.host["k"] = "v"
        await until(lambda: in_sync(a.host, b.host))
        # Closing can cut off a round, which would count too.
        assert b.failures == 1


async def test_a_silent_peer_is_called_once_until_the_timeout() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        async with pair(Gossip, timeout=NEVER) as (a, _):
            a.peers.append(silent.getsockname())
            await until(lambda: a.rounds >= 30)
            silent.setblocking(False)
            with silent.accept()[0], pytest.raises(BlockingIOError):
                silent.accept()
        async with Gossip(
            a.host, bind=None, peers=[silent.getsockname()], interval=FAST, timeout=FAST
        ) as gossip:
            assert gossip.address is None
            await until(lambda: isinstance(gossip.last_error, TimeoutError))


async def test_connections_limits_the_callers() -> None:
    async with Gossip(plasmid.Host("a"), connections=1) as gossip:
        assert gossip.address
        for refusals in (1, 2):
            first = await asyncio.open_connection(*gossip.address)
            await pull(plasmid.Host("b"), *first)
            second = await asyncio.open_connection(*gossip.address)
            with pytest.raises(ConnectionError):
                await pull(plasmid.Host("c"), *second)
            assert gossip.failures == refusals
            second[1].close()
            first[1].write_eof()
            await first[0].read()
            first[1].close()
            await until(lambda: len(asyncio.all_tasks()) == 2)


@drivers
async def test_changes_are_followed_until_the_block_ends(driver: Any) -> None:
    async def keys(changes: Changes) -> list[str]:
        return [change.key async for change in changes if change.key]

    async with pair(driver) as (a, b):
        reader = asyncio.create_task(keys(b.changes(prefix="k", participant="b")))
        changes = b.changes()
        for value in "123":
            a.host["k"] = value
            assert await next_value(changes, "k") == value
        b.host["key"] = b.host["other"] = "v"
    assert await reader == ["key"]


async def test_a_reader_gets_own_writes_and_resumes_from_its_cursor() -> None:
    host = plasmid.Host("a")
    host["old"] = "v"
    async with Gossip(host, interval=FAST) as gossip:
        changes = gossip.changes()
        asyncio.get_running_loop().call_later(FAST, host.set, "new", "v")
        await next_value(changes, "new")
        assert (await anext(gossip.changes(changes.cursor))).key == "new"


@drivers
async def test_wait_seen_returns_when_the_peers_have_the_version(driver: Any) -> None:
    async with pair(driver) as (a, b):
        await until(lambda: len(a.host.participants()) == 2)
        audiences: list[Any] = [None, 1, ["b"], [b"a", bytearray(b"b")]]
        for value, peers in enumerate(audiences):
            for writer, reader in ((a, b), (b, a)):
                writer.host["k"] = value
                await writer.wait_seen(peers=["a"] if (writer, value) == (b, 2) else peers)
                assert reader.host.get("k", participant=writer.host.id) == str(value)
        a.host["later"] = "v"
        await a.wait_seen(version=1, timeout=0)


async def test_wait_seen_names_who_is_missing() -> None:
    a, b = plasmid.Host("a"), plasmid.Host("b")
    a["k"] = b["k"] = "v"
    exchange(a, b)
    a["k"] = "w"
    async with Gossip(a, interval=FAST) as gossip:
        for peers, who in (
            (None, "'b' is"),
            (["c", "b"], "'b' and 1 more are"),
            (2, "2 peers are"),
        ):
            with pytest.raises(TimeoutError, match=f"{who} not known to have version 2"):
                await gossip.wait_seen(peers=peers, timeout=FAST)
        with pytest.raises(TypeError, match="peers is 'b'"):
            await gossip.wait_seen(peers="b")
        with pytest.raises(ValueError, match="version is -1"):
            await gossip.wait_seen(-1)
        everyone = asyncio.create_task(gossip.wait_seen())
        named = asyncio.create_task(gossip.wait_seen(peers=["b"]))
        await asyncio.sleep(0)
        a.evict("b")
        await everyone
    with pytest.raises(RuntimeError, match="the block was left"):
        await named


@pytest.mark.parametrize("has_file", [False, True])
async def test_the_clock_is_passed_to_the_host(has_file: bool, tmp_path: Path) -> None:
    now = NOW
    file = plasmid.DurableState(tmp_path / "state") if has_file else None
    with plasmid.Host("a", state=file) as host:
        async with Gossip(host, interval=NEVER, clock=lambda: now):
            host.set("k", "v", ttl_ms=10**9)
            now += 10**9
            await until(lambda: "k" not in host)


async def test_without_a_clock_no_key_expires() -> None:
    async with pair(Gossip, clock=None) as (a, _):
        a.host.set("k", "v", ttl_ms=0)
        await until(lambda: a.rounds >= 5)
    assert "k" in a.host


@drivers
async def test_an_error_that_no_peer_can_cause_is_raised_at_the_end(driver: Any) -> None:
    errors = loop_errors()
    with pytest.raises(plasmid.ClosedError):
        async with driver(plasmid.Host("a"), interval=FAST) as gossip:
            gossip.host.close()
            await until(lambda: gossip.failures > 0)
    assert errors == [plasmid.ClosedError]


@drivers
async def test_a_block_can_be_entered_again_but_not_twice_at_once(driver: Any) -> None:
    async with driver(plasmid.Host("a")) as first:
        second = driver(plasmid.Host("b"), bind=first.address)
        with pytest.raises(OSError, match="already in use"):
            await second.__aenter__()
        with pytest.raises(RuntimeError, match="entered already"):
            await first.__aenter__()
    for _ in range(2):
        with pytest.raises(RuntimeError, match="not entered"):
            second.changes()
        async with second:
            assert second.address == first.address


@pytest.mark.parametrize(
    ("driver", "name", "value", "error"),
    [
        (Gossip, "host", "a", TypeError),
        (Gossip, "clock", 7, TypeError),
        (Gossip, "bind", "127.0.0.1:0", ValueError),
        (Gossip, "peers", [("127.0.0.1", 70_000)], ValueError),
        (Gossip, "interval", 0, ValueError),
        (Gossip, "mode", "push", ValueError),
        (Gossip, "timeout", None, ValueError),
        (Gossip, "connections", 0, ValueError),
        (DatagramGossip, "mtu", 65_508, ValueError),
        (DatagramGossip, "mtu", 511, plasmid.BudgetError),
    ],
)
def test_wrong_arguments_are_refused(driver: Any, name: str, value: Any, error: Any) -> None:
    with pytest.raises(error, match=f"{name}? is |at least 512"):
        driver(**{"host": plasmid.Host("a"), name: value})
