"""Finds the tests of a release that CI runs anyway, because today's tree has them unchanged.

With NO_REPEATS=1, they do not run a second time.
"""

import functools
import os
import re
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
def files_of(release: Release) -> list[str]:
    return run("git", "ls-tree", "-r", "--name-only", release.commit).splitlines()


def is_repeat(release: Release, tests: str, *helpers: str, other_tests: str = "") -> bool:
    """Whether some tests and all that they use are unchanged. Each argument is a pattern."""
    paths = [release.source / file for file in files_of(release) if fnmatch(file, tests)]
    text = "".join(path.read_text(errors="replace") for path in paths).lower()
    data = [pattern for pattern, word in DATA.items() if re.search(word, text)]

    def matters(file: str) -> bool:
        if any(fnmatch(file, pattern) for pattern in UNUSED):
            return False
        is_used = any(fnmatch(file, pattern) for pattern in [*helpers, *data])
        return fnmatch(file, tests) or (is_used and not fnmatch(file, other_tests))

    return os.environ.get("NO_REPEATS") == "1" and not any(map(matters, changed_files(release)))
