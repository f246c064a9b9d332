"""The gossipers of the release and today's form one cluster. The test carries their datagrams."""

import random
import time
from collections import defaultdict
from contextlib import suppress

import pytest
from nodes import Cluster, write_and_delete
from releases import RELEASE
from remote import TODAY, Remote

DAY_MS = 86_400_000
STEP_MS = 100
# Only a failing test takes this many steps in one wait.
STEPS = 1200
LOSS = 0.05


class Gossipers(Cluster):
    """Gossipers in virtual time. The address of each is its id."""

    def __init__(self, secrets):
        super().__init__("gossipers", secrets)
        self.inboxes, self.rng = defaultdict(list), random.Random(0)
        # A host takes its generation from the real clock, and peers refuse one from the future.
        self.now_ms = time.time_ns() // 10**6 + DAY_MS

    def join(self, id, build):
        """Start a gossiper whose only seed is the previous one."""
        seeds = list(self.running)[-1:]
        options = {"secrets": self.secrets, "seed": len(self.running)}
        process = self.running[id] = Remote(build)
        process.run("from gossiping import Gossiping")
        process.run("member = Gossiping(id, seeds, **options)", id=id, seeds=seeds, options=options)
        process.run("node = member.node; host = node.host")
        self.expected[id] = {}

    def step(self):
        self.now_ms += STEP_MS
        for id, process in self.running.items():
            arguments = (self.now_ms, self.inboxes.pop(id, []))
            for address, datagram in process.run("member.step(*arguments)", arguments=arguments):
                if self.rng.random() >= LOSS:
                    self.inboxes[address].append((id, datagram))

    def wait(self, check):
        for _ in range(STEPS):
            self.step()
            with suppress(AssertionError):
                check()
                break
        self.check_refusals()
        check()


@pytest.fixture
def members(secrets):
    with Gossipers(secrets) as members:
        yield members


# Between four members, other paths could hide a direction that does not work.
@pytest.mark.parametrize("ids", ["ab", "abcd"])
def test_keys_messages_and_totals_reach_all_members(builds, members, ids):
    for at, id in enumerate(ids):
        members.join(id, builds[at % 2])
    members.wait_for_states()
    write_and_delete(members, large_bytes=10_000)

    for process in members.running.values():
        process.run("reader = host.messages(timeout=0); hits = host.totals('hits/')")
    for at, process in enumerate(members.running.values()):
        process.run("hits.add('all', amount, 3_600_000)", amount=4**at)
        process.run("for number in '123': host.broadcast('all', number)")
    members.wait_for_value("hits.get('all')", sum(4**at for at in range(len(ids))), ids)

    # This is twice the failure timeout, so a wrong report has time to appear.
    for _ in range(20_000 // STEP_MS):
        members.step()
    for id, process in members.running.items():
        heard = process.run("[(one.sender, one.value) for one in reader.drain()]")
        by_sender = sorted((one for one in heard if one[0] != id), key=lambda one: one[0])
        assert by_sender == [(sender, number) for sender in ids if sender != id for number in "123"]
    assert members.take_failed() == set()
    members.check_refusals()


def test_a_silent_member_fails_and_a_leaving_one_hands_over(builds, members):
    for id, build in [("stays", builds[0]), ("silent", builds[1]), ("leaves", builds[1])]:
        members.join(id, build)
    members.wait_for_states()
    members.kill("silent")
    members.wait_for_states(silent="failed")
    assert members.take_failed() == {"silent"}

    members.write("leaves", "last", "write", shared=True)
    members.running["leaves"].run("host.leave()")
    members.wait_for_value("member.gossiper.has_left", True, ["leaves"])
    # The member that stays has confirmed, so it needs no further step.
    assert members.running["stays"].run("host.presence('leaves')") == "left"
    members.check_keys("stays")


class Writers(Gossipers):
    """Gossipers that each overwrite some of many shared keys at every step."""

    KEYS = 1500
    WRITES = 4

    def __init__(self, secrets):
        super().__init__(secrets)
        self.writing = set()

    def step(self):
        super().step()
        for id in sorted(self.writing):
            keys = [f"key{self.rng.randrange(self.KEYS)}" for _ in range(self.WRITES)]
            self.running[id].run("for key in keys: host.shared[key] = id", keys=keys)

    def start_writer(self, id, build):
        self.join(id, build)
        is_whole = f"member.gossiper.is_ready and len(host.shared) >= {self.KEYS}"
        self.wait_for_value(is_whole, True, [id])
        self.writing.add(id)

    def stop_writer(self, id):
        self.writing.remove(id)
        self.running[id].run("host.shared['last of ' + id] = 'write'; host.leave()")
        self.wait_for_value("member.gossiper.has_left", True, [id])
        self.kill(id)
        self.wait_for_value(f"host.shared.get('last of {id}')", "write", self.running)


def test_an_upgrade_and_a_rollback_finish_under_steady_shared_writes():
    with Writers([]) as members:
        members.join("old0", RELEASE)
        members.step()
        fill = "host.shared.update({f'key{at}': 'first' for at in range(count)})"
        members.running["old0"].run(fill, count=Writers.KEYS)
        members.writing.add("old0")
        members.start_writer("old1", RELEASE)
        members.start_writer("old2", RELEASE)
        for before, after, build in [("old", "new", TODAY), ("new", "back", RELEASE)]:
            for at in range(3):
                members.stop_writer(f"{before}{at}")
                members.start_writer(f"{after}{at}", build)
        assert members.take_failed() == set()


CORRECTED_CLOCK = """
state = plasmid.DurableState(path)
hosts = {"a": plasmid.Host("a", state=state, generation=1 << 58), "b": plasmid.Host("b")}
gossipers = {id: plasmid.Gossiper(host, id, seeds=["b"]) for id, host in hosts.items()}
hosts["a"]["key"] = "value"
for sender in "abababab":
    for address, datagram in gossipers[sender].transmit():
        gossipers[address].receive(datagram, sender)
hosts["a"].close()
"""


def test_the_release_opens_the_file_of_a_host_that_has_started_in_the_future(tmp_path):
    path = str(tmp_path / "state")
    with Remote(TODAY) as process:
        process.run(CORRECTED_CLOCK, path=path)
        assert process.run("hosts['a'].generation") < 1 << 58
    with Remote(RELEASE) as process:
        process.run("state = plasmid.DurableState(path)", path=path)
        assert process.run("plasmid.Host('a', state=state)['key']") == "value"
