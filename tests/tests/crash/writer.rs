//! Controls one writer process, and records its acknowledged changes and the entries that it sends.

use std::fmt::Debug;
use std::time::Instant;

use plasmid_core::Host;
use plasmid_core::wire::{self, Body, Message};
use plasmid_tests::dump::Copy;
use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::line::{Line, Opened};
use plasmid_tests::writer::writes::{Op, Write, Writes};
use plasmid_tests::writer::{BUDGET, ID, line};

use crate::crash::process::{Next, Process};

/// The number of rounds within which a peer must get in sync with an idle writer.
const MAX_ROUNDS: usize = 10;

/// A writer process, and the events that it has reported.
#[derive(Debug)]
pub(crate) struct Writer {
    process: Process,
    pub(crate) args: Args,
    pub(crate) opened: Option<Opened>,
    /// A duplicate of each thread's generator of writes, advanced at each acknowledgement.
    writes: Vec<Writes>,
    /// The version and operations of each acknowledged change.
    pub(crate) acknowledged: Vec<(u64, Vec<Op>)>,
    /// The highest version up to which a compaction was acknowledged.
    pub(crate) compacted: u64,
    /// Up to this version, all changes are on the disk, even if the host is relaxed.
    pub(crate) stored: u64,
    pub(crate) sent: Vec<SentEntry>,
    /// Whether the recovered map has been checked against the ledger.
    pub(crate) is_checked: bool,
    /// Whether the command `close` has been sent.
    pub(crate) is_closing: bool,
    /// Whether the process has confirmed that it closed the host.
    pub(crate) is_closed: bool,
}

/// An entry of the writer's map that was sent to a peer.
#[derive(Clone, Debug)]
pub(crate) struct SentEntry {
    pub(crate) generation: u64,
    pub(crate) version: u64,
    pub(crate) bytes: Vec<u8>,
    pub(crate) ops: Vec<Op>,
    pub(crate) is_compaction: bool,
}

impl Writer {
    pub(crate) fn start(args: Args) -> Writer {
        Writer {
            process: Process::start(&args),
            writes: (0..args.threads).map(|thread| args.writes(thread)).collect(),
            args,
            opened: None,
            acknowledged: Vec::new(),
            compacted: 0,
            stored: 0,
            sent: Vec::new(),
            is_checked: false,
            is_closing: false,
            is_closed: false,
        }
    }

    /// Records an output line. Returns the message if the line is an answer.
    fn record(&mut self, line: Line) -> Result<Option<Vec<u8>>, String> {
        match line {
            Line::Open(opened) => self.opened = Some(opened),
            Line::Acknowledged { thread, version, is_change } => {
                let writes = self.writes.get_mut(thread as usize).ok_or("an unknown thread")?;
                match writes.next() {
                    Some(Write::Ops(ops)) if is_change => self.acknowledged.push((version, ops)),
                    Some(Write::Compact) => self.compacted = self.compacted.max(version),
                    _ => {}
                }
            }
            Line::Stored(version) => self.stored = version,
            Line::Answer(message) => {
                self.record_sent(&message)?;
                return Ok(Some(message));
            }
            Line::Closed => self.is_closed = true,
            Line::Refused(text) | Line::Failed(text) => return Err(text),
        }
        Ok(None)
    }

    fn record_sent(&mut self, message: &[u8]) -> Result<(), String> {
        if message.is_empty() {
            return Ok(());
        }
        let message = Message::decode(message).map_err(text)?;
        let sections = message.delta.iter().flat_map(|delta| delta.participants());
        for section in sections.filter(|section| section.id == ID) {
            let op = |op: wire::Op<'_>| (op.key.to_vec(), op.value.map(<[u8]>::to_vec));
            self.sent.extend(section.entries.map(|entry| SentEntry {
                generation: section.generation,
                version: entry.version,
                bytes: entry.bytes.to_vec(),
                ops: entry.ops().map(op).collect(),
                is_compaction: matches!(entry.body, Body::Compact { .. }),
            }));
        }
        Ok(())
    }

    /// Returns each thread's first unacknowledged write, which may or may not have taken effect.
    pub(crate) fn attempts(&mut self) -> impl Iterator<Item = Vec<Op>> {
        self.writes.iter_mut().filter_map(|writes| match writes.next() {
            Some(Write::Ops(ops)) => Some(ops),
            _ => None,
        })
    }

    /// Sends a command. Does nothing if the process has exited.
    pub(crate) fn send(&mut self, command: &str) {
        self.process.send(command);
    }

    /// Sends the process a Syn from `peer`.
    pub(crate) fn send_syn(&mut self, peer: &mut Host) -> Result<(), String> {
        let message = peer.initiate(BUDGET).map_err(text)?;
        self.send(&format!("receive {}", line::digits(&message)));
        Ok(())
    }

    /// Waits for the next output line, until the deadline `until`.
    pub(crate) fn listen(&mut self, until: Instant) -> Result<Output, String> {
        match self.process.next(until) {
            Next::Line(line) => self.record(line).map(Output::Line),
            Next::Timeout => Ok(Output::Timeout),
            Next::Exited => Err("the process exited unexpectedly".to_owned()),
        }
    }

    /// Runs a round between `peer`, as the initiator, and the process.
    pub(crate) fn gossip(&mut self, peer: &mut Host) -> Result<(), String> {
        self.send_syn(peer)?;
        loop {
            let answer = match self.listen(Process::deadline())? {
                Output::Line(None) => continue,
                Output::Line(Some(answer)) => answer,
                Output::Timeout => return Err("the process does not answer".to_owned()),
            };
            if answer.is_empty() {
                return Ok(());
            }
            let Some(message) = peer.receive(&answer, BUDGET).map_err(text)?.message else {
                return Ok(());
            };
            self.send(&format!("receive {}", line::digits(&message)));
        }
    }

    /// Runs rounds until the copy at `peer` matches the map that the process recovered.
    pub(crate) fn sync_peer(&mut self, peer: &mut Host, opened: Opened) -> Result<(), String> {
        let copy = |peer: &Host| peer.participant(ID).map(Copy::of);
        for _ in 0..MAX_ROUNDS {
            // A participant that has not written anything is not gossiped.
            let is_unknown = opened.max_version == 0;
            let is_equal = |copy: Copy| copy.fingerprint() == opened.fingerprint;
            if is_unknown || copy(peer).is_some_and(is_equal) {
                return Ok(());
            }
            self.gossip(peer)?;
        }
        let (id, reached) = (peer.id().escape_ascii(), copy(peer).map(|copy| copy.max_version));
        Err(format!("{id} holds a copy at version {reached:?} that differs from {opened:?}"))
    }

    /// Tells the process to close its host, and waits for it to exit.
    pub(crate) fn close(&mut self) -> Result<(), String> {
        self.is_closing = true;
        self.send("close");
        self.process.rest().into_iter().try_for_each(|line| self.record(line).map(drop))?;
        if self.is_closed { Ok(()) } else { Err("the process does not close its host".to_owned()) }
    }

    /// Kills the process, and records its remaining output.
    pub(crate) fn kill(&mut self) -> Result<(), String> {
        self.process.kill().into_iter().try_for_each(|line| self.record(line).map(drop))
    }
}

/// The result of waiting for output.
pub(crate) enum Output {
    /// A line arrived. The field is the message, if the line is an answer.
    Line(Option<Vec<u8>>),
    Timeout,
}

/// Converts an error to a string.
pub(crate) fn text(error: impl Debug) -> String {
    format!("{error:?}")
}
