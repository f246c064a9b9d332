//! The name of the machine, and the behaviour of sockets.

use std::io;
use std::time::Duration;

use socket2::{Socket, TcpKeepalive};

/// `SO_EXCLUSIVEADDRUSE` would prevent this in one order only. It would also keep a restarted node
/// from its port while old connections linger.
pub(crate) const SHARES_PORTS: bool = true;

/// Windows repeats a refused handshake for up to two seconds.
pub(crate) const REFUSES_SLOWLY: bool = true;

/// Hyper-V, WSL and Docker reserve blocks of ports.
pub(crate) const RESERVES_PORTS: bool = true;

/// Windows has no limit of open files.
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

/// Windows fits its buffer to the bytes that are under way.
pub(crate) const fn limit_unsent(_: &Socket, _: u32) {}

/// Windows allows this by default. Its `SO_REUSEADDR` would let two nodes listen on one port.
pub(crate) const fn allow_rebinding(_: &Socket) -> io::Result<()> {
    Ok(())
}

/// The system does not tell on which addresses sockets listen.
pub(crate) const fn listeners_on(_: u16) -> Vec<std::net::IpAddr> {
    Vec::new()
}
