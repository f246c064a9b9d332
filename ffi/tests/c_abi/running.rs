//! An example program that runs in the background.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use plasmid::{Node, Status};

/// A generous timeout, reached only if a test hangs.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// A running example program. It is killed on drop.
pub(crate) struct Member {
    process: Child,
    lines: Receiver<String>,
}

impl Member {
    pub(crate) fn start(command: &mut Command) -> Member {
        // A shell ignores SIGINT in its background jobs, and their children inherit that.
        // SAFETY: `signal` is safe to call between fork and exec.
        unsafe {
            command.pre_exec(|| {
                libc::signal(libc::SIGINT, libc::SIG_DFL);
                Ok(())
            })
        };
        let mut process = command.stdout(Stdio::piped()).spawn().expect("the program runs");
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        let (sender, lines) = channel();
        thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    break;
                }
            }
        });
        Member { process, lines }
    }

    /// The next `count` lines that the process prints, sorted.
    pub(crate) fn lines(&self, count: usize) -> Vec<String> {
        let next = |_| self.lines.recv_timeout(TIMEOUT).expect("a line");
        let mut lines: Vec<String> = (0..count).map(next).collect();
        lines.sort_unstable();
        lines
    }

    /// Waits until the process prints `wanted`.
    pub(crate) fn expect(&self, wanted: &str) {
        while self.lines.recv_timeout(TIMEOUT).expect(wanted) != wanted {}
    }

    /// Takes the input of a process that was started with a pipe. Dropping it ends the input.
    pub(crate) fn input(&mut self) -> ChildStdin {
        self.process.stdin.take().expect("a pipe")
    }

    pub(crate) fn signal(&self, number: i32) {
        let id = self.process.id().try_into().expect("a process id");
        // SAFETY: the call takes no pointers. The child is not reaped, so the id is its own.
        assert_eq!(unsafe { libc::kill(id, number) }, 0);
    }

    /// Waits until the process has ended.
    pub(crate) fn wait(&mut self) -> ExitStatus {
        loop {
            match self.lines.recv_timeout(TIMEOUT) {
                Ok(_) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    return self.process.wait().expect("a status");
                }
                Err(RecvTimeoutError::Timeout) => panic!("the program keeps running"),
            }
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A member that only exits stays present, so `Left` shows that it has closed its node.
pub(crate) fn wait_until(node: &Node, id: &str, wanted: Status) {
    let (host, news) = (node.host(), node.host().news().expect("a notifier"));
    loop {
        // Reading all changes rearms the notifier.
        host.changes(None, usize::MAX, plasmid::Filter::default()).expect("the changes");
        let status = host.read(|host| host.participant(id.as_bytes()).map(|one| one.status()));
        if status.expect("a host") == Some(wanted) {
            return;
        }
        assert!(news.wait(Some(TIMEOUT)).expect("a host"), "{id} is not {wanted:?}");
    }
}
