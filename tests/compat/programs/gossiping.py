"""A host with a gossiper, whose datagrams and time come from a test."""

import threading
from types import SimpleNamespace

from member import Member

import plasmid


class Gossiping(Member):
    def __init__(self, id, seeds, **options):
        host = plasmid.Host(id, **options)
        self.gossiper = plasmid.Gossiper(host, address=id, seeds=seeds)
        self.node = SimpleNamespace(host=host, shared=host.shared)
        self.lock, self.cursor, self.failed = threading.Lock(), None, set()

    def step(self, now_ms, inbox):
        """Receive datagrams, and return those to send."""
        for sender, datagram in inbox:
            self.gossiper.receive(datagram, sender, now_ms)
        outbox = self.gossiper.transmit(now_ms)
        self.read_changes()
        return outbox

    def states(self):
        return {id: self.node.host.member_state(id) for id in self.node.host.participants()}
