"""Finds the tests of a release that CI runs anyway, because today's tree has them unchanged.

With NO_REPEATS=1, they do not run a second time.
"""

import functools
import os
from fnmatch import fnmatch

from commands import run
from releases import Release

# The tests of all languages read these files.
DATA = ["examples/*", "tests/vectors/*"]

# No released test that runs here uses these files. left_out.py omits the replays of recordings.
UNUSED = ["tests/vectors/README.md", "js/test/replay/*", "go/replay_*"]


@functools.cache
def changed_files(release: Release) -> list[str]:
    """Return the files of a release that are different or gone today."""
    flags = ["--name-only", "--no-renames", "--diff-filter=a"]
    return run("git", "diff", *flags, release.commit, "--").splitlines()


def is_repeat(release: Release, tests: str, *helpers: str, other_tests: str = "") -> bool:
    """Whether some tests and all that they use are unchanged. Each argument is a pattern."""

    def matters(file: str) -> bool:
        if any(fnmatch(file, pattern) for pattern in UNUSED):
            return False
        is_used = any(fnmatch(file, pattern) for pattern in [*helpers, *DATA])
        return fnmatch(file, tests) or (is_used and not fnmatch(file, other_tests))

    return os.environ.get("NO_REPEATS") == "1" and not any(map(matters, changed_files(release)))
