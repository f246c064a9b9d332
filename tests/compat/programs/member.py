"""A node that a test controls through remote.py. It notes the members that it sees fail."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

import plasmid


class Member:
    def __init__(self, cluster, id, **options):
        self.node = plasmid.Node(cluster, id, **options)
        self.lock = threading.Lock()
        self.cursor = None
        self.failed = set()
        threading.Thread(target=self.watch, daemon=True).start()

    def watch(self):
        # The change feed has only the newest state of a member, so read it often.
        while True:
            self.read_changes()
            time.sleep(0.005)

    def read_changes(self):
        with self.lock:
            while True:
                changes, self.cursor = self.node.host.changes(self.cursor, prefix="no key")
                self.failed |= {change.participant for change in changes if change.kind == "fail"}
                if not changes:
                    return

    def take_failed(self):
        """Return the members that were reported as failed since the last call."""
        self.read_changes()
        with self.lock:
            failed, self.failed = self.failed, set()
        return failed

    def start_writing(self, prefix):
        """Add an own key and a shared key every 20 ms."""

        def write():
            written = {}
            while True:
                key, value = f"{prefix}/{len(written)}", str(len(written))
                self.node[key] = self.node.shared[key] = written[key] = value
                if self.must_stop.wait(0.02):
                    return written

        self.must_stop = threading.Event()
        self.writing = ThreadPoolExecutor().submit(write)

    def stop_writing(self):
        """Return the acknowledged writes, or raise the error of a write."""
        self.must_stop.set()
        return self.writing.result()

    def states(self):
        return {member.id: member.state for member in self.node.members()}

    def maps(self):
        """Return the own keys of every participant, and the shared keys."""
        host = self.node.host
        maps = {id: dict(host.items(id)) for id in host.participants()}
        return maps | {"shared": dict(host.shared.items())}

    def refusals(self):
        """Count refused messages. Those of other clusters come from other tests."""
        counts = self.node.host.refused_messages
        return {reason: count for reason, count in counts.items() if count and reason != "foreign"}
