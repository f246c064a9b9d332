//! A non-blocking pipe that wakes a thread or an event loop.

use std::io::{self, PipeReader, PipeWriter, Read as _, Write as _, pipe};
use std::os::fd::{AsFd as _, AsRawFd as _, BorrowedFd};
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

use crate::sys::owned::Owned;
use crate::sys::wakeup::Sleep;

pub(crate) const HAS_PIPES: bool = true;

#[derive(Debug)]
pub(crate) struct Pipe {
    reader: Owned<PipeReader>,
    writer: Owned<PipeWriter>,
}

impl Pipe {
    pub(crate) fn new() -> io::Result<Self> {
        let (reader, writer) = pipe()?;
        for end in [reader.as_fd(), writer.as_fd()] {
            fcntl(end, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        }
        Ok(Pipe { reader: Owned::left_on_fork(reader), writer: Owned::left_on_fork(writer) })
    }

    /// Makes the pipe readable.
    pub(crate) fn write(&self) {
        if let Some(mut writer) = self.writer.get() {
            // If the pipe is full, it is readable already.
            let _ = writer.write(&[1]);
        }
    }

    /// Empties the pipe, and returns whether it was readable.
    pub(crate) fn drain(&self) -> bool {
        let Some(mut reader) = self.reader.get() else { return false };
        let mut was_readable = false;
        let mut bytes = [0; 64];
        while let Ok(len @ 1..) = reader.read(&mut bytes) {
            was_readable = true;
            if len < bytes.len() {
                // The pipe is empty now.
                break;
            }
        }
        was_readable
    }

    /// If a signal interrupts the test, the answer is yes.
    pub(crate) fn is_readable(&self) -> bool {
        self.wait_readable(Some(Duration::ZERO)) != Some(false)
    }

    /// Blocks until the pipe is readable or `timeout` passes.
    pub(crate) fn sleep(&self, timeout: Option<Duration>) -> Sleep {
        if self.wait_readable(timeout).is_some() { Sleep::Over } else { Sleep::Interrupted }
    }

    pub(crate) fn descriptor(&self) -> BorrowedFd<'_> {
        self.reader.as_fd()
    }

    pub(crate) fn number(&self) -> i32 {
        self.reader.as_raw_fd()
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

/// A pipe without a writer, which is always readable.
#[derive(Debug)]
pub(crate) struct EndedPipe(Owned<PipeReader>);

impl EndedPipe {
    pub(crate) fn new() -> io::Result<Self> {
        let (reader, _) = pipe()?;
        Ok(EndedPipe(Owned::left_on_fork(reader)))
    }

    pub(crate) fn descriptor(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}
