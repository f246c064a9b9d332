"""Copies the tests and examples of a release to a tree in which they find today's packages.

The tree has none of the release's own packages, so no test can use them by mistake. Python needs no
setup, because `.venv` contains today's package.
"""

import json
import re
import shutil
import tomllib
from pathlib import Path

from commands import ROOT, TODAYS_COMMAND
from releases import PROFILE, Release

FROM_THE_RELEASE = [
    "README.md",
    "examples",
    "include",
    "js/README.md",
    "js/test",
    "pyproject.toml",
    "python/README.md",
    "python/tests",
    "tests/transcripts",
    "tests/vectors",
]
NPM_PACKAGE = ["js/LICENSE", "js/lib", "js/package.json", "js/prebuilt", "js/types"]

WORKSPACE = """
[workspace]
resolver = "3"
members = {members}

[workspace.package]
{package}

[workspace.dependencies]
plasmid = {{ path = "{root}/plasmid" }}
plasmid-core = {{ path = "{root}/core" }}

[workspace.lints]
"""

# Unlike the builds of the releases, today's crates keep their assertions.
ASSERTIONS = """
[profile.dev.package.plasmid]
debug-assertions = true

[profile.dev.package.plasmid-core]
debug-assertions = true
"""

GO_MODULE = """
module user

go 1.24

require plasmid v0.0.0

replace plasmid => "{root}/go"
"""


def create(release: Release) -> None:
    shutil.rmtree(release.mixed, ignore_errors=True)
    for name in FROM_THE_RELEASE:
        copy(release.source / name, release.mixed / name)
    add_rust_workspace(release)
    if release.has_command:
        add_go_module(release)
        copy(release.source / "docs/playground", release.mixed / "docs/playground")
        # The tests of the agent's page look for the command here.
        (release.mixed / "target/debug").mkdir(parents=True)
        (release.mixed / "target/debug/plasmid").symlink_to(TODAYS_COMMAND)
    if shutil.which("node"):
        add_npm_package(release)


def add_rust_workspace(release: Release) -> None:
    """Put the examples into a workspace, and add the tests of the libraries to their package."""
    workspace = release.mixed / "rust"
    copy(release.source / "examples", workspace / "examples")
    copy(release.source / "plasmid/tests", workspace / "examples/tests")
    for test in release.source.glob("deprecated/*/tests/*.rs"):
        copy(test, workspace / "examples/tests" / test.name)
    with (workspace / "examples/Cargo.toml").open("a") as examples:
        # Some of the tests exist only if their own package has this feature.
        examples.write('\n[features]\ndefault = ["node"]\nnode = []\n')
        for crate in ["fastrand", "log", "serde_json"]:
            examples.write(f'[dev-dependencies.{crate}]\nversion = "*"\n')
        for crate in ["shared", "store"]:
            examples.write(f"[dev-dependencies.plasmid-{crate}]\n")
            examples.write(f'path = "{ROOT}/deprecated/{crate}"\n')
        examples.write('[dev-dependencies.nix]\nversion = "*"\n')
        examples.write('default-features = false\nfeatures = ["poll"]\n')
    copy(ROOT / "Cargo.lock", workspace / "Cargo.lock")
    manifest = tomllib.loads((release.source / "Cargo.toml").read_text())
    package = [f'{name} = "{value}"' for name, value in manifest["workspace"]["package"].items()]
    members = ["examples"]
    if release.has_command:
        members.append("cli")
        add_tests_of_the_command(release, workspace)
    text = WORKSPACE.format(members=json.dumps(members), package="\n".join(package), root=ROOT)
    (workspace / "Cargo.toml").write_text(text + PROFILE + ASSERTIONS)


def add_tests_of_the_command(release: Release, workspace: Path) -> None:
    """Add the package of the command with only its tests. test_rust.py names their program."""
    copy(release.source / "cli/tests", workspace / "cli/tests")
    copy(release.source / "tests/vectors/states", workspace / "tests/vectors/states")
    manifest = (release.source / "cli/Cargo.toml").read_text()
    # The tests need none of the program's own parts.
    unused = r"(?ms)^(\[\[bin\]\]|\[lib\]).*?\n\n|^(clap|hyper|http-body)[^\n]*\n"
    (workspace / "cli/Cargo.toml").write_text(re.sub(unused, "", manifest))


def add_go_module(release: Release) -> None:
    """Put the tests of the Go package into a module that depends on today's, as a user's does."""
    for test in release.source.glob("go/*_test.go"):
        copy(test, release.mixed / "go" / test.name)
    (release.mixed / "go/go.mod").write_text(GO_MODULE.format(root=ROOT))


def add_npm_package(release: Release) -> None:
    for name in NPM_PACKAGE:
        copy(ROOT / name, release.mixed / name)
    if (ROOT / "js/dist").exists():
        copy(ROOT / "js/dist", release.mixed / "js/dist")
    else:
        # The browser module is optional, and the release's tests do not use it.
        path = release.mixed / "js/package.json"
        package = json.loads(path.read_text())
        del package["unpkg"], package["jsdelivr"], package["exports"]["."]["module"]
        path.write_text(json.dumps(package))
    (release.mixed / "js/node_modules").symlink_to(ROOT / "js/node_modules")
    (release.mixed / "examples/node_modules").mkdir()
    (release.mixed / "examples/node_modules/plasmid").symlink_to(release.mixed / "js")


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    (shutil.copytree if source.is_dir() else shutil.copy2)(source, target)
