"""Writes state files in random runs, and reads them."""

import os
import random
import resource
import shutil
import signal
import threading
import traceback
from pathlib import Path

import plasmid

ID = b"self"
CLUSTER = b"stored"
KEYS = [b"key %d" % number for number in range(12)] + [b"\xff\x00", b"k" * 128]

# The clocks start here, and advance by whole seconds.
START_MS = 1_700_000_000_000
MAX_STEPS = 150
MAX_TTL_SECONDS = 100

# The ways in which a run ends, and the exit status of each.
ENDINGS = {
    "closed": 0,
    "killed between two calls": -signal.SIGKILL,
    "killed at a random time": -signal.SIGKILL,
    "killed in the middle of a record": -signal.SIGXFSZ,
}


def options(generation, auto_compact):
    common = {"cluster": CLUSTER, "generation": generation, "nonce": generation, "seed": 1}
    return common | {"text": False, "pad_datagrams": False, "auto_compact": auto_compact}


class Run:
    """A host with a file, its peers, and the random steps that change them."""

    def __init__(self, path, seed):
        self.rng = random.Random(seed)
        self.path = path
        self.now = START_MS
        self.generation = 0
        self.history, self.auto_compact = self.chance(0.7), self.chance(0.5)
        self.peers = [self.new_peer(b"peer %d" % number) for number in range(4)]
        self.open()

    def chance(self, probability):
        return self.rng.random() < probability

    def new_host(self, id, state):
        self.generation += 1
        host = plasmid.Host(id, state=state, **options(self.generation, self.auto_compact))
        host.tick(self.now)
        return host

    def new_peer(self, id):
        return self.new_host(id, plasmid.LocalState(history=self.chance(0.7)))

    def open(self):
        self.relaxed = self.chance(0.4)
        self.host = self.new_host(ID, plasmid.DurableState(self.path, self.history, self.relaxed))

    def value(self):
        # The large values fill the file, so that the host rewrites it as a checkpoint.
        return self.rng.randbytes(
            self.rng.choices([0, 8, 200, 20_000, 300_000], [10, 120, 40, 20, 1])[0]
        )

    def ttl(self):
        # A short TTL ends during the run.
        return self.rng.choice(
            [None, None, None, 3000, self.rng.randint(1, MAX_TTL_SECONDS) * 1000]
        )

    def step(self):
        rng = self.rng
        peer = rng.choice(self.peers)
        steps = [(self.write, 60), (self.gossip, 20), (self.tick, 12), (self.change_members, 5)]
        steps.append((self.restart, 1))
        (step,) = rng.choices(*zip(*steps, strict=True))
        step(peer)

    def write(self, peer):
        rng = self.rng
        host = rng.choice([self.host, peer])
        if host.status(host.id) != "present":
            return
        key = rng.choice(KEYS)
        kind = rng.choices(["set", "delete", "batch", "compact", "shared"], [10, 4, 3, 1, 4])[0]
        if kind == "delete":
            host.delete(key)
        elif kind == "batch":
            with host.batch() as batch:
                batch.delete(key)
                for other in rng.sample(KEYS, 3):
                    batch.set(other, self.value())
        elif kind == "compact":
            host.compact(rng.randint(0, host.max_version()))
        elif kind == "shared":
            if self.chance(0.3):
                host.shared.delete(key)
            else:
                host.shared.set(key, self.value(), self.ttl())
        else:
            host.set(key, self.value(), self.ttl())

    def gossip(self, peer):
        # With a small budget, large values arrive in fragments, and a copy can stay incomplete.
        budget = self.rng.choice([1200, 8000, None])
        other = self.host if self.chance(0.8) else self.rng.choice(self.peers)
        for _ in range(self.rng.randint(1, 4) if other is not peer else 0):
            sender, receiver = self.rng.sample([other, peer], 2)
            message = sender.initiate(budget)
            while message:
                message = receiver.receive(message, budget)
                sender, receiver = receiver, sender

    def tick(self, _):
        # A host stores its copies at a tick, every five seconds.
        self.now += self.rng.randint(1, 4) * 1000
        for host in [self.host, *self.peers]:
            host.tick(self.now)

    def change_members(self, peer):
        kinds = {"peer leaves": 6, "evict": 6, "peer restarts": 4, "renew": 2, "leave": 1}
        (kind,) = self.rng.choices(list(kinds), list(kinds.values()))
        if kind == "peer leaves":
            if peer.status(peer.id) == "present":
                peer.leave()
                self.gossip(peer)
        elif kind == "peer restarts":
            self.generation = max(self.generation, peer.generation) + 1000
            self.peers[self.peers.index(peer)] = self.new_peer(peer.id)
        elif kind == "renew" or self.host.status(ID) != "present":
            self.host.renew()
        elif kind == "leave":
            self.host.leave()
        elif self.host.status(peer.id) == "present":
            self.host.evict(peer.id)

    def restart(self, _):
        self.host.close()
        self.open()


