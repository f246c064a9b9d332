#!/bin/sh
# Lets rustdoc write the JSON that cargo-semver-checks reads. That format is unstable, so
# it needs RUSTC_BOOTSTRAP. If Cargo saw that variable, it would build dependencies again.
RUSTC_BOOTSTRAP=1 exec rustdoc "$@" -Z unstable-options --output-format json --cap-lints allow \
    --document-private-items --document-hidden-items
