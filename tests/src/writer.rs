//! A program that writes to a host with a file until it is killed. `bin/writer.rs` is the program,
//! and the tests in `tests/crash/` start and kill it. These modules are the language between the
//! two: the orders of the program, the changes that it makes, and the lines that it prints.

pub mod careless;
pub mod line;
pub mod orders;
pub mod writes;

/// The id of the program's participant.
pub const ID: &[u8] = b"writer";

/// The budget of a message. Everything fits into it.
pub const BUDGET: usize = 16 << 20;
