//! Runs one program at a time, and passes signals on to it.
//!
//! The signals are blocked, not handled. This process obeys one after the program has ended, in the
//! way that it has inherited. So `nohup` still works, and a supervisor sees the usual status.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs::File;
use std::io::{self, PipeReader};
use std::os::fd::AsRawFd as _;
use std::process::{self, Command};
use std::sync::{Mutex, MutexGuard, PoisonError};

use nix::spawn::{PosixSpawnAttr, PosixSpawnFileActions, PosixSpawnFlags, posix_spawnp};
use nix::sys::signal::Signal::{self, SIGHUP, SIGINT, SIGKILL, SIGPIPE, SIGQUIT, SIGTERM};
use nix::sys::signal::{SigSet, kill, raise};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;

/// The running program or its group, and the signals that it has got.
static RUNNING: Mutex<Option<(Pid, SigSet)>> = Mutex::new(None);

fn running() -> MutexGuard<'static, Option<(Pid, SigSet)>> {
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Forwards the signals that end this process to the running program. If none runs, such a signal
/// calls `last_words` before it takes effect. No other thread may exist yet.
pub(crate) fn pass_signals_on(last_words: fn()) -> io::Result<()> {
    let signals = SIGHUP | SIGINT | SIGQUIT | SIGTERM;
    signals.thread_block()?;
    let pass_on = move || {
        while let Ok(signal) = signals.wait() {
            match &mut *running() {
                Some((target, passed)) => {
                    passed.add(signal);
                    let _ = kill(*target, signal);
                }
                None => {
                    last_words();
                    obey(signal);
                }
            }
        }
    };
    std::thread::Builder::new().spawn(pass_on).map(drop)
}

fn obey(signal: Signal) {
    // No signal ends the first process of a container.
    if process::id() == 1 {
        process::exit(128 + signal as i32);
    }
    let set = SigSet::from(signal);
    let _ = (set.thread_unblock(), raise(signal), set.thread_block());
}

/// Collects the ended processes that the first process of a container adopts. No [`Child`] may run.
pub(crate) fn reap_orphans() {
    while waitpid(None, Some(WaitPidFlag::WNOHANG)).is_ok_and(|status| status.pid().is_some()) {}
}

pub(crate) struct Child {
    id: Pid,
    /// The program or its group.
    target: Pid,
}

impl Child {
    /// Starts the program. [`Command::spawn`] would leave the signals blocked in it. A program that
    /// `is_timed` must end with all its children.
    pub(crate) fn spawn(
        command: &mut Command,
        input: PipeReader,
        is_timed: bool,
    ) -> io::Result<Child> {
        let mut files = PosixSpawnFileActions::init()?;
        let mut options = PosixSpawnAttr::init()?;
        files.add_dup2(input.as_raw_fd(), 0)?;
        // Signals to a group also reach the children of a script. But only this process's own
        // group can read a password from the terminal.
        let has_group = is_timed || File::open("/dev/tty").is_err();
        let mut flags =
            PosixSpawnFlags::POSIX_SPAWN_SETSIGMASK | PosixSpawnFlags::POSIX_SPAWN_SETSIGDEF;
        flags.set(PosixSpawnFlags::POSIX_SPAWN_SETPGROUP, has_group);
        options.set_flags(flags)?;
        options.set_sigmask(&SigSet::empty())?;
        options.set_sigdefault(&SIGPIPE.into())?;
        let words = [command.get_program()].into_iter().chain(command.get_args());
        let words = words.map(|word| CString::new(word.as_encoded_bytes()));
        let words = words.collect::<Result<Vec<_>, _>>()?;
        let mut running = running();
        let id = posix_spawnp(&words[0], &files, &options, &words, &environment(command)?)?;
        let target = if has_group { Pid::from_raw(-id.as_raw()) } else { id };
        *running = Some((target, SigSet::empty()));
        Ok(Child { id, target })
    }

    /// Returns `None` while the program runs. The error says how it has failed.
    pub(crate) fn try_wait(&mut self) -> Option<Result<(), String>> {
        let mut running = running();
        let result = match waitpid(self.id, Some(WaitPidFlag::WNOHANG)) {
            // A parent that ignores SIGCHLD has made the status unavailable.
            Ok(WaitStatus::Exited(_, 0)) | Err(_) => Ok(()),
            Ok(WaitStatus::Exited(_, code)) => Err(format!("exit status: {code}")),
            Ok(WaitStatus::Signaled(_, it, _)) => Err(format!("signal: {} ({it})", it as i32)),
            Ok(_) => return None,
        };
        running.take().iter().flat_map(|(_, passed)| passed).for_each(obey);
        Some(result)
    }

    /// Asks the program to end, or forces it to.
    pub(crate) fn end(&mut self, is_forced: bool) {
        let _ = kill(self.target, if is_forced { SIGKILL } else { SIGTERM });
    }

    /// Whether children of the ended program still run in its group.
    pub(crate) fn has_orphans(&self) -> bool {
        reap_orphans();
        self.target != self.id && kill(self.target, None).is_ok()
    }
}

fn environment(command: &Command) -> io::Result<Vec<CString>> {
    let mut all = BTreeMap::from_iter(std::env::vars_os());
    for (name, value) in command.get_envs() {
        all.remove(name);
        all.extend(value.map(|value| (name.into(), value.into())));
    }
    let lines = all.iter().map(|(name, value)| [name, value].map(|it| it.as_encoded_bytes()));
    Ok(lines.map(|line| CString::new(line.join(&b'='))).collect::<Result<_, _>>()?)
}
