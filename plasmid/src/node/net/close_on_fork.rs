//! Closes the sockets of all nodes in the child of a fork.
//!
//! If a child kept the inherited sockets open, the port would stay in use after the parent exits.
//! Peers would also not notice the exit, because the connections would stay open.

use std::ops::{Deref, DerefMut};

use crate::sys::fork::{Descriptor, Registration};

/// A socket that is closed in forked children.
#[derive(Debug)]
pub(crate) struct CloseOnFork<S> {
    /// Declared before `socket`, so that it is dropped first.
    _registration: Registration,
    socket: S,
}

impl<S: Descriptor> CloseOnFork<S> {
    pub(crate) fn new(socket: S) -> Self {
        CloseOnFork { _registration: Registration::new(&socket), socket }
    }
}

impl<S> Deref for CloseOnFork<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.socket
    }
}

impl<S> DerefMut for CloseOnFork<S> {
    fn deref_mut(&mut self) -> &mut S {
        &mut self.socket
    }
}
