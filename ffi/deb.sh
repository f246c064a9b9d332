#!/bin/sh
# Builds Debian packages from the compiled library and command. `make deb` runs it as:
# deb.sh DIR VERSION ABI [LICENCES]
# LICENCES is a directory with the licences of the dependencies. `make dist` collects them.
set -eu
dir=$1 version=$2 shared=libplasmid$3 licences=${4:-}
architecture=$(dpkg --print-architecture)
lib=usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)

# package NAME DEPENDENCIES DESCRIPTION [MULTI-ARCH]: builds a package from the files in DIR/NAME.
package() {
    mkdir -p "$dir/$1/DEBIAN" "$dir/$1/usr/share/doc/$1"
    # The library links Zstandard statically, so include its licence.
    cat LICENSE plasmid/LICENSE.zstd >"$dir/$1/usr/share/doc/$1/copyright"
    [ -z "$licences" ] || install -m 644 "$licences"/LICENSE-* "$dir/$1/usr/share/doc/$1"
    cat >"$dir/$1/DEBIAN/control" <<END
Package: $1
Version: $version
Architecture: $architecture
Multi-Arch: ${4:-same}
Maintainer: The plasmid authors
Depends: $2
Description: $3
END
    dpkg-deb --root-owner-group --build "$dir/$1" "$dir/${1}_${version}_$architecture.deb"
}

rm -rf "$dir/debian" "$dir"/libplasmid* "$dir/plasmid" "$dir"/plasmid_*.deb
mkdir -p "$dir/$shared/$lib" "$dir/$shared/DEBIAN" "$dir/debian"
mkdir -p "$dir/plasmid/usr" "$dir/plasmid/DEBIAN"
dir=$(cd "$dir" && pwd)
$MAKE install DESTDIR="$dir/libplasmid-dev" PREFIX=/usr LIBDIR="/$lib" INCLUDEDIR=/usr/include \
    BINDIR=/usr/bin
mv "$dir/libplasmid-dev/usr/bin" "$dir/plasmid/usr"
sed -i 's|^prefix=.*|prefix=/usr|' "$dir/libplasmid-dev/$lib/pkgconfig/plasmid.pc"
mv "$dir/libplasmid-dev/$lib"/libplasmid.so.* "$dir/$shared/$lib"

echo "libplasmid $3 $shared" >"$dir/$shared/DEBIAN/shlibs"
echo "activate-noawait ldconfig" >"$dir/$shared/DEBIAN/triggers"

# dpkg-shlibdeps computes the dependencies of a file. It requires a debian/control file.
printf 'Source: plasmid\n\nPackage: %s\nArchitecture: any\n' "$shared" >"$dir/debian/control"
needs() { (cd "$dir" && dpkg-shlibdeps -O "$1" | sed 's/^[^=]*=//'); }
package plasmid "$(needs plasmid/usr/bin/plasmid)" "Read, write and diagnose a cluster" foreign
package "$shared" "$(needs "$shared/$lib/libplasmid.so.$3")" \
    "Share small, fast-changing state between processes, without a server"
package libplasmid-dev "$shared (= $version)" "Headers and static library of libplasmid"
