//! A non-blocking TCP socket, with a buffer for the bytes that the kernel has not accepted yet.

use std::io::{self, ErrorKind, Read as _, Write as _};

use mio::net::TcpStream;
use mio::{Interest, Registry, Token};
use socket2::SockRef;

use crate::node::engine::io::{Ends, KEEP_ALIVE};
use crate::node::trust::{self, Distrust, Trust};
use crate::sys::Owned;
use crate::sys::net::{keep_alive, limit_unsent};

/// The bytes that may wait in the kernel for each direction. The limit is low, because a buffered
/// change is sent even if it is outdated. Changes that wait in the host's state instead are
/// replaced by newer ones, and are sent together.
const BUFFER_BYTES: usize = 128 << 10;

#[derive(Debug)]
pub(super) struct Socket {
    tcp: Owned<TcpStream>,
    /// Whether the TCP handshake is in progress.
    is_connecting: bool,
    is_trusted: bool,
    /// The bytes to write, and the number of them that are written.
    unsent: (Vec<u8>, usize),
}

/// Returns the addresses of an open connection.
pub(super) fn ends(tcp: &TcpStream) -> io::Result<Ends> {
    let (local, remote) = trust::ends(&SockRef::from(tcp))?;
    Ok(Ends { local, remote })
}

impl Socket {
    /// Registers the socket with the event loop.
    pub(super) fn new(
        tcp: TcpStream,
        registry: &Registry,
        token: Token,
        is_connecting: bool,
    ) -> io::Result<Self> {
        let mut tcp = Owned::closed_on_fork(tcp);
        registry.register(&mut *tcp, token, Interest::READABLE | Interest::WRITABLE)?;
        let socket = Socket { tcp, is_connecting, is_trusted: false, unsent: (Vec::new(), 0) };
        if !is_connecting {
            socket.set_options();
        }
        Ok(socket)
    }

    /// The options only affect speed, so errors are ignored.
    fn set_options(&self) {
        // Disable Nagle's algorithm, which would delay small messages.
        let _ = self.tcp.set_nodelay(true);
        let socket = SockRef::from(&*self.tcp);
        limit_unsent(&socket, BUFFER_BYTES as u32);
        // Only remote connections need keep-alives (for firewalls) and large buffers (for latency).
        if ends(&self.tcp).is_ok_and(|ends| !ends.is_local()) {
            let _ = socket.set_tcp_keepalive(&keep_alive(KEEP_ALIVE));
        } else {
            let _ = socket.set_send_buffer_size(BUFFER_BYTES);
            let _ = socket.set_recv_buffer_size(BUFFER_BYTES);
        }
    }

    pub(super) const fn is_connecting(&self) -> bool {
        self.is_connecting
    }

    /// Returns the addresses once the handshake has succeeded, and `None` while it is in progress.
    pub(super) fn finish_connect(&mut self) -> io::Result<Option<Ends>> {
        self.tcp.take_error()?.map_or(Ok(()), Err)?;
        let ends = match ends(&self.tcp) {
            Err(error) if error.kind() == ErrorKind::NotConnected => return Ok(None),
            ends => ends?,
        };
        self.is_connecting = false;
        self.set_options();
        Ok(Some(ends))
    }

    /// Checks the user at the other end, if `bytes` are the first that have arrived.
    pub(super) fn check_user(&mut self, trust: Trust, bytes: &[u8]) -> Result<(), Distrust> {
        if !self.is_trusted
            && let Err(distrust) = trust.check(&SockRef::from(&*self.tcp))
            && !distrust.is_sudo(bytes)
        {
            return Err(distrust);
        }
        self.is_trusted = true;
        Ok(())
    }

    /// Whether some bytes wait until the socket is writable.
    pub(super) const fn is_blocked(&self) -> bool {
        !self.unsent.0.is_empty()
    }

    /// Writes `bytes`, and keeps those that the socket does not take. Returns whether it took all.
    pub(super) fn send(&mut self, bytes: Vec<u8>) -> io::Result<bool> {
        if self.is_blocked() {
            // Leave the writing to the next readiness event, which also reports its success.
            self.unsent.0.extend(bytes);
            return Ok(false);
        }
        self.unsent = (bytes, 0);
        self.flush()
    }

    /// Writes the waiting bytes. Returns whether the socket took all of them.
    pub(super) fn flush(&mut self) -> io::Result<bool> {
        let (bytes, written) = &mut self.unsent;
        while *written < bytes.len() {
            match self.tcp.write(&bytes[*written..]) {
                Ok(len) => *written += len,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(false),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        self.unsent = (Vec::new(), 0);
        Ok(true)
    }

    /// Reads into `buffer`. Returns `None` if nothing has arrived, and an error at the end of the
    /// stream.
    pub(super) fn read(&mut self, buffer: &mut [u8]) -> io::Result<Option<usize>> {
        loop {
            match self.tcp.read(buffer) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(len) => return Ok(Some(len)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(None),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}
