//! Binds ports, and tests by binding whether a port of this machine is in use.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use socket2::{Domain, Socket, Type};

use crate::node::seeds::ports;
use crate::sys::net::allow_rebinding;

/// Binds a non-blocking socket. On `::`, it has IPv4 too, whatever the system's default is.
pub(super) fn bind(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    allow_rebinding(&socket)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// Whether a socket has this port on the address, or on all addresses. For an unspecified address,
/// a socket on loopback counts too.
///
/// Some systems report a conflict only for equal addresses, so this tries each of them.
pub(super) fn is_in_use(address: SocketAddr) -> bool {
    let is_bound = |address| bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse);
    let is_bound_on = |ip: IpAddr| is_bound((ip, address.port()).into());
    let is_unspecified = address.ip().is_unspecified();
    (if is_unspecified { is_bound_on(Ipv4Addr::LOCALHOST.into()) } else { is_bound(address) })
        || (is_unspecified || address.is_ipv4()) && is_bound_on(Ipv4Addr::UNSPECIFIED.into())
        || is_bound_on(Ipv6Addr::UNSPECIFIED.into())
}

/// Whether `address` is in the range that nodes scan, and would refuse a connection.
pub(super) fn is_closed(address: SocketAddr) -> bool {
    let is_scanned = address.ip() == Ipv4Addr::LOCALHOST && ports().contains(&address.port());
    // Try twice, because another node may be testing the same port.
    is_scanned && (0..2).any(|_| !is_in_use(address))
}

/// Whether this machine does not have the address.
pub(super) fn is_foreign(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(target_os = "linux", ignore = "needs IPv6, which many containers lack")]
    fn a_listener_on_any_overlapping_address_is_found() {
        let all: [IpAddr; 3] = [
            Ipv4Addr::LOCALHOST.into(),
            Ipv4Addr::UNSPECIFIED.into(),
            Ipv6Addr::UNSPECIFIED.into(),
        ];
        for ip in all {
            let listener = bind((ip, 0).into()).expect("a local address");
            listener.listen(1).expect("a listener");
            let listener = std::net::TcpListener::from(listener);
            let port = listener.local_addr().expect("an address").port();
            assert_eq!(all.map(|other| is_in_use((other, port).into())), [true; 3], "{ip}");
        }
    }

    #[test]
    fn only_a_free_port_of_the_scan_counts_as_closed() {
        let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        // Nodes take the lowest free port, so those of other tests are far away.
        let port = ports().rev().find(|port| is_closed(at(*port))).expect("a closed port");
        assert!(!is_closed((Ipv4Addr::new(192, 0, 2, 1), port).into()));
        assert!(!is_closed(at(ports().end)));
        let _listener = std::net::TcpListener::bind(at(port)).expect("a free port");
        assert!(!is_closed(at(port)));
    }
}
