"""Workers know which users are online, and divide shards and jobs among themselves."""

from collections import Counter
from threading import Lock

import plasmid


class Workers:
    """Create one in each worker, after the fork."""

    def __init__(self) -> None:
        self.node = plasmid.Node.from_env("shop")
        self.node.wait_ready(timeout=20)  # until then, this worker would own everything
        self.node["worker"] = "yes"
        self.workers, self.users = self.node.live("worker"), self.node.live("online/")
        self.connections: Counter[str] = Counter()  # a user can have several tabs
        self.lock = Lock()

    def connect(self, user: str) -> None:
        with self.lock:
            self.node[f"online/{user}"] = user
            self.connections[user] += 1

    def disconnect(self, user: str) -> None:
        with self.lock:
            self.connections[user] -= 1
            if self.connections[user] == 0:
                del self.connections[user]
                del self.node[f"online/{user}"]

    def online(self) -> list[str]:
        return sorted(set(self.users.values()))

    def owns(self, job: str) -> bool:
        """Ask just before each run of a job."""
        return self.workers.owner(job) == self.node.id

    def shards(self, count: int) -> list[int]:
        """Ask again after each of `self.workers.diffs()`."""
        return [shard for shard in range(count) if self.owns(f"shard/{shard}")]
