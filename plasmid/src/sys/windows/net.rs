//! The name of the machine, and the behaviour of sockets.

use std::io;
use std::time::Duration;

use socket2::{Socket, TcpKeepalive};

/// One socket can listen on all addresses while another has the same port on one address.
/// `SO_EXCLUSIVEADDRUSE` would prevent this for only one order of the two binds. It would also keep
/// a restarted node from its port while old connections linger.
pub(crate) const SHARES_PORTS: bool = true;

/// Connecting to a closed port fails slowly: Windows repeats the handshake for up to two seconds.
pub(crate) const REFUSES_SLOWLY: bool = true;

/// Hyper-V, WSL and Docker reserve blocks of ports, and binding such a port fails.
pub(crate) const RESERVES_PORTS: bool = true;

/// The maximum number of inbound connections. It is fixed, as Windows has no limit of open files.
pub(crate) const fn max_inbound() -> usize {
    16_384
}

pub(crate) const fn keep_alive(time: Duration) -> TcpKeepalive {
    TcpKeepalive::new().with_time(time)
}

pub(crate) fn host_name() -> String {
    dns_lookup::get_hostname().unwrap_or_default()
}

pub(crate) fn machine() -> Option<String> {
    Some(host_name())
}

/// Does nothing, because Windows itself fits the send buffer to the bytes in flight.
pub(crate) const fn limit_unsent(_: &Socket, _: u32) {}

/// Does nothing, because Windows lets a restarted node bind its port again by default. Its
/// `SO_REUSEADDR` would let two nodes listen on one port.
pub(crate) const fn allow_rebinding(_: &Socket) -> io::Result<()> {
    Ok(())
}

/// The system does not tell on which addresses sockets listen.
pub(crate) const fn listeners_on(_: u16) -> Vec<std::net::IpAddr> {
    Vec::new()
}
