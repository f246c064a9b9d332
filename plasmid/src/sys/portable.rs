//! Files and pipes on every platform that is no Unix. The module `unix` documents each function.

pub(crate) mod files;
mod pipe;

pub(crate) use self::pipe::{EndedPipe, HAS_PIPES, Pipe};
