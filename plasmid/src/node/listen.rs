//! Opens the port on which a node accepts connections.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

use crate::error::Error;
use crate::node::seeds::FIRST_PORT;

/// The number of ports at which nodes of one machine look for each other.
const PORTS: u16 = 256;

/// The ports at which nodes of this machine listen.
fn ports() -> impl Iterator<Item = u16> {
    FIRST_PORT..FIRST_PORT + PORTS
}

/// The addresses at which nodes of this machine look for each other.
pub(crate) fn local_ports() -> impl Iterator<Item = SocketAddr> {
    ports().map(|port| (Ipv4Addr::LOCALHOST, port).into())
}

/// Open the port on which the node accepts connections. `None`: it only calls others.
///
/// `wanted` is the option `listen`: an address, with a port or without one, or an empty text.
/// `is_open`: by default, other machines can connect too.
pub(crate) fn listen(
    wanted: Option<&str>,
    allows_remote: bool,
) -> Result<Option<TcpListener>, Error> {
    let listener = match wanted {
        Some("") => return Ok(None),
        Some(text) => listen_at(text),
        None if allows_remote => {
            // On most systems, this accepts IPv4 too. Some machines have no IPv6.
            bind_any(Ipv6Addr::UNSPECIFIED.into())
                .or_else(|_| bind_any(Ipv4Addr::UNSPECIFIED.into()))
        }
        None => bind_any(Ipv4Addr::LOCALHOST.into()),
    };
    let listener = listener?;
    let prepared = listener.set_nonblocking(true);
    prepared.map_err(|error| Error::Address(format!("cannot listen: {error}")))?;
    Ok(Some(listener))
}

fn listen_at(text: &str) -> Result<TcpListener, Error> {
    let ip = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    if let Ok(ip) = ip.parse() {
        return bind_any(ip);
    }
    match text.parse() {
        Ok(address) => bind(address),
        Err(_) => Err(Error::Address(format!(
            "cannot listen on {text:?}: name an IP address of this machine, such as 0.0.0.0 or \
             0.0.0.0:{FIRST_PORT}"
        ))),
    }
}

fn bind(address: SocketAddr) -> Result<TcpListener, Error> {
    TcpListener::bind(address).map_err(|error| {
        Error::Address(match error.kind() {
            io::ErrorKind::AddrInUse => format!(
                "cannot listen on {address}: another program uses the port; leave the port out to \
                 get a free one"
            ),
            io::ErrorKind::AddrNotAvailable => {
                format!("cannot listen on {address}: this machine does not have the address")
            }
            _ => format!("cannot listen on {address}: {error}"),
        })
    })
}

/// Open the first free port at which nodes look for each other, or any free port if they are all in
/// use.
fn bind_any(ip: IpAddr) -> Result<TcpListener, Error> {
    for port in ports() {
        match TcpListener::bind((ip, port)) {
            Ok(listener) => return Ok(listener),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            Err(_) => break,
        }
    }
    bind((ip, 0).into())
}
