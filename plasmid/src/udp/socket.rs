//! Which addresses a UDP socket can call, and in which form it takes them.

use std::net::{IpAddr, SocketAddr};

/// A socket for IPv6 shows an IPv4 address as `::ffff:10.0.0.7`. This undoes that. It also drops
/// the zone of a link-local address, which means something only on one machine.
pub(super) fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

/// Returns `to` in the form that a socket at `local` takes, unless that socket cannot call it.
pub(super) fn destination(local: SocketAddr, to: SocketAddr) -> Option<SocketAddr> {
    let own = canonical(local);
    if own.ip().is_loopback() && !to.ip().is_loopback() {
        return None;
    }
    match (local.ip(), to.ip()) {
        (IpAddr::V4(_), IpAddr::V4(_)) => Some(to),
        (IpAddr::V6(_), IpAddr::V4(ip)) if own.ip().is_unspecified() || own.is_ipv4() => {
            Some((ip.to_ipv6_mapped(), to.port()).into())
        }
        (IpAddr::V6(_), IpAddr::V6(_)) if own.is_ipv6() => Some(to),
        _ => None,
    }
}
