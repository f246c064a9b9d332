#!/bin/sh
# Usage: size.sh PREFIX
#
# Prints the stripped sizes of an installed library, and of programs that link it statically.
# Fails if one exceeds its limit. See README.md.
set -eu
prefix=$1 status=0
file=$(mktemp)
trap 'rm -f "$file"' EXIT
flags=$(PKG_CONFIG_PATH=$prefix/lib/pkgconfig pkg-config --static --cflags --libs plasmid |
    sed 's/-lplasmid/-l:libplasmid.a/')

# row NAME [LIMIT]
row() {
    bytes=$(wc -c <"$file") verdict=met
    [ "$bytes" -le "${2:-$bytes}" ] || verdict=MISSED status=1
    echo "| $1 | $bytes | ${2:+$2: $verdict} |"
}

# program SOURCE [LIMIT]
program() {
    ${CC:-cc} -O2 -s "$1" $flags -o "$file"
    row "$@"
}

printf '| file | bytes | target |\n|---|---|---|\n'
program examples/two_hosts.c 1600000
program examples/c/udp.c
program examples/member.c
strip -o "$file" "$prefix/lib/libplasmid.so"
row libplasmid.so 4000000
exit $status
