//! Windows, and any other operating system that is no Unix.

mod flag;

pub(crate) use self::flag::Flag;
