//! Checks that a write in this process or in a sibling never leaves a waiting reader asleep.
//!
//! No thread has a timeout, so a lost wakeup is a deadlock, which loom reports. The requests for
//! the bell are exact here. `ordering.rs` checks those of the real ring.

mod sys;

#[path = "../../plasmid/src/wake"]
#[expect(dead_code, reason = "some methods have no ordering to check")]
mod wake {
    pub(crate) mod signal;
    pub(crate) mod wakeups;
}

mod error {
    #[derive(Debug)]
    pub enum Error {
        Descriptors,
        TimedOut(#[expect(dead_code, reason = "the model can always block")] String),
    }
}

use std::sync::Arc;
use std::task::{Wake, Waker};
use std::time::Duration;

use loom::sync::Mutex;
use loom::thread;

use crate::sys::{Pipe, Sleep, poll};
use crate::wake::signal::Signal;
use crate::wake::wakeups::{Duty, NodeWaker, SiblingWrites, Wakeups};

#[derive(Default)]
struct Ring {
    unread: u32,
    is_bell_requested: bool,
    /// Whether the bell is in the poll of the node's thread.
    does_node_listen: bool,
}

#[derive(Default)]
struct Process {
    /// The number of changes, under the host's lock.
    host: Mutex<u32>,
    wakeups: Wakeups,
    has_siblings: bool,
    ring: Mutex<Ring>,
    /// The bell, as the polls of the listener and of the node's thread report it.
    listener_bell: Pipe,
    node_bell: Pipe,
    node_waker: Arc<Pipe>,
    end: Pipe,
}

impl NodeWaker for Pipe {
    fn wake(&self) {
        self.write();
    }
}

impl Wake for Pipe {
    fn wake(self: Arc<Self>) {
        self.write();
    }
}

impl SiblingWrites for Process {
    fn request_bell(&self) -> bool {
        let mut ring = self.ring.lock().expect("no panic");
        ring.is_bell_requested = true;
        ring.unread > 0
    }

    fn pull(&self) {
        let mut ring = self.ring.lock().expect("no panic");
        if ring.unread > 0 {
            self.change(std::mem::take(&mut ring.unread), false);
        }
    }

    fn listen(&self, pipe: &Pipe, _: Option<Duration>) -> Option<Sleep> {
        self.listener_bell.drain();
        if self.request_bell() {
            return Some(Sleep::Rung);
        }
        poll(|| pipe.is_ready() || self.listener_bell.is_ready());
        Some(if pipe.is_readable() { Sleep::Over } else { Sleep::Rung })
    }

    fn exist(&self) -> bool {
        self.has_siblings
    }
}

#[derive(Clone, Copy, Debug)]
enum Reader {
    Thread,
    EventLoop,
    Task,
}

impl Process {
    /// As `Lock::end_write`.
    fn change(&self, count: u32, is_local_write: bool) {
        let mut changes = self.host.lock().expect("no panic");
        *changes += count;
        let due = self.wakeups.on_change(is_local_write);
        drop(changes);
        self.wakeups.wake(due);
    }

    fn write_locally(&self) {
        self.change(1, true);
    }

    fn write_in_sibling(&self) {
        let mut ring = self.ring.lock().expect("no panic");
        ring.unread += 1;
        if std::mem::take(&mut ring.is_bell_requested) {
            self.listener_bell.write();
            if ring.does_node_listen {
                self.node_bell.write();
            }
        }
    }

    /// As `Host::changes`. It does not pull first, as if the sibling had written a moment later.
    fn read(&self) -> u32 {
        let changes = self.host.lock().expect("no panic");
        let count = *changes;
        self.wakeups.arm_readers();
        drop(changes);
        self.wakeups.delegate(self);
        count
    }

    /// As `News::wait`.
    fn wait(&self, signal: &Signal) {
        while !signal.take() {
            self.wakeups.sleep(signal, self, None).expect("a sleep");
            self.pull();
        }
    }

    /// Returns when the reader has seen `count` changes.
    fn follow(&self, reader: Reader, count: u32) {
        let signal = self.wakeups.add_reader();
        signal.take();
        let mut is_dependent = false;
        while self.read() < count {
            if let Reader::Thread = reader {
                self.wait(&signal);
                continue;
            }
            if !std::mem::replace(&mut is_dependent, true) {
                self.wakeups.add_dependent(self);
            }
            if let Reader::EventLoop = reader {
                let pipe = signal.pipe().expect("a pipe");
                pipe.sleep(None);
                pipe.drain();
            } else {
                let task = Arc::new(Pipe::default());
                signal.wake_when_set(&Waker::from(task.clone()));
                task.sleep(None);
                signal.take();
            }
        }
        if is_dependent {
            self.wakeups.remove_dependent();
        }
    }

