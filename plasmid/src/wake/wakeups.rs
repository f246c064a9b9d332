//! Decides who is woken when a host changes, and who listens for the writes of its siblings.
//!
//! # A change in this process
//!
//! A reader that has read all changes *arms* the readers. The next change disarms them, and sets
//! the signals of all. Both steps happen under the host's lock. So each change is either read, or
//! finds the readers armed. A node's thread learns of local writes in the same way.
//!
//! A *selective* reader waits only for some changes. It stays armed until one of those comes, and
//! `interests.rs` then finds its signal.
//!
//! # A write of a sibling
//!
//! *Siblings* are the other nodes of the machine. They write to shared memory, and ring a *bell* if
//! somebody has requested that. A *pull* applies their writes, which is a change in this process.
//! So it is enough that one thread pulls, whenever the readers are armed and one of them waits.
//!
//! | The waiting reader is | Who listens for the bell, and pulls |
//! |---|---|
//! | the first blocked thread: the *listener* | it does so itself, which saves a thread switch |
//! | any other thread, a task or an event loop: a *dependent* | the node's thread |
//!
//! The node is *needed* while the readers are armed, and there is a dependent. Whoever makes one of
//! the two true then calls [`delegate`](Wakeups::delegate). That looks at both under one mutex, so
//! the later one sees that the node is needed. [`Ear`] has what happens next.
//!
//! Each request for the bell also looks for unread writes, so none can slip in before the request.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;
use std::sync::{Arc, PoisonError, Weak};
use std::time::Duration;

use crate::error::Error;
use crate::sys::sync::Ordering::Relaxed;
use crate::sys::sync::{AtomicBool, Mutex, MutexGuard};
use crate::sys::{Pipe, Sleep};
use crate::wake::signal::{SharedPipe, Signal};

/// The writes of a host's siblings. A host without siblings never has any.
pub(crate) trait SiblingWrites {
    /// Makes the next write ring the bell. Returns whether unread writes exist already.
    fn request_bell(&self) -> bool;

    /// Applies the unread writes to the host, which must not be locked.
    fn pull(&self);

    /// Requests the bell. Then blocks until it rings, `pipe` is readable, or `timeout` passes.
    /// Returns `None` if there is no bell, or a system call fails.
    fn listen(&self, pipe: &Pipe, timeout: Option<Duration>) -> Option<Sleep>;

    /// Whether the host has siblings.
    fn exist(&self) -> bool;
}

/// Ends the present or the next sleep of a node's thread.
pub(crate) trait NodeWaker: Debug + Send + Sync + RefUnwindSafe {
    fn wake(&self);
}

/// Whether the node's thread listens for the bell.
///
/// | State | A reader finds the node needed | The node is about to sleep |
/// |---|---|---|
/// | `Deaf` | it wakes the node: `Called` | `Listening` if needed |
/// | `Called` | nothing, because the node will look | `Listening` if needed, or else `Deaf` |
/// | `Listening` | it requests the bell for the node | it requests the bell if needed |
///
/// The node becomes `Deaf` only after the bell has rung for nobody, because a busy reader soon
/// waits again. It is awake then, and looks again before it sleeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Ear {
    #[default]
    Deaf,
    Called,
    Listening,
}

/// What the node's thread must do about the bell before it sleeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(not(feature = "node"), allow(dead_code, reason = "only a node hears the bell"))]
pub(crate) enum Duty {
    Ignore,
    Listen,
    /// Listen, and then request the bell. Pull at once if that finds unread writes.
    ListenAndRequest,
}

/// Who listens for the bell.
#[derive(Debug, Default)]
struct BellWatch {
    has_listener: bool,
    dependents: usize,
    node: Ear,
}

/// Those whom a change must wake, once the host's lock is released.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub(crate) struct Due {
    readers: bool,
    node: bool,
}

