//! Keeps the writes of `host.promises` in the order of the calls.
//!
//! The threads of Node's pool start in any order. So each call adds its write to a queue, and the
//! first thread that runs makes all queued writes. They also share one sync of the disk that way.
//! A synchronous write flushes the queue first, so that it cannot overtake earlier promises.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Mutex, PoisonError};

use plasmid::{Error, Host, core};

/// A write returns its version, or `None` if it has changed nothing.
type Write = Box<dyn FnOnce(&mut core::Host) -> Result<Option<u64>, core::Error> + Send>;
type Outcome = Result<Option<u64>, Error>;

/// The writes that wait for a thread.
#[derive(Default)]
pub(crate) struct Queue {
    writes: Mutex<Vec<(Write, SyncSender<Outcome>)>>,
    /// Locked during a flush, so that later writes cannot overtake it.
    flushing: Mutex<()>,
    /// The number of writes that are queued or being stored. It keeps an idle flush cheap.
    pending: AtomicUsize,
}

impl Queue {
    /// Add a write. This never waits for the disk. The outcome is ready after the next `flush`.
    pub(crate) fn push(&self, write: Write) -> Receiver<Outcome> {
        let (sender, outcome) = sync_channel(1);
        self.pending.fetch_add(1, Ordering::SeqCst);
        self.writes.lock().unwrap_or_else(PoisonError::into_inner).push((write, sender));
        outcome
    }

    /// Make all queued writes, and wait until they are stored.
    pub(crate) fn flush(&self, host: &Host) {
        if self.pending.load(Ordering::SeqCst) == 0 {
            return;
        }
        let _flushing = self.flushing.lock().unwrap_or_else(PoisonError::into_inner);
        let queued =
            std::mem::take(&mut *self.writes.lock().unwrap_or_else(PoisonError::into_inner));
        if queued.is_empty() {
            return;
        }
        let (writes, senders): (Vec<_>, Vec<_>) = queued.into_iter().unzip();
        let write_all = |host: &mut _| writes.into_iter().map(|write| Ok(write(host)?)).collect();
        let outcomes =
            host.change(write_all).unwrap_or_else(|error| vec![Err(error); senders.len()]);
        for (sender, outcome) in senders.into_iter().zip(outcomes) {
            // The receiver is gone if its worker thread has ended.
            let _ = sender.send(outcome);
            self.pending.fetch_sub(1, Ordering::SeqCst);
        }
    }
}
