//! On Unix, a process can fork, and SIGTERM can end it.

#![expect(unsafe_code, reason = "Python's own hooks miss forks and signals outside Python code")]

use std::ffi::c_int;
use std::io::{self, Read as _};
use std::os::fd::IntoRawFd as _;
use std::sync::atomic::{AtomicI32, AtomicU32, Ordering};
use std::{mem, ptr, thread};

/// Tells the library of every fork. `os.register_at_fork` would miss those of C code, as in uWSGI.
pub(crate) fn detect_forks() -> io::Result<()> {
    extern "C" fn forked() {
        plasmid::was_forked();
    }
    // SAFETY: Python never unloads an extension. `forked` only updates atomics and closes
    // descriptors, both of which are async-signal-safe.
    match unsafe { libc::pthread_atfork(None, None, Some(forked)) } {
        0 => Ok(()),
        code => Err(io::Error::from_raw_os_error(code)),
    }
}

/// Makes C's `exit` call `work`.
pub(crate) fn run_at_exit(work: extern "C" fn()) {
    // SAFETY: Python never unloads an extension. The call fails only without memory.
    unsafe { libc::atexit(work) };
}

/// The process whose thread waits for SIGTERM, and the pipe that wakes this thread.
static WAITING_PROCESS: AtomicU32 = AtomicU32::new(0);
static PIPE: AtomicI32 = AtomicI32::new(-1);

/// The process that has got SIGTERM, and runs its last work.
static TERMINATING_PROCESS: AtomicU32 = AtomicU32::new(0);

/// Never returns if SIGTERM is about to end the process. The program would otherwise see its nodes
/// close, and could take that for the end of its task.
#[inline]
pub(crate) fn stop_if_terminating() {
    let process = TERMINATING_PROCESS.load(Ordering::SeqCst);
    if process > 0 && process == std::process::id() {
        loop {
            thread::park();
        }
    }
}

/// If SIGTERM would kill this process at once, makes it run `work` first. A second SIGTERM does not
/// wait. The program can still set a handler of its own, which replaces this one.
///
/// `work` runs in a native thread. A handler in Python would wait for the main thread, which can be
/// in native code for good.
pub(crate) fn run_before_sigterm(work: extern "C" fn()) -> io::Result<()> {
    let handler = on_sigterm as extern "C" fn(c_int) as libc::sighandler_t;
    // SAFETY: all zeros are a valid `sigaction`, and the call only writes to it.
    let mut action = unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        libc::sigaction(libc::SIGTERM, ptr::null(), &raw mut action);
        action
    };
    // A forked child inherits the handler of its parent, but not the thread.
    if ![libc::SIG_DFL, handler].contains(&action.sa_sigaction) {
        return Ok(());
    }
    let (mut reader, writer) = io::pipe()?;
    plasmid::thread_builder().name("plasmid-term".into()).spawn(move || {
        block_signals();
        if reader.read_exact(&mut [0]).is_ok() {
            TERMINATING_PROCESS.store(std::process::id(), Ordering::SeqCst);
            work();
            terminate();
        }
    })?;
    PIPE.store(writer.into_raw_fd(), Ordering::SeqCst);
    WAITING_PROCESS.store(std::process::id(), Ordering::SeqCst);
    action.sa_sigaction = handler;
    action.sa_flags = libc::SA_RESTART | libc::SA_RESETHAND;
    // SAFETY: `on_sigterm` is async-signal-safe, and Python never unloads an extension.
    unsafe { libc::sigaction(libc::SIGTERM, &raw const action, ptr::null_mut()) };
    Ok(())
}

/// Runs `work`, and discards any SIGTERM that arrives meanwhile.
pub(crate) fn ignoring_sigterm(work: extern "C" fn()) {
    // SAFETY: all zeros are a valid `sigaction`. The second call restores what the first returned.
    unsafe {
        let (mut ignore, mut before): (libc::sigaction, _) = mem::zeroed();
        ignore.sa_sigaction = libc::SIG_IGN;
        libc::sigaction(libc::SIGTERM, &raw const ignore, &raw mut before);
        work();
        libc::sigaction(libc::SIGTERM, &raw const before, ptr::null_mut());
    }
}

/// Keeps the program's signal handlers out of this thread.
fn block_signals() {
    // SAFETY: `sigfillset` initialises the set, and the other call only reads it.
    unsafe {
        let mut all = mem::zeroed();
        libc::sigfillset(&raw mut all);
        libc::pthread_sigmask(libc::SIG_SETMASK, &raw const all, ptr::null_mut());
    }
}

extern "C" fn on_sigterm(_: c_int) {
    // SAFETY: `write` is async-signal-safe, and reads one byte of a constant.
    let wake = || unsafe { libc::write(PIPE.load(Ordering::SeqCst), c"".as_ptr().cast(), 1) } == 1;
    if WAITING_PROCESS.load(Ordering::SeqCst) != std::process::id() || !wake() {
        terminate();
    }
}

/// Ends the process as SIGTERM does by default.
fn terminate() {
    // SAFETY: these calls are async-signal-safe, and take no pointers.
    unsafe {
        libc::signal(libc::SIGTERM, libc::SIG_DFL);
        libc::kill(libc::getpid(), libc::SIGTERM);
    }
}
