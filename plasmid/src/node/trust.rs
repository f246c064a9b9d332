//! Without a secret, a node trusts a process of its machine only if that has the right user.
//!
//! It asks the kernel for that user. A cookie file, as in Erlang, would not do: a service often has
//! no home directory, and root's command would need the file of another user.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use plasmid_core::Config;
use socket2::SockRef;

use crate::node::seeds::ports;
use crate::sys::users;

const ROOT: u32 = 0;

/// The end of the id of root's command, if that links with only one user. Any other process of root
/// could link with several, and would merge their keys.
pub(super) const SUDO: &[u8] = b"+plasmid-sudo";

/// The users with whose processes this one talks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// All. A secret or the program's network keeps strangers out.
    Anyone,
    /// The present user of this process.
    OwnUser,
    /// Only this user, on whose cluster root's command works.
    User(u32),
}

/// Why the other end of a connection is not trusted.
#[derive(Debug)]
pub enum Distrust {
    /// It belongs to the user with this id.
    OtherUser(u32),
    /// It is closed, so it has no user.
    Closed,
    /// The system has failed to name its user.
    Unknown(io::Error),
}

impl Distrust {
    /// Whether the other end belongs to root.
    pub const fn is_root(&self) -> bool {
        matches!(self, Distrust::OtherUser(ROOT))
    }

    /// Whether the other end is root's command, by the first message that it has sent.
    pub(super) fn is_sudo(&self, message: &[u8]) -> bool {
        self.is_root() && message.windows(SUDO.len()).any(|it| it == SUDO)
    }
}

impl Trust {
    /// Whether this system tells the user at the other end. Otherwise every check passes.
    pub const IS_CHECKED: bool = users::IS_AVAILABLE;

    /// The trust of a node with these options.
    pub fn of(config: &Config, listen: Option<&str>) -> Trust {
        let refuses_strangers = !config.secrets.is_empty() && !config.accept_unsealed;
        let names_address = listen.is_some_and(|address| !address.is_empty());
        if refuses_strangers || names_address { Trust::Anyone } else { Trust::OwnUser }
    }

    /// Whether this process runs as root, whose command the nodes of all users admit.
    pub fn is_root() -> bool {
        users::own() == ROOT
    }

    /// Asks the system who has the other end of a TCP connection. A caller must first wait for
    /// an answer, because a socket has no user until a process has accepted it.
    ///
    /// A connection to another machine passes. Only a seed that the program has named leads there.
    pub fn check(self, socket: &SockRef<'_>) -> Result<(), Distrust> {
        if self == Trust::Anyone || !Trust::IS_CHECKED {
            return Ok(());
        }
        let (local, remote) = ends(socket).map_err(|_| Distrust::Closed)?;
        if !local.ip().is_loopback() && local.ip() != remote.ip() {
            return Ok(());
        }
        match users::of_peer(local, remote) {
            Ok(Some(user)) if self.admits(user) => Ok(()),
            Ok(Some(user)) => Err(Distrust::OtherUser(user)),
            // After a reset, the system has forgotten both ends.
            Err(error) if ends(socket).is_ok() => Err(Distrust::Unknown(error)),
            Ok(None) | Err(_) => Err(Distrust::Closed),
        }
    }

    /// Whether all listeners on the default ports belong to a trusted user.
    pub(super) fn admits_all_listeners(self) -> bool {
        self == Trust::Anyone || users::of_listeners(ports()).all(|user| self.admits(user))
    }

    fn admits(self, user: u32) -> bool {
        match self {
            Trust::Anyone => true,
            Trust::OwnUser => user == users::own(),
            Trust::User(only) => user == only,
        }
    }
}

/// Returns the local and the remote address of an open connection.
pub(super) fn ends(socket: &SockRef<'_>) -> io::Result<(SocketAddr, SocketAddr)> {
    // A dual-stack socket reports IPv4 addresses as IPv4-mapped IPv6 addresses.
    let plain = |address: socket2::SockAddr| -> io::Result<SocketAddr> {
        let address = address.as_socket().ok_or(ErrorKind::InvalidInput)?;
        Ok((address.ip().to_canonical(), address.port()).into())
    };
    Ok((plain(socket.local_addr()?)?, plain(socket.peer_addr()?)?))
}
