"""Finds the tests of a release that CI runs anyway, because today's tree has them unchanged.

With NO_REPEATS=1, they do not run a second time.
"""

import functools
import os
from fnmatch import fnmatch

from commands import run
from releases import Release

# The tests of all languages can read these files. A test that does so has the word in its text.
# The expressions exclude "for example", and host names such as `shop.example`.
DATA = {
    "examples/*": r"(?<!for )(?<!\.)example|examples",
    "examples/nginx/*": "nginx",
    "tests/vectors/*": r"vector(?!s/states)",
    "tests/vectors/states/*": "vector",
    "js/README.md": "readme",
    "python/README.md": "readme",
}

# These files change no released test that runs here.
UNUSED = [
    "tests/vectors/README.md",
    # left_out.py omits the replays of recordings.
    "js/test/replay/*",
    "go/replay_*",
    # These list the tests that other platforms skip.
    "js/test/wasm/native-only.js",
    "python/tests/platform_needs.py",
    # Only mypy reads this file, for every release.
    "python/tests/typed_usage.py",
]


@functools.cache
def changed_files(release: Release) -> list[str]:
    """Return the files of a release that are different or gone today."""
    flags = ["--name-only", "--no-renames", "--diff-filter=a"]
    return run("git", "diff", *flags, release.commit, "--").splitlines()


@functools.cache
def files_with(release: Release, word: str) -> list[str]:
    """Return the files of a release that match an expression, in upper or lower case."""
    lines = run("git", "grep", "-Pil", "--full-name", word, release.commit, "--", ":/").splitlines()
    return [line.partition(":")[2] for line in lines]


def is_repeat(release: Release, tests: str, *helpers: str, other_tests: str = "") -> bool:
    """Whether some tests and all that they use are unchanged. Each argument is a pattern."""
    data = [
        pattern
        for pattern, word in DATA.items()
        if any(fnmatch(file, tests) for file in files_with(release, word))
    ]

    def matters(file: str) -> bool:
        if any(fnmatch(file, pattern) for pattern in UNUSED):
            return False
        is_used = any(fnmatch(file, pattern) for pattern in [*helpers, *data])
        return fnmatch(file, tests) or (is_used and not fnmatch(file, other_tests))

    return os.environ.get("NO_REPEATS") == "1" and not any(map(matters, changed_files(release)))
