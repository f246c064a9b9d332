//! What `plasmid/src/wake` needs of the operating system, built from the types of loom.

use std::io;
use std::sync::atomic::Ordering::{Acquire, Relaxed};
use std::time::Duration;

use loom::sync::atomic::AtomicU32;
use loom::sync::{Condvar, Mutex};

pub mod sync {
    pub use loom::sync::atomic::{AtomicBool, AtomicU32, Ordering};
    pub use loom::sync::{Mutex, MutexGuard};
}

pub const CAN_PARK: bool = true;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sleep {
    Over,
    Rung,
}

#[derive(Debug, Default)]
pub struct Parking {
    mutex: Mutex<()>,
    changed: Condvar,
}

impl Parking {
    pub fn sleep(
        &self,
        word: &AtomicU32,
        expected: u32,
        _: Option<Duration>,
    ) -> Result<Sleep, &'static str> {
        let guard = self.mutex.lock().expect("no panic");
        if word.load(Acquire) == expected {
            drop(self.changed.wait(guard));
        }
        Ok(Sleep::Over)
    }

    pub fn wake_all(&self, _: &AtomicU32) {
        drop(self.mutex.lock());
        self.changed.notify_all();
    }
}

loom::lazy_static! {
    /// Guards the state of all descriptors, so that a thread can wait for several.
    static ref KERNEL: (Mutex<()>, Condvar) = Default::default();
}

/// Blocks until `is_ready`, which looks at descriptors.
pub fn poll(is_ready: impl Fn() -> bool) {
    let (mutex, changed) = &*KERNEL;
    let mut guard = mutex.lock().expect("no panic");
    while !is_ready() {
        guard = changed.wait(guard).expect("no panic");
    }
}

/// It also stands for the other descriptors that wake a thread.
#[derive(Debug, Default)]
pub struct Pipe(std::sync::atomic::AtomicBool);

impl Pipe {
    pub fn new() -> io::Result<Self> {
        Ok(Pipe::default())
    }

    pub fn write(&self) {
        self.replace(true);
        KERNEL.1.notify_all();
    }

    pub fn drain(&self) -> bool {
        self.replace(false)
    }

    pub fn is_readable(&self) -> bool {
        let _guard = KERNEL.0.lock();
        self.is_ready()
    }

    pub fn sleep(&self, _: Option<Duration>) -> Sleep {
        poll(|| self.is_ready());
        Sleep::Over
    }

    /// For the argument of [`poll`].
    pub fn is_ready(&self) -> bool {
        self.0.load(Relaxed)
    }

    fn replace(&self, is_readable: bool) -> bool {
        let _guard = KERNEL.0.lock();
        self.0.swap(is_readable, Relaxed)
    }
}