/// All who wait for one host.
#[derive(Debug, Default)]
pub(crate) struct Wakeups {
    /// Whether the next change wakes the readers. While it does not, a write needs no system call.
    are_readers_armed: AtomicBool,
    /// Whether any selective reader is armed.
    are_some_armed: AtomicBool,
    /// Whether the next local write wakes the node's thread.
    is_node_armed: AtomicBool,
    readers: Mutex<Audience>,
    selective_readers: Mutex<Audience>,
    /// The threads that wait for confirmations.
    confirmations: Mutex<Audience>,
    node: Mutex<Option<Weak<dyn NodeWaker>>>,
    watch: Mutex<BellWatch>,
}

// Changes.
impl Wakeups {
    /// Call this under the host's lock, when a reader has read all changes. Then release the lock,
    /// and [`delegate`](Wakeups::delegate).
    pub(crate) fn arm_readers(&self) {
        self.are_readers_armed.store(true, Relaxed);
    }

    /// Like [`arm_readers`](Wakeups::arm_readers), for the selective readers.
    pub(crate) fn set_some_armed(&self, are_armed: bool) {
        self.are_some_armed.store(are_armed, Relaxed);
    }

    #[inline]
    pub(crate) fn are_some_armed(&self) -> bool {
        self.are_some_armed.load(Relaxed)
    }

    fn is_any_armed(&self) -> bool {
        self.are_readers_armed.load(Relaxed) || self.are_some_armed()
    }

    /// Call this under the host's write lock, after a change.
    #[inline]
    pub(crate) fn on_change(&self, is_local_write: bool) -> Due {
        let readers = disarm(&self.are_readers_armed);
        let node = is_local_write && disarm(&self.is_node_armed);
        Due { readers, node }
    }

    #[inline]
    pub(crate) fn wake(&self, due: Due) {
        if due.node {
            self.wake_node();
        }
        if due.readers {
            self.wake_readers();
        }
    }

    /// Wakes the readers that are not selective.
    pub(crate) fn wake_readers(&self) {
        locked(&self.readers).wake();
    }

    /// Wakes some selective readers, and then the others. So an event loop can learn of all its
    /// readers through one descriptor.
    pub(crate) fn wake_some(&self, signals: &[Arc<Signal>]) {
        if !signals.is_empty() {
            signals.iter().for_each(|signal| signal.set());
            self.wake_readers();
        }
    }

    /// A peer has confirmed something. An event loop waits for that as a reader.
    pub(crate) fn on_confirmation(&self) {
        locked(&self.confirmations).wake();
        self.wake_readers();
    }

    pub(crate) fn wake_all(&self) {
        self.wake_node();
        locked(&self.selective_readers).wake();
        self.on_confirmation();
    }
}

// Readers.
impl Wakeups {
    /// Returns the signal of a new reader. It is set, so that the reader reads the present state.
    pub(crate) fn add_reader(&self) -> Arc<Signal> {
        let signal = locked(&self.readers).add();
        signal.set();
        signal
    }

    /// Like [`add_reader`](Wakeups::add_reader), for a selective one.
    pub(crate) fn add_selective_reader(&self) -> Arc<Signal> {
        let signal = locked(&self.selective_readers).add();
        signal.set();
        signal
    }

    /// Returns the signal of a thread that waits for confirmations.
    pub(crate) fn add_wait(&self) -> Arc<Signal> {
        locked(&self.confirmations).add()
    }

    /// Blocks a reader until its `signal` is set, a sibling writes, or `timeout` passes. It can
    /// return earlier. The reader must then pull, and look at its signal.
    pub(crate) fn sleep(
        &self,
        signal: &Signal,
        siblings: &impl SiblingWrites,
        timeout: Option<Duration>,
    ) -> Result<Sleep, Error> {
        if siblings.exist() && self.become_listener() {
            let sleep = signal.sleep_in(|pipe| siblings.listen(pipe, timeout));
            locked(&self.watch).has_listener = false;
            if let Some(sleep) = sleep {
                return Ok(sleep);
            }
        }
        self.add_dependent(siblings);
        let sleep = signal.sleep(timeout);
        self.remove_dependent();
        sleep
    }

    /// Nobody listens while the readers are not armed. Each write would wake that thread in vain.
    fn become_listener(&self) -> bool {
        let mut watch = locked(&self.watch);
        if watch.has_listener || !self.is_any_armed() {
            return false;
        }
        watch.has_listener = true;
        true
    }

