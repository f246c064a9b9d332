//! Asks Unix whether this process is the child of a fork that has run no other program since.

/// Returns whether this process is such a child, or `None` if the system does not tell.
#[cfg(not(target_os = "macos"))]
pub(crate) fn is_forked() -> Option<bool> {
    /// Linux sets this flag of a process from its fork until it runs another program.
    const PF_FORKNOEXEC: u64 = 0x40;
    let stat = std::fs::read("/proc/self/stat").ok()?;
    let stat = String::from_utf8_lossy(&stat);
    // The name of the program stands in parentheses, and can contain any character.
    let (_, fields) = stat.rsplit_once(')')?;
    let flags: u64 = fields.split_whitespace().nth(6)?.parse().ok()?;
    Some(flags & PF_FORKNOEXEC != 0)
}

/// Returns whether this process is such a child, or `None` if the system does not tell.
#[cfg(target_os = "macos")]
#[expect(unsafe_code, reason = "macOS has no /proc")]
pub(crate) fn is_forked() -> Option<bool> {
    /// macOS sets this flag of a process when it runs a program. A fork does not inherit the flag.
    const PROC_FLAG_EXEC: u32 = 0x4000;
    const SIZE: libc::c_int = size_of::<libc::proc_bsdinfo>() as libc::c_int;
    // SAFETY: all zeros are a valid `proc_bsdinfo`.
    let mut info: libc::proc_bsdinfo = unsafe { std::mem::zeroed() };
    // SAFETY: the call writes at most `SIZE` bytes, which is the size of `info`.
    let written = unsafe {
        libc::proc_pidinfo(libc::getpid(), libc::PROC_PIDTBSDINFO, 0, (&raw mut info).cast(), SIZE)
    };
    (written == SIZE).then_some(info.pbi_flags & PROC_FLAG_EXEC == 0)
}
