//! `plasmid_news`: waiting for changes to a host.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use plasmid::{Error, News, Tickets};

use crate::boundary::{Out, from_c};
use crate::cancel::in_slices;
use crate::handle::{Concurrent, Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, PLASMID_OK, PLASMID_TIMED_OUT, plasmid_status};

/// A notifier that signals "news" when a host has changed, so that the program need not poll. Use
/// it in a loop with a `plasmid_changes` reader:
///
/// 1. Call `plasmid_news_wait_uninterrupted` or `plasmid_news_wait`. The first call returns
///    immediately.
/// 2. Call `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`. This rearms the notifier
///    for the next change.
///
/// Local writes are news too. Spurious wakeups are possible. Each waiting thread needs its own
/// notifier. A notifier can outlive its host.
pub struct plasmid_news {
    inner: Inner<Notifier>,
}
impl_handle!(plasmid_news, Notifier);

pub(crate) struct Notifier {
    news: News,
    pub(crate) tickets: Arc<Tickets>,
    has_waiter: AtomicBool,
    has_warned: AtomicBool,
}

impl Concurrent for Notifier {}

impl Notifier {
    /// Runs `wait`. A second waiter gets only a warning, because a pool of threads can work so.
    fn wait(&self, wait: impl FnOnce(&News) -> Result<bool, Error>) -> Outcome {
        let is_second = self.has_waiter.swap(true, Ordering::Relaxed);
        if is_second && !self.has_warned.swap(true, Ordering::Relaxed) {
            plasmid::try_warn(
                "two threads wait on one plasmid_news, but a change wakes only one of them: \
                 give each thread its own notifier",
            );
        }
        let is_news = wait(&self.news);
        self.has_waiter.store(false, Ordering::Relaxed);
        if is_news? { Ok(()) } else { Err(Failure::new(PLASMID_TIMED_OUT, "there is no news")) }
    }
}

/// Create a notifier for changes to `host`. Free `*news` with `plasmid_news_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_new(
    host: *const plasmid_host,
    news: *mut *mut plasmid_news,
) -> plasmid_status {
    from_c!(Ref(host), Out(news));
    host.create(news, |host| {
        let news = host.news()?;
        let tickets = news.tickets();
        Ok(Notifier { news, tickets, has_waiter: false.into(), has_warned: false.into() })
    })
}

/// Free a notifier. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_free(news: *mut plasmid_news) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(news) };
}

/// Block until the host may have changed, for at most `timeout_ms`. `UINT64_MAX` means no timeout.
/// Signals neither shorten nor extend the wait. On Linux, `pthread_cancel` ends the thread within a
/// second.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired.
/// - `PLASMID_CLOSED`: the host is closed. The first call after closing still returns `PLASMID_OK`,
///   so that the program reads the final changes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_wait_uninterrupted(
    news: *const plasmid_news,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(news));
    in_slices(timeout_ms, |time| news.call(|it| it.wait(|news| news.wait(Some(time)))))
}

/// Like `plasmid_news_wait_uninterrupted`, but also return `PLASMID_TIMED_OUT` when a signal
/// handler has run in this thread. This lets the program react to Ctrl-C, and then call again.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_wait(
    news: *const plasmid_news,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(news));
    in_slices(timeout_ms, |time| news.call(|it| it.wait(|news| news.wait_or_signal(Some(time)))))
}

/// Signal the notifier, as a change would. The current or next wait then returns `PLASMID_OK`. Use
/// this to stop a waiting thread: first set a flag that the thread checks after each wait.
///
/// Any thread can call this during a wait. A signal handler can too, if it restores `errno`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_wake(news: *const plasmid_news) -> plasmid_status {
    from_c!(Ref(news));
    // Recording an error would take a lock, which a signal handler must not do.
    news.peek().map(|it| it.news.wake()).err().unwrap_or(PLASMID_OK)
}

/// Get a file descriptor for `poll` and event loops that becomes readable when the host may have
/// changed. The notifier owns the descriptor, so do not close it. The first call opens it, and
/// fails if the process has too many open files.
///
/// When the descriptor is readable, call `plasmid_news_wait` once with a timeout of 0 to drain it,
/// and then read all changes. Further calls do no harm. The descriptor is non-blocking, so an event
/// loop can also drain it directly.
///
/// Returns `PLASMID_NOT_FOUND` on Windows, which has no such descriptor. There, call
/// `plasmid_news_wait` in a thread, and let that thread wake the event loop.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_fd(
    news: *const plasmid_news,
    fd: *mut i32,
) -> plasmid_status {
    from_c!(Ref(news), Out(fd));
    news.get(fd, |it| {
        it.news.descriptor()?.ok_or_else(|| {
            Failure::not_found("this platform has no file descriptors: wait in a thread instead")
        })
    })
}

/// Converts a `timeout_ms`. `None` means no timeout.
pub(crate) fn timeout(ms: u64) -> Option<Duration> {
    (ms < u64::MAX).then(|| Duration::from_millis(ms))
}
