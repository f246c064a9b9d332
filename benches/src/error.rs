//! Any error ends the program with its text.

pub(crate) type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;
