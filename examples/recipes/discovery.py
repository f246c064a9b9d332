"""Backends publish their URL and their load. Clients choose the least loaded one that is alive."""

import contextlib

import plasmid


class Services:
    """Create one in each backend and in each client."""

    def __init__(self) -> None:
        self.node = plasmid.Node.from_env("shop", encoding="json")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)
        self.offers = self.node.live("services/")

    def offer(self, service: str, url: str, load: float) -> None:
        self.node[f"services/{service}"] = {"url": url, "load": load}

    def choose(self, service: str) -> str | None:
        wanted = f"services/{service}"
        backends = [offer for (_, key), offer in self.offers.items() if key == wanted]
        return min(backends, key=lambda backend: backend["load"])["url"] if backends else None
