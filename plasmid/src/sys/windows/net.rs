//! The name of the machine, and the options of sockets.

use std::io;

use socket2::Socket;

pub(crate) fn host_name() -> String {
    dns_lookup::get_hostname().unwrap_or_default()
}

/// Windows allows this by default. Its `SO_REUSEADDR` would let two nodes listen on one port.
pub(crate) const fn allow_rebinding(_: &Socket) -> io::Result<()> {
    Ok(())
}
