//! Wakes a blocked thread or an event loop.

use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};

use crate::error::Error;

/// A wakeup flag that one thread sets and another waits for. It stays set until it is taken.
#[derive(Debug)]
pub(crate) struct Waker {
    flag: imp::Waker,
    /// [`OFF`], or the state of a call of [`catch`](Waker::catch).
    catcher: AtomicU8,
}

const OFF: u8 = 0;
const CATCHING: u8 = 1;
const CAUGHT: u8 = 2;

/// The reason why [`Waker::sleep_beside`] has returned.
#[cfg(all(feature = "node", unix))]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sleep {
    /// The waker's flag is set, or the time has passed.
    Over,
    OtherIsReadable,
    /// A signal handler has run in this thread.
    Interrupted,
}

impl Waker {
    /// Creates a waker with its flag cleared.
    ///
    /// # Errors
    ///
    /// [`Error::Descriptors`] if the process cannot open another pipe.
    pub(crate) fn new() -> Result<Self, Error> {
        Ok(Waker { flag: imp::Waker::new()?, catcher: AtomicU8::new(OFF) })
    }

    /// Sets the flag and wakes the waiting thread. Never blocks.
    pub(crate) fn wake(&self) {
        let before =
            self.catcher.compare_exchange(CATCHING, CAUGHT, Ordering::SeqCst, Ordering::SeqCst);
        if before == Err(OFF) {
            self.flag.wake();
        }
    }

    /// Runs `work`, and returns whether the waker was woken meanwhile. Such a wakeup does not set
    /// the flag, which saves two system calls.
    #[cfg(all(feature = "node", unix))]
    pub(crate) fn catch(&self, work: impl FnOnce()) -> bool {
        self.catcher.store(CATCHING, Ordering::SeqCst);
        work();
        self.catcher.swap(OFF, Ordering::SeqCst) == CAUGHT
    }

    /// Blocks until the flag is set, `other` is readable, or `timeout` passes.
    #[cfg(all(feature = "node", unix))]
    pub(crate) fn sleep_beside(
        &self,
        other: std::os::fd::BorrowedFd<'_>,
        timeout: Option<Duration>,
    ) -> Sleep {
        match imp::wait_readable([self.descriptor(), other], timeout) {
            Some([false, true]) => Sleep::OtherIsReadable,
            Some(_) => Sleep::Over,
            None => Sleep::Interrupted,
        }
    }

    /// Clears the flag, and returns whether it was set.
    pub(crate) fn take(&self) -> bool {
        self.flag.take()
    }

    /// Blocks until `is_done` returns `true`, checking it initially and after each wakeup. Returns
    /// `false` on timeout. A `timeout` of `None` waits forever.
    ///
    /// With `until_signal`, this also returns `false` after a signal handler has run in this
    /// thread.
    pub(crate) fn wait(
        &self,
        timeout: Option<Duration>,
        until_signal: bool,
        mut is_done: impl FnMut() -> Result<bool, Error>,
    ) -> Result<bool, Error> {
        let end = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        while !is_done()? {
            let left = end.map(|end| end.saturating_duration_since(Instant::now()));
            if left == Some(Duration::ZERO) || self.flag.sleep(left) && until_signal {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A file descriptor that is readable while the flag is set.
    #[cfg(unix)]
    pub(crate) fn descriptor(&self) -> std::os::fd::BorrowedFd<'_> {
        self.flag.descriptor()
    }
}

/// The Unix implementation: a non-blocking pipe, which any event loop can poll.
#[cfg(unix)]
mod imp {
    use std::io::{PipeReader, PipeWriter, Read as _, Write as _, pipe};
    use std::os::fd::{AsFd as _, BorrowedFd};
    use std::time::Duration;

    use nix::errno::Errno;
    use nix::fcntl::{FcntlArg, OFlag, fcntl};
    use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

    use crate::error::Error;

    #[derive(Debug)]
    pub(super) struct Waker {
        reader: PipeReader,
        writer: PipeWriter,
    }

    impl Waker {
        pub(super) fn new() -> Result<Self, Error> {
            let (reader, writer) = pipe().map_err(|_| Error::Descriptors)?;
            for end in [reader.as_fd(), writer.as_fd()] {
                fcntl(end, FcntlArg::F_SETFL(OFlag::O_NONBLOCK)).map_err(|_| Error::Descriptors)?;
            }
            Ok(Waker { reader, writer })
        }

        pub(super) fn wake(&self) {
            // If the pipe is full, it is readable already.
            let _ = (&self.writer).write(&[1]);
        }

        pub(super) fn take(&self) -> bool {
            let (mut is_woken, mut bytes) = (false, [0; 64]);
            while let Ok(len @ 1..) = (&self.reader).read(&mut bytes) {
                is_woken = true;
                if len < bytes.len() {
                    // The pipe is empty now.
                    break;
                }
            }
            is_woken
        }

        /// Blocks until the pipe is readable or `timeout` passes. Returns whether a signal
        /// interrupted the wait.
        pub(super) fn sleep(&self, timeout: Option<Duration>) -> bool {
            wait_readable([self.descriptor()], timeout).is_none()
        }

        pub(super) fn descriptor(&self) -> BorrowedFd<'_> {
            self.reader.as_fd()
        }
    }

    /// Blocks until one of `descriptors` is readable or `timeout` passes. Returns which of them are
    /// readable, or `None` if a signal interrupted the wait.
    pub(super) fn wait_readable<const N: usize>(
        descriptors: [BorrowedFd<'_>; N],
        timeout: Option<Duration>,
    ) -> Option<[bool; N]> {
        // `poll` takes whole milliseconds. Round up, because a remainder that is rounded down to 0
        // would cause a busy loop.
        let timeout = timeout.map(|time| time.saturating_add(Duration::from_nanos(999_999)));
        let timeout = timeout.map_or(PollTimeout::NONE, |time| {
            PollTimeout::try_from(time).unwrap_or(PollTimeout::MAX)
        });
        let mut all = descriptors.map(|descriptor| PollFd::new(descriptor, PollFlags::POLLIN));
        let is_interrupted = poll(&mut all, timeout) == Err(Errno::EINTR);
        (!is_interrupted).then(|| all.map(|one| one.any() == Some(true)))
    }
}

#[cfg(not(unix))]
mod imp {
    use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
    use std::time::Duration;

    use crate::error::Error;

    #[derive(Debug, Default)]
    pub(super) struct Waker {
        is_woken: Mutex<bool>,
        changed: Condvar,
    }

    impl Waker {
        pub(super) fn new() -> Result<Self, Error> {
            Ok(Waker::default())
        }

        pub(super) fn wake(&self) {
            *self.is_woken() = true;
            self.changed.notify_all();
        }

        pub(super) fn take(&self) -> bool {
            std::mem::take(&mut *self.is_woken())
        }

        pub(super) fn sleep(&self, timeout: Option<Duration>) -> bool {
            let timeout = timeout.unwrap_or(Duration::MAX);
            let _ = self.changed.wait_timeout_while(self.is_woken(), timeout, |woken| !*woken);
            false
        }

        fn is_woken(&self) -> MutexGuard<'_, bool> {
            self.is_woken.lock().unwrap_or_else(PoisonError::into_inner)
        }
    }
}