    /// As `Driver::run`, for a node that does not want the writes of its siblings for itself.
    fn run_node(&self) {
        while !self.end.is_readable() {
            let duty = self.wakeups.node_duty(false);
            self.ring.lock().expect("no panic").does_node_listen = duty != Duty::Ignore;
            let has_work = duty == Duty::ListenAndRequest && self.request_bell();
            if !has_work {
                poll(|| {
                    [&self.node_bell, &self.node_waker, &self.end].iter().any(|it| it.is_ready())
                });
            }
            self.node_waker.drain();
            if self.node_bell.drain() {
                self.wakeups.on_bell(false);
            }
            self.pull();
        }
    }
}

fn model(preemptions: usize, run: impl Fn() + Send + Sync + 'static) {
    let mut model = loom::model::Builder::new();
    model.preemption_bound = Some(preemptions);
    model.check(run);
}

fn start(has_siblings: bool) -> Arc<Process> {
    // Create the kernel before the threads, so that loom need not order that.
    poll(|| true);
    let process = Arc::new(Process { has_siblings, ..Process::default() });
    let waker: Arc<dyn NodeWaker> = process.node_waker.clone();
    process.wakeups.set_node(Arc::downgrade(&waker));
    process
}

fn spawn(process: &Arc<Process>, run: impl FnOnce(&Process) + 'static) -> thread::JoinHandle<()> {
    let process = process.clone();
    thread::spawn(move || run(&process))
}

/// Makes `count` writes beside the readers, and waits until they have all.
fn check(has_siblings: bool, readers: &[Reader], write: fn(&Process), count: u32) {
    let process = &start(has_siblings);
    let node = has_siblings.then(|| spawn(process, Process::run_node));
    let mut threads = Vec::new();
    for &reader in readers {
        threads.push(spawn(process, move |it| it.follow(reader, count)));
    }
    for _ in 0..count {
        write(process);
    }
    for thread in threads {
        thread.join().expect("a reader");
    }
    process.end.write();
    if let Some(node) = node {
        node.join().expect("the node");
    }
}

const READERS: [Reader; 3] = [Reader::Thread, Reader::EventLoop, Reader::Task];

#[test]
fn local_writes_wake_each_kind_of_reader() {
    for reader in READERS {
        model(4, move || check(false, &[reader], Process::write_locally, 2));
        model(3, move || check(false, &[Reader::Thread, reader], Process::write_locally, 1));
    }
}

#[test]
fn local_writes_wake_the_listener() {
    model(3, || check(true, &[Reader::Thread], Process::write_locally, 2));
}

#[test]
fn the_writes_of_a_sibling_wake_each_kind_of_reader() {
    for reader in READERS {
        model(3, move || check(true, &[reader], Process::write_in_sibling, 2));
    }
}

#[test]
fn the_write_of_a_sibling_wakes_a_reader_beside_the_listener() {
    for reader in READERS {
        model(2, move || check(true, &[Reader::Thread, reader], Process::write_in_sibling, 2));
    }
}

/// The first reader sleeps although it has not read, so the second one arms the readers for it.
#[test]
fn a_reader_that_catches_up_and_goes_leaves_no_other_one_deaf() {
    model(3, || {
        let process = &start(true);
        let signal = process.wakeups.add_reader();
        signal.take();
        let node = spawn(process, Process::run_node);
        let reader = spawn(process, move |it| it.wait(&signal));
        process.read();
        process.write_in_sibling();
        reader.join().expect("a reader");
        process.end.write();
        node.join().expect("the node");
    });
}

#[test]
fn a_sleeping_thread_follows_its_signal_to_a_new_pipe() {
    model(4, || {
        let process = &start(false);
        let signal = process.wakeups.add_reader();
        signal.take();
        let for_reader = signal.clone();
        let reader = spawn(process, move |it| it.wait(&for_reader));
        let for_opener = signal.clone();
        let opener = thread::spawn(move || for_opener.pipe().map(drop).expect("a pipe"));
        signal.set();
        reader.join().expect("a reader");
        opener.join().expect("a thread");
    });
}

#[test]
fn a_local_write_wakes_the_node() {
    loom::model(|| {
        let process = &start(false);
        let writer = spawn(process, Process::write_locally);
        // As `Driver::expect_writes`.
        let changes = process.host.lock().expect("no panic");
        let is_current = *changes == 0;
        if is_current {
            process.wakeups.arm_node();
        }
        drop(changes);
        if is_current {
            process.node_waker.sleep(None);
        }
        writer.join().expect("a writer");
    });
}
