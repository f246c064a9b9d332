"""Writes data directories in random runs, and reads them."""

import os
import pickle
import random
import resource
import shutil
import signal
import traceback
from pathlib import Path

import plasmid

KEYS = [b"key %d" % number for number in range(12)] + [b"\xff\x00", b"k" * 128]
HOUR_MS = 3_600_000
MAX_TTL_HOURS = 100
UNWRITTEN = b"the directory has no write of this key"

# The ways in which a process ends, and the exit status of each.
ENDINGS = {
    "closed": 0,
    "killed": -signal.SIGKILL,
    "killed in the middle of a record": -signal.SIGXFSZ,
}


def start(cluster, id, directory):
    """Start a node. It does not listen, so only the directory connects it with the others."""
    return plasmid.Node(cluster, id, data_dir=directory, listen="", text=False)


def write(cluster, directory, seed, ending):
    """Let one process write to a directory. Return its acknowledged writes, and the unfinished one.

    A write is a key, a value or None, and a TTL or None.
    """
    reading, writing = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            run_until_the_end(cluster, Path(directory), seed, ending, os.fdopen(writing, "wb", 0))
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    os.close(writing)
    begun, acknowledged = None, []
    with os.fdopen(reading, "rb") as journal:
        while journal.peek(1):
            entry = pickle.load(journal)
            acknowledged += [begun] if entry == "done" else []
            begun = None if entry == "done" else entry
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert status == ENDINGS[ending], f"seed {seed} was to be {ending}, but has status {status}"
    return acknowledged, begun


def run_until_the_end(cluster, directory, seed, ending, journal):
    rng = random.Random(seed)
    node = start(cluster, f"writer {seed}", directory)

    def step():
        # The large values fill the file, so that the node rewrites it.
        size = rng.choices([None, 0, 8, 200, 40_000], [25, 5, 50, 15, 5])[0]
        key, value = rng.choice(KEYS), None if size is None else rng.randbytes(size)
        has_ttl = value is not None and rng.random() < 0.3
        ttl = rng.randint(1, MAX_TTL_HOURS) * HOUR_MS if has_ttl else None
        journal.write(pickle.dumps((key, value, ttl)))
        if value is None:
            node.shared.delete(key)
        else:
            node.shared.set(key, value, ttl)
        journal.write(pickle.dumps("done"))

    for _ in range(rng.randint(1, 60)):
        step()
    if ending == "closed":
        node.close()
    elif ending == "killed":
        os.kill(os.getpid(), signal.SIGKILL)
    else:
        # The kernel cuts a write at this size, and kills the process when it writes the rest.
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        size = max(file.stat().st_size for file in directory.iterdir()) + rng.randint(1, 500)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
        while True:
            step()


def read(cluster, directory, copy, start_ms):
    """Return what a new node finds in a copy of a directory, and passes on to a peer.

    For each key with a value, that is the value, the TTL, the writer and the version. The writes
    must be from the half hour after `start_ms`.
    """
    # This peer has an old value of each key, which only a stored write or delete replaces.
    peer = plasmid.Host("peer", cluster=cluster, text=False)
    peer.tick(start_ms - HOUR_MS)
    peer.shared.update(dict.fromkeys(KEYS, UNWRITTEN))
    peer.tick(start_ms + HOUR_MS // 2)
    with start(cluster, "reader", shutil.copytree(directory, copy)) as node:
        stream, exchange = peer.create_stream(mode="pull"), node.host.exchange()
        while not stream.finished:
            exchange.receive(stream.transmit())
            stream.receive(exchange.transmit())
        changes = [one for one in node.host.changes()[0] if one.shared and one.kind == "set"]
    assert not list(copy.glob("*.damaged"))
    shutil.rmtree(copy)

    values, ttls = dict(peer.shared.items()), {}
    for hours in range(1, MAX_TTL_HOURS + 1):
        peer.tick(start_ms + hours * HOUR_MS + HOUR_MS // 2)
        ttls = dict.fromkeys(values.keys() - peer.shared.keys(), hours * HOUR_MS) | ttls
    origins = {one.key: (one.participant, one.version) for one in changes}
    return {key: (values[key], ttls.get(key), *origins.get(key, ())) for key in values}
