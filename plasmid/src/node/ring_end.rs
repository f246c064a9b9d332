//! One node's end of a [ring](crate::node::ring): the shared memory of the nodes of one machine. A
//! thread that writes to the host adds a *push*, a message with its changes, to the ring. A thread
//! that reads first *pulls*: it applies the pushes of other nodes. The node's event loop (*engine*)
//! only collects the results, and repairs losses with gossip *rounds* over TCP.
//!
//! A node writes every change from elsewhere to the ring before it shows it. A reader that has lost
//! a push, or cannot apply one, has a round with its parent, or else with a child. A writer whose
//! change fits into no push has a round with its parent and all its children.
//!
//! No thread applies each write as it comes. So no read is stale, and an idle worker sleeps.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use plasmid_core::Host;
use plasmid_core::internal::{Fanout, Source};
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::lock::{Lock, SiblingRing};
use crate::node::memory::{Memory, RING_BYTES};
use crate::node::ring::Ring;
use crate::sys::{Bell, Pipe, Sleep};

/// A pull releases the host's lock after about this many bytes.
const BYTES_PER_LOCK: usize = 16 << 10;

pub(crate) struct RingEnd {
    ring: Ring<Memory>,
    /// Locked before the host, for a whole pull. So a second reader waits for its result.
    reader: Mutex<Reader>,
    /// Locked after the host.
    writer: Mutex<Writer>,
}

#[derive(Default)]
struct Reader {
    /// The pushes that could not be applied because earlier changes are missing, and their size.
    /// They are retried after a round, which brings those changes but not the latest pushes. If
    /// they were dropped, a busy writer's next push would fail in the same way.
    held: (Vec<Vec<u8>>, usize),
    pulled: Pulled,
}

struct Writer {
    fanout: Fanout,
    /// The peers whose changes stay out of the ring.
    skipped: BTreeSet<ShortId>,
    pushed: Pushed,
}

#[derive(Default)]
pub(crate) struct Pulled {
    pub(crate) bytes: usize,
    /// For each node that has pushed shared keys, `shared_change_count` after its last such push.
    pub(crate) sources: BTreeMap<Vec<u8>, u64>,
    /// Whether this node lacks some change that was in the ring.
    pub(crate) needs_round: bool,
}

#[derive(Default)]
pub(crate) struct Pushed {
    pub(crate) bytes: usize,
    /// Whether some change does not fit into a push, so that rounds must deliver it.
    pub(crate) needs_rounds: bool,
}

impl RingEnd {
    /// Skips the existing changes of the host and of the ring. `writer` marks this node's records.
    pub(crate) fn new(host: &mut Host, memory: Memory, writer: u64) -> Self {
        let ring = Ring::new(memory, writer);
        let fanout = Fanout::new(host);
        let writer = Writer { fanout, skipped: BTreeSet::new(), pushed: Pushed::default() };
        RingEnd { ring, reader: Mutex::default(), writer: writer.into() }
    }

    pub(crate) fn skip(&self, peers: BTreeSet<ShortId>) {
        locked(&self.writer).skipped = peers;
    }

    /// Whether a pull would take long.
    pub(crate) fn has_backlog(&self) -> bool {
        self.ring.unread() > 4 * BYTES_PER_LOCK as u64
    }

    /// Takes the results of the pulls and pushes since the last call.
    pub(crate) fn take_findings(&self) -> (Pulled, Pushed) {
        let pulled = std::mem::take(&mut locked(&self.reader).pulled);
        (pulled, std::mem::take(&mut locked(&self.writer).pushed))
    }

    /// Tries the held pushes for the last time, because a round is complete.
    pub(crate) fn retry(&self, lock: &Lock) -> Result<(), Error> {
        let Reader { held, pulled } = &mut *locked(&self.reader);
        let (held, _) = std::mem::take(held);
        pulled.needs_round |= !apply(lock, held.iter().map(Vec::as_slice), pulled)?.is_empty();
        Ok(())
    }
}

impl SiblingRing for RingEnd {
    fn has_news(&self) -> bool {
        self.ring.has_news()
    }