def write(directory, seed):
    """Leave the files `state` and `snapshot` in a directory. Return how the run has ended."""
    ending = list(ENDINGS)[seed % len(ENDINGS)]
    child = os.fork()
    if child == 0:
        try:
            run_until_the_end(Path(directory), seed, ending)
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert status == ENDINGS[ending], f"seed {seed} was to be {ending}, but has status {status}"
    return ending


def run_until_the_end(directory, seed, ending):
    run = Run(directory / "state", seed)
    first_file = os.open(run.path, os.O_RDONLY)
    for _ in range(run.rng.randint(1, MAX_STEPS)):
        run.step()
    (directory / "snapshot").write_bytes(run.host.snapshot())
    if run.relaxed:
        (directory / "relaxed").touch()
    if not os.path.samestat(os.fstat(first_file), run.path.stat()):
        (directory / "rewritten").touch()

    if ending == "closed":
        run.host.close()
        return
    if ending == "killed between two calls":
        os.kill(os.getpid(), signal.SIGKILL)
    elif ending == "killed at a random time":
        arguments = (os.getpid(), signal.SIGKILL)
        threading.Timer(run.rng.random() / 100, os.kill, arguments).start()
    else:
        # The kernel cuts a write at this size, and kills the process when it writes the rest. So
        # the file ends at a chosen byte, which SIGKILL cannot achieve.
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        size = run.path.stat().st_size + run.rng.randint(1, 500)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
    while True:
        run.step()


def read(directory, copy):
    """Return everything that a host shows of the files of a run. It works on a copy of them."""
    copy = shutil.copytree(directory, Path(copy))
    snapshot = (copy / "snapshot").read_bytes()

    def open_file(name, generation):
        return plasmid.Host(
            ID, state=plasmid.DurableState(copy / name), **options(generation, False)
        )

    found = {}
    # The second opening reads what the first one has written, such as a migrated file.
    with open_file("state", 1_000_000) as host:
        found["the file"] = contents(host)
    with open_file("state", 2_000_000) as host:
        found["the file, opened again"] = contents(host) | expiries(host)
    with plasmid.Host.restore(snapshot, **options(1_000_000, False)) as host:
        found["the snapshot"] = contents(host) | expiries(host)
    with open_file("snapshot", 1_000_000) as host:
        found["the snapshot as a file"] = contents(host)
    shutil.rmtree(copy)
    return {(source, *name): value for source in found for name, value in found[source].items()}


def contents(host):
    found = {("participants", None): host.participants(None), ("generation", None): host.generation}
    for id in host.participants(None):
        found["status", id] = host.status(id)
        found["generation", id] = host.generation_of(id)
        found["max_version", id] = host.max_version(id)
        found["gc_version", id] = host.gc_version(id)
        found["items", id] = host.items(id)
        found["updates", id] = host.updates(id)
        found["history", id] = [host.history(key, participant=id) for key in KEYS]
    found["shared keys", None] = sorted(host.shared.items())
    return found


def expiries(host):
    """Advance the clock, and note the second at which each key expires."""

    def keys():
        shared = [("shared", key) for key in host.shared]
        return {("own", key) for key in host.keys()} | set(shared)  # noqa: SIM118

    deadlines, left = {}, keys()
    for second in range(2 * MAX_TTL_SECONDS):
        host.tick(START_MS + second * 1000)
        before, left = left, keys()
        deadlines |= dict.fromkeys(before - left, second)
    return {("deadlines", None): sorted(deadlines.items())}
