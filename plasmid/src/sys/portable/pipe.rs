//! These platforms have no pipe that an event loop can poll, so no `Pipe` can exist.

use std::io;
use std::time::Duration;

use crate::sys::wakeup::Sleep;

pub(crate) const HAS_PIPES: bool = false;

#[derive(Debug)]
pub(crate) enum Pipe {}

impl Pipe {
    pub(crate) fn new() -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) const fn write(&self) {
        match *self {}
    }

    pub(crate) const fn drain(&self) -> bool {
        match *self {}
    }

    pub(crate) const fn is_readable(&self) -> bool {
        match *self {}
    }

    pub(crate) const fn number(&self) -> i32 {
        match *self {}
    }

    pub(crate) const fn sleep(&self, _: Option<Duration>) -> Sleep {
        match *self {}
    }
}

#[derive(Debug)]
pub(crate) struct EndedPipe;

impl EndedPipe {
    pub(crate) const fn new() -> io::Result<Self> {
        Ok(EndedPipe)
    }
}
