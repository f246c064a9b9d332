//! Tests of libplasmid for C and C++ programs: the headers, the exported symbols, the installed
//! files, and programs that use them.
//!
//! A test that needs more than gcc, g++, make and binutils is ignored, and so is a slow one.

mod cdef;
mod cpp_header;
mod deep;
mod embed;
mod generate;
mod header;
mod install;
mod macos;
mod manual;
mod member;
mod neighbours;
mod plugins;
mod programs;
mod recordings;
mod running;
mod symbols;
mod toolchain;
