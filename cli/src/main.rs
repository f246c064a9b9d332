//! The program `plasmid`. Its code is in a library, because Cargo compiles a library while it still
//! optimises the crate `plasmid`. A program would wait for that.

#![forbid(unsafe_code)]

fn main() -> std::process::ExitCode {
    plasmid_cli::main()
}