    /// An event loop does not tell when it sleeps. So it is a dependent as long as it exists.
    pub(crate) fn add_dependent(&self, siblings: &impl SiblingWrites) {
        locked(&self.watch).dependents += 1;
        self.delegate(siblings);
    }

    pub(crate) fn remove_dependent(&self) {
        locked(&self.watch).dependents -= 1;
    }

    /// Makes the node's thread pull the next write of a sibling, if that thread is needed.
    pub(crate) fn delegate(&self, siblings: &impl SiblingWrites) {
        let mut watch = locked(&self.watch);
        if !self.is_node_needed(&watch) {
            return;
        }
        match watch.node {
            Ear::Deaf => {
                watch.node = Ear::Called;
                drop(watch);
                self.wake_node();
            }
            Ear::Called => {}
            Ear::Listening => {
                drop(watch);
                if siblings.request_bell() {
                    siblings.pull();
                }
            }
        }
    }

    fn is_node_needed(&self, watch: &BellWatch) -> bool {
        watch.dependents > 0 && self.is_any_armed()
    }
}

// The node's thread.
#[cfg_attr(not(feature = "node"), allow(dead_code, reason = "a plain host has no such thread"))]
impl Wakeups {
    /// The waker belongs to the node's thread, so its descriptor ends with that thread.
    pub(crate) fn set_node(&self, waker: Weak<dyn NodeWaker>) {
        *locked(&self.node) = Some(waker);
    }

    pub(crate) fn wake_node(&self) {
        let waker = locked(&self.node).as_ref().and_then(Weak::upgrade);
        if let Some(waker) = waker {
            waker.wake();
        }
    }

    /// Call this under the host's lock, when the node has seen all local writes.
    pub(crate) fn arm_node(&self) {
        self.is_node_armed.store(true, Relaxed);
    }

    /// Call this before each sleep. The node may want the next write of a sibling for itself.
    pub(crate) fn node_duty(&self, wants_writes: bool) -> Duty {
        let mut watch = locked(&self.watch);
        if wants_writes || self.is_node_needed(&watch) {
            watch.node = Ear::Listening;
            Duty::ListenAndRequest
        } else if watch.node == Ear::Listening {
            Duty::Listen
        } else {
            watch.node = Ear::Deaf;
            Duty::Ignore
        }
    }

    /// Call this when the bell has woken the node, before it pulls.
    pub(crate) fn on_bell(&self, wants_writes: bool) {
        let mut watch = locked(&self.watch);
        if !wants_writes && !self.is_node_needed(&watch) {
            watch.node = Ear::Deaf;
        }
    }
}

/// The signals that are set together. One leaves when its owner drops it.
#[derive(Debug, Default)]
struct Audience {
    signals: Vec<Weak<Signal>>,
    /// The pipe of the listener, which closes with the last signal.
    shared_pipe: Weak<std::sync::OnceLock<Pipe>>,
}

impl Audience {
    fn add(&mut self) -> Arc<Signal> {
        if self.signals.len() == self.signals.capacity() {
            self.signals.retain(|signal| signal.strong_count() > 0);
        }
        let shared_pipe: SharedPipe = self.shared_pipe.upgrade().unwrap_or_default();
        self.shared_pipe = Arc::downgrade(&shared_pipe);
        let signal = Arc::new(Signal::sharing(shared_pipe));
        self.signals.push(Arc::downgrade(&signal));
        signal
    }

    fn wake(&mut self) {
        self.signals.retain(|signal| signal.strong_count() > 0);
        for signal in self.signals.iter().filter_map(Weak::upgrade) {
            signal.set();
        }
    }
}

/// Clears the flag, and returns whether it was set. The host's write lock excludes other writers.
#[inline]
fn disarm(is_armed: &AtomicBool) -> bool {
    let was_armed = is_armed.load(Relaxed);
    if was_armed {
        is_armed.store(false, Relaxed);
    }
    was_armed
}

/// Poisoning is harmless, because no panic can leave a value partly updated.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
