//! The name of the machine, and the options of sockets.

use std::io;

use socket2::Socket;

/// The name of the machine, or an empty text.
pub(crate) fn host_name() -> String {
    nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned()
}

/// Lets a restarted node get its port back while its old connections are in `TIME_WAIT`.
pub(crate) fn allow_rebinding(listener: &Socket) -> io::Result<()> {
    listener.set_reuse_address(true)
}
