//! Opens the port on which a node accepts connections. A running node may *borrow* a free default
//! port as a second one. It gives that back at a *knock*, a connection that sends nothing.

use std::io::{self, Read as _};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use crate::error::Error;
use crate::node::net::port;
use crate::node::seeds::address::{Address, Machine};
use crate::node::seeds::text::show;
use crate::node::seeds::{FIRST_PORT, ports};
use crate::sys::net::{REFUSES_SLOWLY, RESERVES_PORTS, SHARES_PORTS, listeners_on};

/// The number of connections that can wait to be accepted, as in the standard library.
const BACKLOG: i32 = 128;

/// The time after which another node has surely ended its test of a port, which binds the port.
const PROBE_TIME: Duration = Duration::from_millis(50);

/// The time that a node gets to give a borrowed port back: to a node that can take another port,
/// and to one that cannot.
const KNOCK_TIMES: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Opens the node's listening socket.
///
/// `wanted` is the `listen` option: an IP address, a port or both. An empty string disables
/// listening, and `None` is returned. Without the option, the node listens on all interfaces if
/// `allows_remote` is set, and otherwise on loopback.
pub(crate) fn listen(
    wanted: Option<&str>,
    allows_remote: bool,
) -> Result<Option<TcpListener>, Error> {
    match wanted {
        Some("") => Ok(None),
        Some(text) => listen_at(text).map(Some),
        None if allows_remote => bind_all(None).map(Some),
        None => bind((Ipv4Addr::LOCALHOST, 0).into(), None).map(Some),
    }
}

/// Whether the option `listen` leaves the port to the node.
pub(crate) fn has_no_port(wanted: Option<&str>) -> bool {
    wanted.is_none_or(|text| Address::parse_option(text).is_ok_and(|it| it.port.is_none()))
}

fn listen_at(text: &str) -> Result<TcpListener, Error> {
    let refuse = |cause: String| {
        Error::Address(format!(
            "cannot listen on {}: {cause}; give an IP address of this machine, such as 0.0.0.0 or \
             0.0.0.0:{FIRST_PORT}",
            show(text)
        ))
    };
    let Address { machine, port, .. } = Address::parse_option(text).map_err(refuse)?;
    if machine == Machine::Omitted {
        return bind_all(port);
    }
    bind(machine.at(0).ok_or_else(|| refuse("it is a name".into()))?, port)
}

/// Listens on all interfaces. A machine without IPv6 gets an IPv4 socket.
fn bind_all(port: Option<u16>) -> Result<TcpListener, Error> {
    bind((Ipv6Addr::UNSPECIFIED, 0).into(), port)
        .or_else(|_| bind((Ipv4Addr::UNSPECIFIED, 0).into(), port))
}

/// Listens on the IP address of `address`. Without a `port`, it takes the first free port of the
/// discovery range, or an ephemeral port if all are in use.
fn bind(mut address: SocketAddr, port: Option<u16>) -> Result<TcpListener, Error> {
    if port.is_none() {
        for port in ports() {
            address.set_port(port);
            let is_wanted = port == FIRST_PORT && !address.ip().is_loopback();
            match if is_wanted { claim(address, KNOCK_TIMES.0) } else { open(address) } {
                Ok(listener) => return Ok(listener),
                Err(error) if is_taken(&error) => {}
                Err(_) => break,
            }
        }
    }
    address.set_port(port.unwrap_or(0));
    let opened = claim(address, KNOCK_TIMES.1).or_else(|error| claim_everywhere(address, error));
    let opened = opened.or_else(|error| {
        if !REFUSES_SLOWLY {
            return Err(error);
        }
        thread::sleep(PROBE_TIME);
        open(address)
    });
    opened.map_err(|error| {
        Error::Address(match error.kind() {
            io::ErrorKind::AddrInUse => format!(
                "cannot listen on {address}: another program uses the port; leave the port out to \
                 get a free one"
            ),
            io::ErrorKind::AddrNotAvailable => {
                format!("cannot listen on {address}: this machine does not have the address")
            }
            _ if is_taken(&error) => format!(
                "cannot listen on {address}: the system or another program has reserved the port; \
                 leave the port out to get a free one"
            ),
            _ => format!("cannot listen on {address}: {error}"),
        })
    })
}

/// Whether another port may work after this error.
fn is_taken(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::AddrInUse
        || RESERVES_PORTS && error.kind() == io::ErrorKind::PermissionDenied
}

/// Like [`open`], but asks a node that has only borrowed the port to give it back.
fn claim(address: SocketAddr, time: Duration) -> io::Result<TcpListener> {
    open(address).or_else(|error| {
        if !is_taken(&error) || !ports().contains(&address.port()) {
            return Err(error);
        }
        // Whatever the knock finds, the second attempt decides.
        let _ = knock(address, time);
        open(address)
    })
}

/// Knocks at each specific address that listens on the port, after a [`claim`] of all addresses has
/// failed with `error`. That claim knocked only on loopback, which such listeners do not hear.
fn claim_everywhere(address: SocketAddr, error: io::Error) -> io::Result<TcpListener> {
    if !is_taken(&error) || !address.ip().is_unspecified() || !ports().contains(&address.port()) {
        return Err(error);
    }
    for ip in listeners_on(address.port()) {
        if !ip.is_unspecified() && ip != Ipv4Addr::LOCALHOST {
            let _ = knock((ip, address.port()).into(), KNOCK_TIMES.1);
        }
    }
    open(address)
}

/// Connects, sends nothing, and waits until the listener closes the connection.
fn knock(mut address: SocketAddr, time: Duration) -> io::Result<usize> {
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let mut tcp = TcpStream::connect_timeout(&address, time)?;
    tcp.set_read_timeout(Some(time))?;
    tcp.shutdown(Shutdown::Write)?;
    tcp.read(&mut [0])
}

/// Opens a non-blocking listener.
pub(super) fn open(address: SocketAddr) -> io::Result<TcpListener> {
    // Never share a port: a node on loopback would hide the other node from local port scans.
    if SHARES_PORTS && address.port() != 0 && port::is_in_use(address) {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    let socket = port::bind(address)?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "only Linux lists its listeners")]
    fn a_node_that_names_its_port_knocks_at_a_borrower_on_any_address() {
        // Nodes take the lowest free port, so those of other tests are far away.
        let port = ports().end - 20;
        let borrower = TcpListener::bind(("127.0.0.2", port)).expect("a free port");
        thread::spawn(move || {
            let knock = borrower.accept();
            drop((borrower, knock));
        });
        listen_at(&format!(":{port}")).expect("the port");
    }
}