    fn pull(&self, lock: &Lock) -> Result<(), Error> {
        let Reader { held, pulled } = &mut *locked(&self.reader);
        let Some(batch) = self.ring.peek() else { return Ok(()) };
        let failed = apply(lock, batch.messages(), pulled)?;
        self.ring.advance(&batch);
        pulled.bytes += batch.messages().map(<[u8]>::len).sum::<usize>();
        let mut is_lacking = batch.has_loss;
        for push in failed {
            if held.1 > RING_BYTES {
                *held = Default::default();
            }
            is_lacking |= held.0.is_empty();
            held.0.push(push.to_vec());
            held.1 += push.len() + size_of::<Vec<u8>>();
        }
        if is_lacking && !std::mem::replace(&mut pulled.needs_round, true) {
            lock.wakeups.wake_node();
        }
        Ok(())
    }

    fn push(&self, host: &mut Host, is_about_members: bool) -> Option<Bell> {
        let Writer { fanout, skipped, pushed } = &mut *locked(&self.writer);
        let wants = |it: Source| it.host != Fanout::PEER && !skipped.contains(&it.host);
        let before = pushed.bytes;
        let mut is_urgent = false;
        while let subject = fanout.choose_subject(host)
            && let Some(push) = fanout.next(host, wants)
        {
            is_urgent |= self.ring.append(&push, subject) || is_about_members;
            pushed.bytes += push.len();
        }
        if fanout.take_need_for_rounds(host) {
            // `Bell::Alarm` wakes all engines, including this node's, which must start the rounds.
            is_urgent |= !std::mem::replace(&mut pushed.needs_rounds, true);
        }
        if is_urgent {
            Some(Bell::Alarm)
        } else if pushed.bytes > before {
            self.ring.requests().map(Bell::Waiters)
        } else {
            None
        }
    }

    fn wake(&self, bell: Bell) {
        let requests = match bell {
            Bell::Waiters(requests) => Some(requests),
            Bell::Alarm => self.ring.requests(),
        };
        if let Some(requests) = requests {
            self.ring.memory().ring(Bell::Waiters(requests));
            self.ring.on_woken(requests);
        }
        if bell == Bell::Alarm {
            self.ring.memory().ring(bell);
        }
    }

    fn request_wakeup(&self) -> bool {
        self.ring.request_wakeup()
    }

    fn sleep(&self, pipe: &Pipe, timeout: Option<Duration>) -> Option<Sleep> {
        self.ring.memory().sleep(pipe, timeout, || self.request_wakeup())
    }
}

impl fmt::Debug for RingEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RingEnd").finish_non_exhaustive()
    }
}

/// Ignores poisoning: a panic here also poisons the host's lock, which fails all later calls.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Validates and applies pushes. Returns those for which that has failed.
fn apply<'a>(
    lock: &Lock,
    pushes: impl Iterator<Item = &'a [u8]>,
    pulled: &mut Pulled,
) -> Result<Vec<&'a [u8]>, Error> {
    let mut pushes = pushes.peekable();
    let mut failed = Vec::new();
    while pushes.peek().is_some() {
        lock.write(|host| {
            let mut terms = Fanout::terms(host);
            let mut len = 0;
            while len < BYTES_PER_LOCK
                && let Some(push) = pushes.next()
            {
                len += push.len();
                let plain = terms.unpack(push);
                let before = host.shared_change_count();
                let plain = plain.unwrap_or_default();
                let message = terms.decode(&plain);
                if !message.as_ref().is_ok_and(|message| Fanout::apply(host, message)) {
                    failed.push(push);
                }
                if let (Ok(message), after) = (&message, host.shared_change_count())
                    && after != before
                {
                    pulled.note_source(message.sender.id, after);
                }
            }
        })?;
    }
    Ok(failed)
}

impl Pulled {
    fn note_source(&mut self, writer: &[u8], count: u64) {
        match self.sources.get_mut(writer) {
            Some(last) => *last = count,
            None => drop(self.sources.insert(writer.to_vec(), count)),
        }
    }
}
