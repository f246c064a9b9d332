//! Shared memory on the systems that have none. No value of these types can exist.

use std::io;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use mio::{Registry, Token};

#[cfg(not(unix))]
use crate::sys::portable::Pipe;
#[cfg(unix)]
use crate::sys::unix::Pipe;
use crate::sys::wakeup::{Bell, Sleep};

pub(crate) const IS_AVAILABLE: bool = false;

pub(crate) type Mapping = Vec<AtomicU64>;

type Datagram = ([u64; 2], Option<io::Result<Segment>>);

#[derive(Debug)]
pub(crate) enum Segment {}

impl Segment {
    pub(crate) fn create(_: usize, _: u64) -> io::Result<Option<Self>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) fn enter(&self, _: usize, _: &Registry, _: Token) -> io::Result<Mapping> {
        match *self {}
    }

    pub(crate) fn leave(&self, _: &Registry) -> io::Result<()> {
        match *self {}
    }

    pub(crate) fn take_failure(&self) -> Option<io::Error> {
        match *self {}
    }

    pub(crate) fn listen(&self, _: &Registry, _: Option<Token>) -> io::Result<()> {
        match *self {}
    }

    pub(crate) fn ring(&self, _: Bell) {}

    pub(crate) fn sleep(
        &self,
        _: &Pipe,
        _: Option<Duration>,
        _: impl FnOnce() -> bool,
    ) -> Option<Sleep> {
        match *self {}
    }
}

#[derive(Debug)]
pub(crate) enum Door {}

impl Door {
    pub(crate) fn open(_: u64, _: &Registry, _: Token) -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) fn send(&self, _: u64, _: [u64; 2], _: Option<&Segment>) -> io::Result<()> {
        match *self {}
    }

    pub(crate) fn receive(&self) -> io::Result<Option<Datagram>> {
        match *self {}
    }
}
