#!/bin/sh
# Builds for Windows, and runs the tests under Wine. `make test-windows` calls this.
# The arguments select parts: rust, programs, python and node.
set -eu

target=x86_64-pc-windows-gnu
built=target/$target/debug
out=$PWD/target/windows
parts=${*:-rust programs python node}
crates="--target $target -p plasmid -p plasmid-cli -p plasmid-python -p plasmid-js"
export WINEPREFIX="$out/wine" WINEDEBUG=-all CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER=wine

skip() {
  echo "SKIPPED: the tests under Wine, because $1"
  exit
}

# The tests run in a network namespace, away from the nodes of this machine.
isolated() {
  unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
}

# Under Wine, Node.js needs files as its standard streams.
logged() {
  status=0
  wine "$@" < /dev/null > "$out/log" 2>&1 || status=$?
  cat "$out/log"
  return $status
}

# Python needs pipes.
pytest() {
  echo 1 > "$out/status"
  : | { wine "$out/tools/python.exe" -m pytest -q "$@" && echo 0 > "$out/status"; } 2>&1 | cat
  return "$(cat "$out/status")"
}

install_tools() {
  micromamba create -q -y -p "$out/tools" --platform win-64 -c conda-forge --override-channels \
    python=3.11 nodejs=20
  python3 -m pip install -q --target "$out/tools/Lib/site-packages" --platform win_amd64 \
    --python-version 3.11 --only-binary :all: colorama \
    $(grep -E '^(pytest|hypothesis|cryptography)' python/requirements-dev.txt)
  touch "$out/tools/installed"
}

build() {
  $CARGO build -q $crates -p plasmid-ffi
  rm -rf "$out/bin"
  mkdir -p "$out/bin" js/prebuilt
  cp -R python/python/plasmid "$built/plasmid.exe" "$built/plasmid_ffi.dll" "$out/bin"
  cp "$built/_native.dll" "$out/bin/plasmid/_native.pyd"
  cp "$built/plasmid_js.dll" js/prebuilt/win32-x64.node
  for name in member two_hosts; do
    flags="-Wall -Wextra -Werror -Iinclude -static $out/bin/plasmid_ffi.dll"
    x86_64-w64-mingw32-gcc -std=c11 "examples/$name.c" $flags -o "$out/bin/${name}_c.exe"
    x86_64-w64-mingw32-g++ -std=c++17 "examples/$name.cpp" $flags -o "$out/bin/${name}_cpp.exe"
  done
  case $parts in *rust*) $CARGO test -q $crates --tests --no-run ;; esac
}

run() {
  case $1 in
    # The simulations use nothing of the platform.
    rust) $CARGO test -q --offline $crates --tests --no-fail-fast -- --skip simulation ;;
    programs) pytest tests/windows ;;
    python) pytest $(printf 'python/tests/test_%s.py ' $python) ;;
    node) logged "$out/tools/node.exe" --test $(printf 'js/test/%s.test.js ' $node) ;;
    *) echo "there is no part '$1'" >&2 && false ;;
  esac
}

# These are the files of tests that use sockets, files or event loops.
python="aio durable log node push start_and_exit waiting"
node="exit host node"

if [ -z "${IS_ISOLATED-}" ]; then
  for tool in wine x86_64-w64-mingw32-g++ micromamba; do
    command -v $tool > /dev/null || skip "$tool is not installed"
  done
  [ -d "$(rustc --print target-libdir --target $target)" ] || skip "Rust lacks the target $target"
  isolated true || skip "network namespaces are not available"
  [ -f "$out/tools/installed" ] || install_tools
  build
  isolated env IS_ISOLATED=1 sh "$0" $parts
  echo "make test-windows: everything passed"
  exit
fi

mkdir -p "$WINEPREFIX"
wineserver --persistent
trap 'wineserver --kill' EXIT
# Node.js refuses Windows 7, which is the default of Wine 8.
wine winecfg -v win10 > /dev/null 2>&1
prng=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
[ -f "$prng" ] || x86_64-w64-mingw32-gcc -shared tests/windows/prng.c -o "$prng"
export PYTHONPATH="Z:$out/bin" PYTHONUTF8=1
export WINEPATH="Z:$out/bin;Z:$out/tools;Z:$out/tools/Library/bin"
failed=
for part in $parts; do
  run "$part" || failed="$failed $part"
done
[ -z "$failed" ] || { echo "make test-windows: these parts failed:$failed" >&2 && false; }
