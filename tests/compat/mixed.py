"""Copies the release's examples to a tree in which they find today's packages.

The tree has none of the release's own packages, so no example can use them by mistake. Python needs
no setup, because `.venv` contains today's package.
"""

import re
import shutil
import tomllib

from commands import CACHE, ROOT, run
from releases import PROFILE, RELEASE

TREE = CACHE / "mixed"
EXAMPLES = TREE / "examples"
# Today's C library, as `make install` leaves it.
PREFIX = TREE / "prefix"
# This name replaces those in the examples, which a cluster on this machine could have too.
CLUSTER = "compat-examples"

WORKSPACE = """
[workspace]
resolver = "3"
members = ["examples"]

[workspace.package]
{package}

[workspace.dependencies]
plasmid = {{ path = "{root}/plasmid" }}

[workspace.lints]
"""

GO_MODULE = """
module user

go 1.24

require plasmid v0.0.0

replace plasmid => "{root}/go"
"""


def create() -> None:
    shutil.rmtree(TREE, ignore_errors=True)
    shutil.copytree(RELEASE.source / "examples", EXAMPLES)
    for path in EXAMPLES.rglob("*.*"):
        path.write_text(re.sub(r"""(["'])(shop|guide)\1""", rf"\1{CLUSTER}\1", path.read_text()))
    add_rust_workspace()
    install_c_library()
    (TREE / "go").mkdir()
    (TREE / "go/go.mod").write_text(GO_MODULE.format(root=ROOT))
    (EXAMPLES / "node_modules").mkdir()
    (EXAMPLES / "node_modules/plasmid").symlink_to(ROOT / "js")


def add_rust_workspace() -> None:
    manifest = tomllib.loads((RELEASE.source / "Cargo.toml").read_text())
    package = [f'{name} = "{value}"' for name, value in manifest["workspace"]["package"].items()]
    text = WORKSPACE.format(package="\n".join(package), root=ROOT)
    (TREE / "Cargo.toml").write_text(text + PROFILE)
    shutil.copy(ROOT / "Cargo.lock", TREE)


def install_c_library() -> None:
    build = TREE / "build"
    build.mkdir()
    for name in ["libplasmid_ffi.a", "libplasmid_ffi.so"]:
        shutil.copy(ROOT / "target/debug" / name, build)
    # An outer `make` must not pass on its settings.
    settings = {"MAKEFLAGS": "", "DESTDIR": ""}
    for target in ["archive", "install"]:
        variables = [f"PLASMID_BUILD={build}", f"PREFIX={PREFIX}"]
        run("make", "-f", "ffi/install.mk", target, *variables, env=settings)
    (TREE / "include").symlink_to(PREFIX / "include")
