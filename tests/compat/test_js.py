"""The JavaScript tests of a release pass with today's package, whose types are no smaller."""

import json
import re
import shutil

import left_out
import pytest
import races
from commands import HERE, ROOT, run
from released_tests import run_js
from releases import FULL_RELEASES, OLDEST, SUITE_RELEASES, own_tests

pytestmark = pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
each_release = pytest.mark.parametrize("release", FULL_RELEASES, ids=str)

MODULES = ROOT / "js/node_modules"
TSC = [MODULES / ".bin/tsc", "--typeRoots", MODULES / "@types"]

TEST_FILES = [
    pytest.param(release, path.name, id=f"{release}-{path.name}")
    for release in SUITE_RELEASES
    for path in own_tests(release, "js/test/*.test.js")
    if path.name not in left_out.JAVASCRIPT
    if release != OLDEST or path.name not in races.JAVASCRIPT
]


@pytest.mark.parametrize(("release", "name"), TEST_FILES)
def test_file(release, name):
    entries = [entry.partition("::") for entry in left_out.JAVASCRIPT]
    titles = [title for file, _, title in entries if file == name]
    # A test also runs if the pattern matches one of its ancestors, the first of which is `<root>`.
    others = f"^(?!(?:<root>|{'|'.join(map(re.escape, titles))})$)"
    run_js(release, name, others if titles else None)


def declare(package, directory):
    """Write the declarations of a package. Without private members, tsc can compare its classes."""
    run(*TSC, "--project", package, "--outDir", directory)
    for path in directory.glob("**/*.d.ts"):
        path.write_text(re.sub(r"(?m)^ *(#private|private |protected ).*\n", "", path.read_text()))
    return (directory / "index.d.ts").read_text()


@pytest.fixture(scope="module")
def todays_declarations(tmp_path_factory):
    directory = tmp_path_factory.mktemp("declarations")
    declare(ROOT / "js", directory)
    return directory


@each_release
def test_exports_methods_and_options_remain(release, todays_declarations, tmp_path):
    # The release's own sources import the types of Socket.IO.
    (release.home / "node_modules").unlink(missing_ok=True)
    (release.home / "node_modules").symlink_to(MODULES)
    # They also import the copy of MessagePack, which is a build output.
    (release.source / "js/prebuilt").unlink(missing_ok=True)
    (release.source / "js/prebuilt").symlink_to(ROOT / "js/prebuilt")
    index = declare(release.source / "js", tmp_path / "old")
    shutil.copytree(todays_declarations, tmp_path / "new")
    values = re.findall(r"^export \{ (?:\w+ as )?(\w+) \}", index, re.MULTILINE)
    types = re.findall(r"^export type (\w+)", index, re.MULTILINE)
    assert len(values) + len(types) == index.count("\nexport "), "an export was not understood"

    loaded = run("node", "-p", "JSON.stringify(Object.keys(require('.')))", cwd=ROOT / "js")
    assert set(values) - set(json.loads(loaded)) == set()

    classes = [name for name in values if name[0].isupper()]
    checks = [f"Lost<typeof Old.{name}, typeof New.{name}, '{name}'>" for name in values]
    checks += [f"Lost<Old.{name}, New.{name}, '{name}'>" for name in types + classes]
    for name in classes:
        if name not in left_out.PRIVATE_CONSTRUCTORS:
            old, new = (f"ConstructorParameters<typeof {side}.{name}>" for side in ["Old", "New"])
            checks.append(f"LostParameters<{old}, {new}, 'new {name}'>")
    lines = [
        "import type * as Old from './old/index.js'",
        "import type * as New from './new/index.js'",
        "import type { Lost, LostParameters, Nothing } from './lost_types.mjs'",
        *(f"type Check{number} = Nothing<{check}>" for number, check in enumerate(checks)),
    ]
    (tmp_path / "check.mts").write_text("\n".join(lines))
    shutil.copy(HERE / "programs/lost_types.mts", tmp_path)
    flags = ["--strict", "--noEmit", "--noErrorTruncation", "--skipLibCheck", "--types", "node"]
    run(*TSC, *flags, "--module", "nodenext", "check.mts", cwd=tmp_path)


def test_only_existing_tests_are_left_out():
    for entry in left_out.JAVASCRIPT:
        name, _, title = entry.partition("::")
        paths = [release.source / "js/test" / name for release in SUITE_RELEASES]
        assert any(path.exists() and title in path.read_text() for path in paths), entry
