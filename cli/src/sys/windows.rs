//! Windows.

use std::ffi::OsStr;
use std::io;

use tokio::net::TcpSocket;
use tokio::signal::windows::{ctrl_break, ctrl_c, ctrl_close, ctrl_shutdown};

/// A variable has at most 32,767 characters, with its name and a final zero.
pub(crate) const MAX_VARIABLE_BYTES: usize = 32_000;

pub(crate) const NOT_IN_VARIABLES: &str = "a zero byte or invalid UTF-8";

pub(crate) const END_OF_INPUT: &str = "Ctrl-Z and Enter";

pub(crate) const ALLOWS_FEW_FILES: bool = false;

pub(crate) fn enable_console_escapes() -> bool {
    anstyle_query::windows::enable_ansi_colors() == Some(true)
}

pub(crate) fn variable(bytes: &[u8]) -> Option<&OsStr> {
    str::from_utf8(bytes).ok().filter(|text| !text.contains('\0')).map(OsStr::new)
}

pub(crate) fn stop_request() -> io::Result<impl Future<Output = ()>> {
    let mut interrupt = ctrl_c()?;
    let mut pause = ctrl_break()?;
    let mut close = ctrl_close()?;
    let mut shutdown = ctrl_shutdown()?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = pause.recv() => {}
            _ = close.recv() => {}
            _ = shutdown.recv() => {}
        }
    })
}

/// Only memory limits the number of sockets.
pub(crate) const fn raise_file_limit(wanted: u64) -> io::Result<u64> {
    Ok(wanted)
}

/// Windows allows this by default. Its `SO_REUSEADDR` would let two agents listen on one port.
pub(crate) const fn allow_rebinding(_: &TcpSocket) -> io::Result<()> {
    Ok(())
}
