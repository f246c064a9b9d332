//! Files on every platform that is no Unix. The module `unix` documents each function.

pub(crate) mod files;
