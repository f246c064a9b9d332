"""plasmid through its Python package."""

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


def write(history: str) -> contest.Figures:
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


def cold_sync(transport: str) -> contest.Figures:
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


def datagrams() -> contest.Figures:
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


contest.serve({"set": write, "sync": cold_sync, "datagrams": datagrams})
