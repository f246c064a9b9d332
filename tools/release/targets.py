"""The platforms for which there are packages."""

import platform
from dataclasses import dataclass
from typing import Literal

OLDEST_GLIBC = "2.17"
OLDEST_MACOS = "11.0"


@dataclass(frozen=True)
class Target:
    """A platform, with its names in Rust, Python and Node.js."""

    triple: str
    system: Literal["glibc", "musl", "macos", "windows"]
    wheel_tag: str
    node_name: str

    @property
    def cpu(self) -> str:
        """Either `x86_64` or `aarch64`."""
        return self.triple.split("-")[0]

    @property
    def command(self) -> str:
        """The file name of the command."""
        return "plasmid.exe" if self.system == "windows" else "plasmid"

    def library(self, name: str) -> str:
        """Return the file name that Cargo gives to a shared library."""
        names = {"macos": f"lib{name}.dylib", "windows": f"{name}.dll"}
        return names.get(self.system, f"lib{name}.so")


TARGETS = [
    Target("x86_64-unknown-linux-gnu", "glibc", "manylinux2014_x86_64", "linux-x64"),
    Target("aarch64-unknown-linux-gnu", "glibc", "manylinux2014_aarch64", "linux-arm64"),
    Target("x86_64-unknown-linux-musl", "musl", "musllinux_1_2_x86_64", "linux-x64-musl"),
    Target("aarch64-unknown-linux-musl", "musl", "musllinux_1_2_aarch64", "linux-arm64-musl"),
    Target("x86_64-apple-darwin", "macos", "macosx_11_0_x86_64", "darwin-x64"),
    Target("aarch64-apple-darwin", "macos", "macosx_11_0_arm64", "darwin-arm64"),
    Target("x86_64-pc-windows-gnu", "windows", "win_amd64", "win32-x64"),
]

# The packages are built on Linux with glibc.
NATIVE = f"{platform.machine()}-unknown-linux-gnu"


def select(triples: list[str]) -> list[Target]:
    """Return the targets with these names, or all of them for an empty list."""
    known = {target.triple: target for target in TARGETS}
    for triple in triples:
        if triple not in known:
            raise SystemExit(f"There are no packages for {triple}. Choose from: {' '.join(known)}")
    return [target for target in TARGETS if target.triple in triples or not triples]
