//! Files and forks on every platform that is no Unix. The module `unix` documents each function.

pub(crate) mod files;
pub(crate) mod fork;
