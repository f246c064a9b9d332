"""Shares the time among the searches."""

from collections import Counter

from tools.search.programs import Search


class Schedule:
    """Always chooses the search that has had the least time."""

    def __init__(self, searches: list[Search]) -> None:
        # Quick searches come first, so that a short time suffices for many.
        self.searches = sorted(searches, key=lambda search: search.is_slow)
        self.seconds = dict.fromkeys(searches, 0.0)
        self.runs: Counter[Search] = Counter()
        self.running: Counter[Search] = Counter()

    def start(self) -> Search:
        """Choose the next search. The time of a running one is unknown, so it comes last."""
        search = min(self.searches, key=lambda one: (self.running[one], self.seconds[one]))
        self.running[search] += 1
        return search

    def finish(self, search: Search, seconds: float) -> None:
        """Count a run that has ended."""
        self.running[search] -= 1
        self.runs[search] += 1
        self.seconds[search] += seconds
