//! A node's listening sockets: its own, and one on a port *borrowed* until another node wants it.

use std::io::{self, ErrorKind};

use mio::net::{TcpListener, TcpStream};
use mio::{Interest, Registry, Token};

use crate::node::net::listen;
use crate::sys::Owned;

/// No connection has this id.
pub(super) const LISTENER: Token = Token(0);

#[derive(Debug)]
pub(super) struct Listeners {
    own: Option<Owned<TcpListener>>,
    borrowed: Option<Owned<TcpListener>>,
}

impl Listeners {
    pub(super) fn new(own: Option<std::net::TcpListener>, registry: &Registry) -> io::Result<Self> {
        Ok(Listeners { own: own.map(|own| register(own, registry)).transpose()?, borrowed: None })
    }

    /// Also listens on the first of `ports` that is free, and returns it.
    pub(super) fn borrow(&mut self, ports: &[u16], registry: &Registry) -> Option<u16> {
        let mut address = self.own.as_ref()?.local_addr().ok()?;
        let listener = ports.iter().find_map(|&port| {
            address.set_port(port);
            listen::open(address).ok()
        });
        self.borrowed = Some(register(listener?, registry).ok()?);
        Some(address.port())
    }

    pub(super) fn give_back(&mut self) {
        self.borrowed = None;
    }

    /// Returns a waiting connection, if there is one.
    pub(super) fn accept(&self) -> io::Result<Option<TcpStream>> {
        let results = self.borrowed.iter().chain(&self.own).map(|listener| listener.accept());
        let is_empty = |error: &io::Error| error.kind() == ErrorKind::WouldBlock;
        let mut results = results.filter(|result| !result.as_ref().is_err_and(is_empty));
        results.next().transpose().map(|accepted| accepted.map(|(tcp, _)| tcp))
    }
}

fn register(
    listener: std::net::TcpListener,
    registry: &Registry,
) -> io::Result<Owned<TcpListener>> {
    let mut listener = Owned::closed_on_fork(TcpListener::from_std(listener));
    registry.register(&mut *listener, LISTENER, Interest::READABLE)?;
    Ok(listener)
}
