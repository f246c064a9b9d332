//! Controls one writer process, and records its acknowledged changes and the entries that it sends.

use std::process::Command;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use plasmid_core::Host;
use plasmid_core::wire::{self, Body, Message};
use plasmid_tests::child::{Child, TIMEOUT};
use plasmid_tests::dump::Copy;
use plasmid_tests::words;
use plasmid_tests::world::{Call, Op};
use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::line::{Line, Opened};
use plasmid_tests::writer::writes::Writes;
use plasmid_tests::writer::{BUDGET, ID};

/// The number of rounds within which a peer must get in sync with an idle writer.
const MAX_ROUNDS: usize = 10;

/// A writer process, and the events that it has reported.
#[derive(Debug)]
pub(crate) struct Writer {
    pub(crate) process: Child<Line>,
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
        let mut command = Command::new(env!("CARGO_BIN_EXE_writer"));
        command.arg(serde_json::to_string(&args).expect("JSON"));
        let parse =
            |text: &str| serde_json::from_str(text).unwrap_or_else(|_| Line::Failed(text.into()));
        Writer {
            process: Child::start(&mut command, parse),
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

    /// Records an output line.
    fn record(&mut self, line: &Line) {
        match *line {
            Line::Open(opened) => self.opened = Some(opened),
            Line::Acknowledged { thread, version, is_change } => {
                match self.writes[thread as usize].next() {
                    Some(Call::Compact(_)) => self.compacted = self.compacted.max(version),
                    Some(call) if is_change => self.acknowledged.push((version, call.ops())),
                    _ => {}
                }
            }
            Line::Stored(version) => self.stored = version,
            Line::Answer(ref hex) => self.record_sent(&words::hex(hex).expect("hex")),
            Line::Closed => self.is_closed = true,
            Line::Failed(ref text) => panic!("{text}"),
        }
    }

    fn record_sent(&mut self, message: &[u8]) {
        if message.is_empty() {
            return;
        }
        let message = Message::decode(message).expect("a valid message");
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
    }

    /// Returns each thread's first unacknowledged write, which may or may not have taken effect.
    pub(crate) fn attempts(&mut self) -> impl Iterator<Item = Vec<Op>> {
        let calls = self.writes.iter_mut().filter_map(Iterator::next);
        calls.map(|call| call.ops()).filter(|ops| !ops.is_empty())
    }

    /// Sends the process a Syn from `peer`.
    pub(crate) fn send_syn(&mut self, peer: &mut Host) {
        let message = peer.initiate(BUDGET).expect("a valid budget");
        self.process.send(&format!("receive {}", words::digits(&message)));
    }

    /// Waits for the next output line, and records it. Returns `None` after the timeout.
    pub(crate) fn listen(&mut self, timeout: Duration) -> Option<Line> {
        let line = self.process.lines.recv_timeout(timeout);
        assert!(line != Err(RecvTimeoutError::Disconnected), "the process exited unexpectedly");
        line.ok().inspect(|line| self.record(line))
    }

    /// Runs a round between `peer`, as the initiator, and the process.
    pub(crate) fn gossip(&mut self, peer: &mut Host) {
        self.send_syn(peer);
        loop {
            let Line::Answer(hex) = self.listen(TIMEOUT).expect("an answer") else { continue };
            if hex.is_empty() {
                return;
            }
            let answer = peer.receive(&words::hex(&hex).expect("hex"), BUDGET);
            let Some(message) = answer.expect("a valid message").message else { return };
            self.process.send(&format!("receive {}", words::digits(&message)));
        }
    }

    /// Runs rounds until the copy at `peer` matches the map that the process recovered.
    pub(crate) fn sync_peer(&mut self, peer: &mut Host, opened: Opened) {
        let copy = |peer: &Host| peer.participant(ID).map(Copy::of);
        for _ in 0..MAX_ROUNDS {
            // A participant that has not written anything is not gossiped.
            let is_unknown = opened.max_version == 0;
            let is_equal = |copy: Copy| copy.fingerprint() == opened.fingerprint;
            if is_unknown || copy(peer).is_some_and(is_equal) {
                return;
            }
            self.gossip(peer);
        }
        let (id, reached) = (peer.id().escape_ascii(), copy(peer).map(|copy| copy.max_version));
        panic!("{id} holds a copy at version {reached:?} that differs from {opened:?}");
    }

    /// Tells the process to close its host, and waits for it to exit.
    pub(crate) fn close(&mut self) {
        self.is_closing = true;
        self.process.send("close");
        self.record_rest();
        assert!(self.is_closed, "the process does not close its host");
    }

    /// Kills the process, and records its remaining output.
    pub(crate) fn kill(&mut self) {
        self.process.kill();
        self.record_rest();
    }

    fn record_rest(&mut self) {
        while let Ok(line) = self.process.lines.recv() {
            self.record(&line);
        }
    }
}
