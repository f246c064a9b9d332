//! Tests of libplasmid for C and C++ programs: the headers, the exported symbols, the installed
//! files, and programs that use them.
//!
//! The feature `deep-tests` adds the slow tests: valgrind, forced panics, replays with durable
//! hosts, and musl.

#![cfg_attr(
    not(feature = "deep-tests"),
    allow(dead_code, unused_imports, reason = "the slow tests use more helpers")
)]

mod cdef;
mod cpp_header;
mod deprecated;
mod embed;
mod generate;
mod header;
mod install;
mod manual;
mod member;
mod neighbours;
mod packages;
mod plugins;
mod programs;
mod recordings;
mod running;
mod symbols;
mod toolchain;
mod umask;
