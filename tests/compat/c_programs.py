"""Compiles the C and C++ programs of a release."""

import functools
import shutil
from pathlib import Path

from commands import CACHE, ROOT, run
from releases import install_library

# A program may use a deprecated name. Any other new warning would break a build with -Werror.
FLAGS = ["-pthread", "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-Wno-deprecated-declarations"]


@functools.cache
def todays_lib(part: str) -> Path:
    """Install today's shared library for one part, and return its directory."""
    directory = CACHE / "today" / part
    shutil.rmtree(directory, ignore_errors=True)
    install_library(ROOT / "target/debug/libplasmid_ffi.so", directory)
    return directory


def compile_program(source: Path, include: Path, lib: Path, program: Path) -> Path:
    """Compile and link a program. It has no run path, so LD_LIBRARY_PATH chooses its library."""
    standard = "-std=c++20" if "std::ranges" in source.read_text() else "-std=c++17"
    compiler = ["gcc", "-std=c11"] if source.suffix == ".c" else ["g++", standard]
    compiler += [*FLAGS, f"-I{include}"]
    inputs = [source]
    if source.name == "no_exceptions.cpp":
        # This test links code that has exceptions with code that has none.
        other = program.with_suffix(".o")
        run(*compiler, "-c", source.with_name("with_exceptions.cpp"), "-o", other)
        inputs += [other, "-fno-exceptions"]
    run(*compiler, *inputs, f"-L{lib}", "-lplasmid", "-o", program)
    return program
