//! Keeps the writes of `host.promises` in call order.
//!
//! Tasks on the libuv thread pool run in any order. So each call queues its write, and the first
//! task that runs applies all queued writes, with a single fsync (group commit). A synchronous
//! write flushes the queue first, so that it cannot overtake earlier promises.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Mutex, PoisonError};

use plasmid::{Error, Host, core};

/// A queued write. It returns its version, or `None` if it changed nothing.
type Write = Box<dyn FnOnce(&mut core::Host) -> Result<Option<u64>, core::Error> + Send>;
type Outcome = Result<Option<u64>, Error>;

/// The pending asynchronous writes of one host.
#[derive(Default)]
pub(crate) struct Queue {
    writes: Mutex<Vec<(Write, SyncSender<Outcome>)>>,
    /// Locked during a flush, so that later writes cannot overtake it.
    flushing: Mutex<()>,
    /// The number of writes that are queued or being stored. If it is 0, `flush` skips the locks.
    pending: AtomicUsize,
}

impl Queue {
    /// Queues a write without waiting for the disk. The outcome is ready after the next `flush`.
    pub(crate) fn push(&self, write: Write) -> Receiver<Outcome> {
        let (sender, outcome) = sync_channel(1);
        self.pending.fetch_add(1, Ordering::SeqCst);
        self.writes.lock().unwrap_or_else(PoisonError::into_inner).push((write, sender));
        outcome
    }

    /// Applies all queued writes, and waits until they are stored.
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
            // Sending fails if the `Worker` that queued the write has ended.
            let _ = sender.send(outcome);
            self.pending.fetch_sub(1, Ordering::SeqCst);
        }
    }
}
