//! Blocking waits: for changes to a host (`plasmid_news`), and for replication to peers.

use std::time::Duration;

use plasmid::News;

use crate::boundary::Out;
use crate::handle::{Inner, Object, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, PLASMID_TIMED_OUT, plasmid_status};

/// A notifier that signals "news" when a host has changed, so that the program need not poll. Use
/// it in a loop with a `plasmid_changes` reader:
///
/// 1. Call `plasmid_news_wait`. The first call returns immediately.
/// 2. Call `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`. This rearms the notifier
///    for the next change.
///
/// Local writes are news too. Spurious wakeups are possible. Each waiting thread needs its own
/// notifier. A notifier can outlive its host.
pub struct plasmid_news {
    inner: Inner<News>,
}
impl_handle!(plasmid_news, News);

impl Object for News {
    type Guard<'a> = &'a News;

    fn acquire(&self) -> Outcome<&News> {
        Ok(self)
    }
}

/// Create a notifier for changes to `host`. Free `*news` with `plasmid_news_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_new(
    host: *const plasmid_host,
    news: *mut *mut plasmid_news,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    let (host, news) = unsafe { (Ref::new(host), Out::new("news", news)) };
    host.create(news, |host| Ok(host.news()?))
}

/// Free a notifier. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_free(news: *mut plasmid_news) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(news) };
}

/// Block until the host may have changed, for at most `timeout_ms`. `UINT64_MAX` means no timeout.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired, or a signal handler ran in this thread. The latter
///   lets the program react to Ctrl-C and then call again.
/// - `PLASMID_CLOSED`: the host is closed. The first call after closing still returns `PLASMID_OK`,
///   so that the program reads the final changes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_wait(
    news: *const plasmid_news,
    timeout_ms: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    let news = unsafe { Ref::new(news) };
    news.call(|news| {
        if news.wait_or_signal(timeout(timeout_ms))? {
            return Ok(());
        }
        Err(Failure::new(PLASMID_TIMED_OUT, "there is no news"))
    })
}

/// Get a file descriptor for `poll` and event loops that becomes readable when the host may have
/// changed. The notifier owns the descriptor, so do not close it.
///
/// When the descriptor is readable, call `plasmid_news_wait` with a timeout of 0 to drain it, and
/// then read all changes. The descriptor is non-blocking, so an event loop can also drain it
/// directly.
///
/// Returns `PLASMID_NOT_FOUND` on Windows, which has no such descriptor.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_news_fd(
    news: *const plasmid_news,
    fd: *mut i32,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    let (news, fd) = unsafe { (Ref::new(news), Out::new("fd", fd)) };
    news.call(|news| {
        fd.required()?.put(descriptor(news)?);
        Ok(())
    })
}

#[cfg(unix)]
fn descriptor(news: &News) -> Outcome<i32> {
    Ok(std::os::fd::AsRawFd::as_raw_fd(news))
}

#[cfg(not(unix))]
fn descriptor(_: &News) -> Outcome<i32> {
    Err(Failure::not_found("this platform has no file descriptors: use plasmid_news_wait"))
}

/// Block until this host's state has been replicated to other hosts, so that it survives the exit
/// of this process. A node or another thread must keep gossiping during the call.
///
/// If `version` is not 0, wait until the peers have the host's own map up to that version. If it is
/// 0, wait until they have the host's entire state as of this call, including shared keys and
/// copies of other maps. Only rounds on streams can confirm the entire state. If this host is the
/// initiator, the stream must use `PLASMID_PUSH_PULL`, and a round counts once the next message
/// arrives on that stream.
///
/// `peers` is the number of hosts to wait for. 0 means three, or all live peers if there are fewer,
/// but at least one. A `timeout_ms` of `UINT64_MAX` means no timeout.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired, or a signal handler ran in this thread. The error
///   text names a host that has not confirmed the state.
/// - `PLASMID_CLOSED`: the host was closed before or during the call.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_wait_seen(
    host: *const plasmid_host,
    version: u64,
    peers: u64,
    timeout_ms: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    let host = unsafe { Ref::new(host) };
    let given = |number: u64| Some(number).filter(|number| *number > 0);
    host.call(|host| {
        let waiting = host.begin_wait_seen(given(version), given(peers))?;
        if waiting.wait_or_signal(timeout(timeout_ms))? {
            return Ok(());
        }
        Err(waiting.timed_out()?.into())
    })
}

fn timeout(ms: u64) -> Option<Duration> {
    (ms < u64::MAX).then(|| Duration::from_millis(ms))
}
