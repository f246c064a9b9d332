//! Opens the port on which a node accepts connections.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

use crate::error::Error;
use crate::node::seeds::{FIRST_PORT, ports};

/// Opens the node's listening socket.
///
/// `wanted` is the `listen` option: an IP address with an optional port. An empty string disables
/// listening, and `None` is returned. Without the option, the node listens on all interfaces if
/// `allows_remote` is set, and otherwise on loopback.
pub(crate) fn listen(
    wanted: Option<&str>,
    allows_remote: bool,
) -> Result<Option<TcpListener>, Error> {
    let listener = match wanted {
        Some("") => return Ok(None),
        Some(text) => listen_at(text),
        None if allows_remote => {
            // An IPv6 socket usually accepts IPv4 too. Fall back to IPv4 on machines without IPv6.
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
            "cannot listen on {text:?}: give an IP address of this machine, such as 0.0.0.0 or \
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

/// Binds the first free port of the discovery range, or an ephemeral port if all are in use.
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
