"""Compiles the library, the command, the Python extension and the addon. Zig links them."""

import os
import re
import sysconfig
from pathlib import Path

from .project import ROOT, WORK, ZIG, llvm_tool, run
from .targets import OLDEST_GLIBC, OLDEST_MACOS, Target

CARGO_DIRECTORY = WORK / "cargo"

RUST_FLAGS = {
    # A shared library cannot contain its own copy of musl.
    "musl": "-Ctarget-feature=-crt-static",
    # The extension finds Python's functions in the program that loads it. This flag reaches all
    # files, so `make test-dist` checks that the command and the addon do not rely on it.
    "macos": "-Clink-arg=-Wl,-undefined,dynamic_lookup",
}

# The functions `_Unwind_*` that Rust's standard library calls.
UNWINDER = """
Backtrace DeleteException FindEnclosingFunction GetCFA GetDataRelBase GetIP GetIPInfo
GetLanguageSpecificData GetRegionStart GetTextRelBase RaiseException Resume SetGR SetIP
"""


def directory(target: Target, profile: str) -> Path:
    """Return the directory of the compiled files."""
    return CARGO_DIRECTORY / target.triple / ("debug" if profile == "dev" else profile)


def compile_all(targets: list[Target], profile: str) -> None:
    """Compile for all targets at once, so that they share build scripts and processors."""
    if overriding := {"RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS"} & os.environ.keys():
        raise SystemExit(f"Unset {min(overriding)}, which would replace the flags of each target")
    options, platforms = ["--locked", f"--profile={profile}"], []
    for target in targets:
        if not Path(run("rustc", "--print=target-libdir", "--target", target.triple)[:-1]).exists():
            run("rustup", "target", "add", target.triple)
        glibc = f".{OLDEST_GLIBC}" if target.system == "glibc" else ""
        platforms.append(f"--target={target.triple}{glibc}")

    env = variables(targets)
    packages = [f"--package=plasmid-{name}" for name in ("cli", "python", "js")]
    run("cargo-zigbuild", "build", *options, *platforms, *packages, env=env)
    # With `--crate-type`, Cargo accepts only one target.
    for target, platform in zip(targets, platforms, strict=True):
        kinds = "staticlib" if target.system == "macos" else "cdylib,staticlib"
        library = ["--package=plasmid-ffi", "--lib", f"--crate-type={kinds}"]
        flags = ["--", f"-Clink-arg={dll_exports()}"] if target.system == "windows" else []
        run("cargo-zigbuild", "rustc", *options, platform, *library, *flags, env=env)
        if target.system == "macos":
            link_dylib(target, directory(target, profile))
        if target.system == "glibc":
            extension = ["--package=plasmid-python", "--lib", "--", f"-Clink-arg={libgcc(target)}"]
            run("cargo-zigbuild", "rustc", *options, platform, *extension, env=env)


def libgcc(target: Target) -> Path:
    """Build a stand-in for `libgcc_s.so.1`. A file that links it uses the system's unwinder.

    At exit, Python ends its daemon threads with `pthread_exit`, and glibc unwinds their stacks with
    libgcc. The unwinder that Zig would link into the extension crashes on libgcc's data.
    """
    source, library = WORK / "unwinder.c", WORK / f"libunwinder-{target.cpu}.so"
    source.write_text("".join(f"void _Unwind_{name}(void) {{}}\n" for name in UNWINDER.split()))
    flags = [f"--target={target.cpu}-linux-gnu", "-shared", "-nostdlib", "-O2"]
    run(*ZIG, "cc", *flags, "-Wl,-soname,libgcc_s.so.1", source, "-o", library)
    return library


def functions() -> list[str]:
    """Return the names of the header's functions, which are all that the library may export."""
    header = re.sub(r"(?s)/\*.*?\*/", "", (ROOT / "include/plasmid.h").read_text())
    return sorted(set(re.findall(r"\b(plasmid_\w+)\(", header)))


def dll_exports() -> Path:
    """Write the list of exports. Zig does not get rustc's list, and would export everything."""
    path = WORK / "plasmid.def"
    path.write_text("\n".join(["EXPORTS", *functions(), ""]))
    return path


def link_dylib(target: Target, compiled: Path) -> None:
    """Link the shared library for macOS with LLVM's linker, because Zig exports every name."""
    exports = [word for name in functions() for word in ("-exported_symbol", f"_{name}")]
    # Zig's description of the system library names a processor that this linker does not know.
    stub = Path(sysconfig.get_path("purelib"), "ziglang/lib/libc/darwin/libSystem.tbd")
    system = compiled / stub.name
    system.write_text(stub.read_text().replace("arm64e.x1-", "arm64e-"))
    output = compiled / target.library("plasmid_ffi")
    run(
        *llvm_tool("rust-lld"),
        *("-flavor", "darwin", "-dylib", "-dead_strip", "-S", *exports),
        *("-arch", {"aarch64": "arm64"}.get(target.cpu, target.cpu)),
        *("-platform_version", "macos", OLDEST_MACOS, OLDEST_MACOS),
        # ffi/build.rs sets the same name.
        *("-install_name", "@rpath/libplasmid.0.1.dylib"),
        *("-o", output, output.with_suffix(".a"), system),
    )


def variables(targets: list[Target]) -> dict[str, str]:
    """Return the environment variables for Cargo."""
    # For Windows, napi-rs demands the first file, and the linker the second. The addon finds the
    # functions of Node.js at run time, so both can be empty archives.
    libnode = WORK / "libnode"
    libnode.mkdir(parents=True, exist_ok=True)
    for name in ("libnode.dll", "libnode.a"):
        (libnode / name).write_text("!<arch>\n")
    flags = {
        f"CARGO_TARGET_{target.triple.upper().replace('-', '_')}_RUSTFLAGS": flag
        for target in targets
        if (flag := RUST_FLAGS.get(target.system))
    }
    return flags | {
        "CARGO_TARGET_DIR": str(CARGO_DIRECTORY),
        # Zig guards the stack in unoptimised C, with functions that MinGW does not link by itself.
        "CFLAGS_x86_64_pc_windows_gnu": "-fno-stack-protector",
        "LIBNODE_PATH": str(libnode),
        "MACOSX_DEPLOYMENT_TARGET": OLDEST_MACOS,
        # The extension uses the stable ABI, so its build needs no Python of the target.
        "PYO3_NO_PYTHON": "1",
        "PYO3_BUILD_EXTENSION_MODULE": "1",
    }
