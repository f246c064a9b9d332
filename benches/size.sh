#!/bin/sh
# Usage: size.sh PREFIX
#
# Prints the stripped sizes of an installed library and of programs that link it statically, and the
# size of the browser module. Fails if a program without a node has code of the node.
set -eu
prefix=$1
file=$(mktemp)
trap 'rm -f "$file"' EXIT
flags=$(PKG_CONFIG_PATH=$prefix/lib/pkgconfig pkg-config --static --cflags --libs plasmid |
    sed 's/-lplasmid/-l:libplasmid.a/')

# report NAME
report() {
    echo "$(wc -c <"$file") bytes of $1"
}

# program SOURCE EXPECTED, where EXPECTED is "some" or "no" code of the node
program() {
    ${CC:-cc} -O2 "$1" $flags -Wl,--gc-sections -o "$file"
    found=no
    # The compiler merges equal destructors, and keeps any one of their names.
    if nm -C "$file" | grep -v 'drop_in_place<' | grep -q plasmid::node::; then
        found=some
    fi
    if [ "$found" != "$2" ]; then
        echo "$1 should link $2 code of the node: see plasmid::node:: in nm -C" >&2
        exit 1
    fi
    strip "$file"
    report "$1"
}

program examples/two_hosts.c no
program examples/c/udp.c no
program examples/member.c some
strip -o "$file" "$prefix/lib/libplasmid.so"
report libplasmid.so
# `make wasm` removes the module if it cannot build it.
if [ -e js/dist/plasmid.js ]; then
    gzip <js/dist/plasmid.js >"$file"
    report "plasmid.js, gzipped"
fi
