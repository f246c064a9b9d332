"""plasmid through its Python package: W1, W2, W9 and W10."""

import contextlib
import threading
import time

import contest

import plasmid

# A budget that no benchmark message reaches.
BUDGET = 64 << 20
# The size of a simulated socket read.
CHUNK = 64 << 10


def host(number: int, history: bool = True, compression: bool = True) -> plasmid.Host:
    at = number + 1
    return plasmid.Host(
        contest.participant_id(number),
        state=plasmid.LocalState(history=history),
        message_bytes=BUDGET,
        compression=compression,
        # A generation of realistic size: milliseconds since 1970, followed by 16 more bits.
        generation=((1_750_000_000_000 + 977 * at) << 16) + at % 65_536,
        seed=at,
        nonce=at,
    )


def run_round(a: plasmid.Host, b: plasmid.Host, budget: int) -> int:
    """Run one round with `a` as the initiator. Return the total size of its messages."""
    size, message = 0, a.initiate(budget)
    while message:
        size += len(message)
        message = b.receive(message, budget)
        a, b = b, a
    return size


def run_stream(a: plasmid.Host, b: plasmid.Host) -> int:
    """Run one round on a stream, with `a` as the initiator. Return the bytes of both directions."""
    size, stream, exchange = 0, a.create_stream(), b.exchange()
    while not stream.finished:
        sent = stream.transmit(CHUNK)
        exchange.receive(sent)
        returned = exchange.transmit(CHUNK)
        stream.receive(returned)
        size += len(sent) + len(returned)
    return size


def w1(history: str) -> contest.Figures:
    one, sets = host(0, history == "on"), contest.sets()

    def run() -> None:
        for key, value in sets:
            one.set(key, value)

    ns = contest.clocked(run)
    assert len(one) == contest.OVERWRITTEN_KEYS
    return {"ns": ns / contest.SETS}


def host_with_copies(participants: int, keys: int) -> plasmid.Host:
    """Create a host with copies of `participants` maps of `keys` keys each."""
    source = host(participants)
    # The answer to an empty host's Syn contains the full state.
    syn = host(999_999_998).initiate(BUDGET)
    for number in range(participants):
        owner = host(number)
        for at, value in zip(range(keys), contest.values(number), strict=False):
            owner.set(contest.key(number * keys + at), value)
        source.receive(owner.receive(syn, BUDGET), 0)
    return source


def w2(transport: str) -> contest.Figures:
    participants, keys = 1_000, 100
    # The baseline in Rust does not compress either.
    source, reader = host_with_copies(participants, keys), host(participants + 1, compression=False)
    size = 0

    def run() -> None:
        nonlocal size
        if transport == "stream":
            size = run_stream(reader, source)
        else:
            size = run_round(reader, source, BUDGET)

    ns = contest.clocked(run)
    assert sum(len(reader.keys(one)) for one in reader.participants()) == participants * keys
    return {"ns": ns / (participants * keys), "bytes": size / (participants * keys)}


def w9() -> contest.Figures:
    rounds, sets_per_round = 10_000, 5
    a, b = host(0), host(1)
    keys = [contest.key(number) for number in range(100)]
    value = next(contest.values(0))

    def run() -> None:
        for at in range(rounds):
            for number in range(sets_per_round):
                key = keys[(at * sets_per_round + number) % len(keys)]
                a.set(key, value)
                b.set(key, value)
            run_round(a, b, 1_200)

    ns = contest.clocked(run)
    assert a.max_version() == b.max_version(a.id)
    return {"ns": ns / rounds}


def w10(operation: str, threads: str, scenario: str) -> contest.Figures:
    """Measure the latency of `get` or `set` in `threads` threads, during cold syncs.

    With `scenario="elsewhere"`, unrelated hosts sync instead, and with `"alone"` none does. With
    `"locked"`, one `threading.Lock` is held for each message and each call.
    """
    syncs, own, alone = 12, 1_000, 0.4
    source = host_with_copies(1_000, 100)
    keys = [contest.key(number) for number in range(own)]

    def new_hosts() -> list[plasmid.Host]:
        hosts = [host(1_001 + number) for number in range(syncs)]
        for one in hosts:
            for key, value in zip(keys, contest.values(0), strict=False):
                one.set(key, value)
        return hosts

    called = new_hosts()
    synced = new_hosts() if scenario == "elsewhere" else called
    current, is_over = called[0], False
    lock = threading.Lock() if scenario == "locked" else contextlib.nullcontext()
    all_latencies: list[list[int]] = []

    def call() -> None:
        latencies: list[int] = []
        all_latencies.append(latencies)
        clock, at = time.perf_counter_ns, 0
        while not is_over:
            key, at = keys[at % own], at + 1
            start = clock()
            with lock:
                if operation == "set":
                    current.set(key, "x" * 64)
                else:
                    current.get(key)
            latencies.append(clock() - start)
            if operation != "flood":
                time.sleep(0.00005)

    callers = [threading.Thread(target=call) for _ in range(int(threads))]
    for caller in callers:
        caller.start()
    start = time.perf_counter_ns()
    if scenario == "alone":
        time.sleep(alone)
    else:
        for one, reader in zip(called, synced, strict=True):
            current = one
            stream = reader.create_stream(mode="push-pull")
            exchange = source.exchange()
            while not stream.finished:
                exchange.receive(stream.transmit())
                with lock:
                    stream.receive(exchange.transmit())
    elapsed = time.perf_counter_ns() - start
    is_over = True
    for caller in callers:
        caller.join()
    latencies = sorted(latency for one in all_latencies for latency in one)
    return {
        "p50": latencies[len(latencies) // 2],
        "p99": latencies[len(latencies) * 99 // 100],
        "max": latencies[-1],
        "each": elapsed / len(latencies),
        "sync": elapsed / syncs,
    }


contest.serve({"w1": w1, "w2": w2, "w9": w9, "w10": w10})
