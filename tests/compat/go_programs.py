"""Compiles the Go programs of a release with today's package."""

from commands import ROOT, run
from releases import Release

# These are the settings of `make demo`, so that Go has most of the compiled packages in its cache.
SETTINGS = {
    "CGO_ENABLED": "1",
    "CC": "cc",
    "GOTOOLCHAIN": "local",
    "GOWORK": "off",
    "CGO_LDFLAGS": str(ROOT / "target/debug/libplasmid_ffi.a"),
}
FLAGS = ["-tags", "plasmid_static", "-ldflags=-s"]


def go(release: Release, verb: str, *words: object) -> str:
    """Run `go build` or `go test` in the module that mixed.py has made."""
    return run("go", verb, *FLAGS, *words, cwd=release.mixed / "go", env=SETTINGS)
