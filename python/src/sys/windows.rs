//! Windows has no forks, and no signal that asks a process to end.

/// There are no forks.
pub(crate) const fn detect_forks() -> std::io::Result<()> {
    Ok(())
}

/// There are no forks.
pub(crate) const fn is_forked() -> Option<bool> {
    Some(false)
}

/// Windows runs the exit handlers of a DLL after it has killed the threads of the nodes.
pub(crate) const fn run_at_exit(_: extern "C" fn()) {}

/// A process that is terminated runs no code.
pub(crate) const fn run_before_sigterm(_: extern "C" fn()) -> std::io::Result<()> {
    Ok(())
}

/// There is no such signal.
pub(crate) const fn stop_if_terminating() {}

/// There is no such signal.
pub(crate) fn ignoring_sigterm(work: extern "C" fn()) {
    work();
}
