//! The systems that have no documented call for the user at the other end of a TCP connection.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::ops::Range;

pub(crate) const IS_AVAILABLE: bool = false;

pub(crate) const fn own() -> u32 {
    u32::MAX
}

pub(crate) fn of_peer(_: SocketAddr, _: SocketAddr) -> io::Result<Option<u32>> {
    Err(ErrorKind::Unsupported.into())
}

pub(crate) fn of_listeners(_: Range<u16>) -> impl Iterator<Item = u32> {
    std::iter::empty()
}
