//! A wakeup flag that is a non-blocking pipe, which any event loop can poll.

use std::io::{self, PipeReader, PipeWriter, Read as _, Write as _, pipe};
use std::os::fd::{AsFd as _, BorrowedFd};
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

use crate::sys::owned::Owned;

#[derive(Debug)]
pub(crate) struct Flag {
    reader: Owned<PipeReader>,
    writer: Owned<PipeWriter>,
}

impl Flag {
    pub(crate) fn new() -> io::Result<Self> {
        let (reader, writer) = pipe()?;
        for end in [reader.as_fd(), writer.as_fd()] {
            fcntl(end, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        }
        Ok(Flag { reader: Owned::left_on_fork(reader), writer: Owned::left_on_fork(writer) })
    }

    pub(crate) fn wake(&self) {
        // If the pipe is full, it is readable already.
        let _ = (&*self.writer).write(&[1]);
    }

    /// Makes the poll of `registry` report `token` whenever the flag is woken.
    #[cfg(feature = "node")]
    pub(crate) fn register(&self, registry: &mio::Registry, token: mio::Token) -> io::Result<()> {
        let descriptor = std::os::fd::AsRawFd::as_raw_fd(&*self.reader);
        registry.register(&mut mio::unix::SourceFd(&descriptor), token, mio::Interest::READABLE)
    }

    pub(crate) fn take(&self) -> bool {
        let (mut is_woken, mut bytes) = (false, [0; 64]);
        while let Ok(len @ 1..) = (&*self.reader).read(&mut bytes) {
            is_woken = true;
            if len < bytes.len() {
                // The pipe is empty now.
                break;
            }
        }
        is_woken
    }

    /// Whether the flag is set. If a signal interrupts the test, the answer is yes.
    pub(crate) fn is_set(&self) -> bool {
        self.wait_readable(Some(Duration::ZERO)) != Some(false)
    }

    /// Blocks until the pipe is readable or `timeout` passes. Returns whether a signal interrupted
    /// the wait. Only a platform that cannot block returns an error.
    pub(crate) fn sleep(&self, timeout: Option<Duration>) -> Result<bool, &'static str> {
        Ok(self.wait_readable(timeout).is_none())
    }

    /// A descriptor that is readable while the flag is set.
    pub(crate) fn descriptor(&self) -> BorrowedFd<'_> {
        self.reader.as_fd()
    }

    /// Blocks until the pipe is readable or `timeout` passes. Returns whether it is readable, or
    /// `None` if a signal interrupted the wait.
    fn wait_readable(&self, timeout: Option<Duration>) -> Option<bool> {
        // `poll` takes whole milliseconds. Round up, because a remainder that is rounded down to 0
        // would cause a busy loop.
        let timeout = timeout.map(|time| time.saturating_add(Duration::from_nanos(999_999)));
        let timeout = timeout.map_or(PollTimeout::NONE, |time| {
            PollTimeout::try_from(time).unwrap_or(PollTimeout::MAX)
        });
        let mut all = [PollFd::new(self.descriptor(), PollFlags::POLLIN)];
        let is_interrupted = poll(&mut all, timeout) == Err(Errno::EINTR);
        (!is_interrupted).then(|| all[0].any() == Some(true))
    }
}
