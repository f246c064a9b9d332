//! Linux, macOS and the other Unix systems.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt as _;

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tokio::net::TcpSocket;
use tokio::signal::unix::{SignalKind, signal};

/// The size of the largest variable. Linux refuses to start a program with one of 128 KiB.
pub(crate) const MAX_VARIABLE_BYTES: usize = 64 << 10;

/// What [`variable`] refuses.
pub(crate) const NOT_IN_VARIABLES: &str = "a zero byte";

/// The keys that end the input from a terminal.
pub(crate) const END_OF_INPUT: &str = "Ctrl-D";

/// Whether the default limit of open files is too low for an agent. It is 256 on macOS.
pub(crate) const ALLOWS_FEW_FILES: bool = cfg!(target_vendor = "apple");

/// Makes a terminal without the variable `TERM` obey escape sequences. Returns whether it does.
pub(crate) const fn enable_console_escapes() -> bool {
    false
}

/// Returns `bytes` as the value of an environment variable, if a variable can hold them.
pub(crate) fn variable(bytes: &[u8]) -> Option<&OsStr> {
    (!bytes.contains(&0)).then(|| OsStr::from_bytes(bytes))
}

/// Catches the requests to end the process from now on. The future ends at the first one.
pub(crate) fn stop_request() -> io::Result<impl Future<Output = ()>> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    // Supervisors ask for a reload in this way. The handler outlives its listener.
    drop(signal(SignalKind::hangup())?);
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}

/// Raises the limit of open files towards `wanted`, as far as allowed. Returns the new limit.
pub(crate) fn raise_file_limit(wanted: u64) -> io::Result<u64> {
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    // macOS reports no hard limit, but can refuse more than `OPEN_MAX`.
    const OPEN_MAX: u64 = 10_240;
    let limits = [wanted, wanted.min(OPEN_MAX)].map(|limit| limit.clamp(soft, hard));
    let is_accepted = |limit: &u64| setrlimit(Resource::RLIMIT_NOFILE, *limit, hard).is_ok();
    Ok(limits.into_iter().find(is_accepted).unwrap_or(soft))
}

/// Lets a restarted agent get its port back while its old connections are in `TIME_WAIT`.
pub(crate) fn allow_rebinding(listener: &TcpSocket) -> io::Result<()> {
    listener.set_reuseaddr(true)
}
