//! One process from its start to its end: the changes that were acknowledged, and the entries that
//! others received.

use std::fmt::Debug;
use std::time::Instant;

use plasmid_core::Host;
use plasmid_core::wire::{self, Body, Message};
use plasmid_tests::dump::Copy;
use plasmid_tests::writer::line::{Line, Opened};
use plasmid_tests::writer::orders::Orders;
use plasmid_tests::writer::writes::{Op, Write, Writes};
use plasmid_tests::writer::{BUDGET, ID, line};

use crate::process::{Next, Process};

/// After so many rounds, two hosts hold the same if nobody writes.
const ENOUGH: usize = 10;

/// A process, and everything that the test knows about it.
#[derive(Debug)]
pub(crate) struct Life {
    process: Process,
    pub(crate) orders: Orders,
    pub(crate) opened: Option<Opened>,
    /// The next changes of each thread.
    writes: Vec<Writes>,
    /// The acknowledged changes, as (version, changes of keys).
    pub(crate) did: Vec<(u64, Vec<Op>)>,
    /// The greatest version up to which a compaction was acknowledged.
    pub(crate) compacted: u64,
    /// Up to this version, all changes are on the disk, even if the host is relaxed.
    pub(crate) stored: u64,
    pub(crate) shown: Vec<Shown>,
    /// The test has compared the contents of the file with what must be there.
    pub(crate) is_checked: bool,
    /// The process was told to close the host.
    pub(crate) is_closing: bool,
    /// The process has closed the host.
    pub(crate) is_closed: bool,
}

/// An entry of the process's own participant in a message.
#[derive(Clone, Debug)]
pub(crate) struct Shown {
    pub(crate) generation: u64,
    pub(crate) version: u64,
    pub(crate) bytes: Vec<u8>,
    pub(crate) ops: Vec<Op>,
    pub(crate) is_compaction: bool,
}

impl Life {
    pub(crate) fn start(orders: Orders) -> Life {
        Life {
            process: Process::start(&orders),
            writes: (0..orders.threads).map(|thread| orders.writes(thread)).collect(),
            orders,
            opened: None,
            did: Vec::new(),
            compacted: 0,
            stored: 0,
            shown: Vec::new(),
            is_checked: false,
            is_closing: false,
            is_closed: false,
        }
    }

    /// Remember a line. Returns the answer that it contains.
    fn note(&mut self, line: Line) -> Result<Option<Vec<u8>>, String> {
        match line {
            Line::Open(opened) => self.opened = Some(opened),
            Line::Did { thread, version, is_change } => {
                let writes = self.writes.get_mut(thread as usize).ok_or("an unknown thread")?;
                match writes.next() {
                    Some(Write::Ops(ops)) if is_change => self.did.push((version, ops)),
                    Some(Write::Compact) => self.compacted = self.compacted.max(version),
                    _ => {}
                }
            }
            Line::Stored(version) => self.stored = version,
            Line::Answer(message) => {
                self.look_at(&message)?;
                return Ok(Some(message));
            }
            Line::Closed => self.is_closed = true,
            Line::Refused(text) | Line::Failed(text) => return Err(text),
        }
        Ok(None)
    }

    fn look_at(&mut self, message: &[u8]) -> Result<(), String> {
        if message.is_empty() {
            return Ok(());
        }
        let message = Message::decode(message).map_err(text)?;
        let sections = message.delta.iter().flat_map(|delta| delta.participants());
        for section in sections.filter(|section| section.id == ID) {
            let op = |op: wire::Op<'_>| (op.key.to_vec(), op.value.map(<[u8]>::to_vec));
            self.shown.extend(section.entries.map(|entry| Shown {
                generation: section.generation,
                version: entry.version,
                bytes: entry.bytes.to_vec(),
                ops: entry.ops().map(op).collect(),
                is_compaction: matches!(entry.body, Body::Compact { .. }),
            }));
        }
        Ok(())
    }

    /// The changes that the threads were about to make.
    pub(crate) fn attempts(&mut self) -> impl Iterator<Item = Vec<Op>> {
        self.writes.iter_mut().filter_map(|writes| match writes.next() {
            Some(Write::Ops(ops)) => Some(ops),
            _ => None,
        })
    }

    /// Send a command. The process may have ended.
    pub(crate) fn tell(&mut self, command: &str) {
        self.process.tell(command);
    }

    /// Send it a message with which `peer` begins a round.
    pub(crate) fn call(&mut self, peer: &mut Host) -> Result<(), String> {
        let message = peer.initiate(BUDGET).map_err(text)?;
        self.tell(&format!("hear {}", line::digits(&message)));
        Ok(())
    }

    /// Wait for the next line.
    pub(crate) fn listen(&mut self, until: Instant) -> Result<Heard, String> {
        match self.process.next(until) {
            Next::Line(line) => self.note(line).map(Heard::Line),
            Next::Late => Ok(Heard::Nothing),
            Next::Over => Err("the process has ended by itself".to_owned()),
        }
    }

    /// A round that `peer` begins.
    pub(crate) fn meet(&mut self, peer: &mut Host) -> Result<(), String> {
        self.call(peer)?;
        loop {
            let answer = match self.listen(Process::deadline())? {
                Heard::Line(None) => continue,
                Heard::Line(Some(answer)) => answer,
                Heard::Nothing => return Err("the process does not answer".to_owned()),
            };
            if answer.is_empty() {
                return Ok(());
            }
            let Some(message) = peer.receive(&answer, BUDGET).map_err(text)?.message else {
                return Ok(());
            };
            self.tell(&format!("hear {}", line::digits(&message)));
        }
    }

    /// Rounds until `peer` holds exactly what the file contained.
    pub(crate) fn agree(&mut self, peer: &mut Host, opened: Opened) -> Result<(), String> {
        let copy = |peer: &Host| peer.participant(ID).map(Copy::of);
        for _ in 0..ENOUGH {
            // Others do not know a participant that has not written anything.
            let is_unknown = opened.max_version == 0;
            let is_equal = |copy: Copy| copy.fingerprint() == opened.fingerprint;
            if is_unknown || copy(peer).is_some_and(is_equal) {
                return Ok(());
            }
            self.meet(peer)?;
        }
        let (id, reached) = (peer.id().escape_ascii(), copy(peer).map(|copy| copy.max_version));
        Err(format!("{id} holds another map at version {reached:?} than {opened:?}"))
    }

    /// Tell the process to close the host, and wait until it ends.
    pub(crate) fn close(&mut self) -> Result<(), String> {
        self.is_closing = true;
        self.tell("close");
        self.process.rest().into_iter().try_for_each(|line| self.note(line).map(drop))?;
        if self.is_closed { Ok(()) } else { Err("the process does not close its host".to_owned()) }
    }

    /// Kill the process. The lines that it has printed count.
    pub(crate) fn kill(&mut self) -> Result<(), String> {
        self.process.kill().into_iter().try_for_each(|line| self.note(line).map(drop))
    }
}

/// What a test has heard while it waited.
pub(crate) enum Heard {
    /// A line, and the answer that it contains.
    Line(Option<Vec<u8>>),
    Nothing,
}

/// An error as text.
pub(crate) fn text(error: impl Debug) -> String {
    format!("{error:?}")
}
