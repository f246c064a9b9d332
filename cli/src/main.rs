//! The command `plasmid`.

#![forbid(unsafe_code)]

fn main() {}
