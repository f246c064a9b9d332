//! The three ways in which a program carries the bytes of a host itself: the single messages of
//! [`rounds`], a [`stream`], or the datagrams of a [`gossiper`]. A node uses the first two.

mod rounds;

pub(crate) mod gossiper;
pub(crate) mod stream;
pub(crate) mod stream_end;
