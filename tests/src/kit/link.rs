//! A stream between two hosts, whose messages a test moves and inspects.

use std::borrow::BorrowMut;

use plasmid_core::internal::Pusher;
use plasmid_core::{Config, Error, Exchange, Host, Mode, Rounds, Stream};

use super::hosts::{host, host_with, set};
use crate::craft::frames;
use crate::world::map_of;

/// The index of the initiator.
pub const A: usize = 0;
/// The index of the responder.
pub const B: usize = 1;
/// Both directions, as (sender, receiver).
pub const DIRECTIONS: [(usize, usize); 2] = [(A, B), (B, A)];

/// Runs one round on a new stream that `a` opens. Returns the messages of each end.
pub fn stream_round(a: &mut Host, b: &mut Host, mode: Mode) -> [Vec<Vec<u8>>; 2] {
    Link::new([a, b], Rounds::One, mode).finish(|_| ())
}

/// Two hosts, owned or borrowed, with the ends of a stream.
pub struct Link<H = Host> {
    /// The initiator and the responder.
    pub hosts: [H; 2],
    /// The initiator's end.
    pub stream: Stream,
    /// The responder's end.
    pub exchange: Exchange,
}

impl<H: BorrowMut<Host>> Link<H> {
    /// Connects two hosts, without pushes.
    pub fn new(hosts: [H; 2], rounds: Rounds, mode: Mode) -> Self {
        let stream = hosts[A].borrow().create_stream(rounds, mode);
        let exchange = hosts[B].borrow().exchange(rounds);
        Link { hosts, stream, exchange }
    }

    /// Enables pushes at one end.
    pub fn enable(&mut self, end: usize) {
        match end {
            A => self.stream.enable_push(self.hosts[A].borrow_mut()),
            _ => self.exchange.enable_push(self.hosts[B].borrow_mut()),
        }
    }

    /// Enables pushes at both ends.
    pub fn with_pushes(mut self) -> Self {
        self.enable(A);
        self.enable(B);
        self
    }

    /// Enables pushes and receipts at both ends.
    pub fn with_receipts(self) -> Self {
        let mut link = self.with_pushes();
        link.pusher(A).offer_receipts();
        link.pusher(B).offer_receipts();
        link
    }

    /// The pusher of an end that has enabled pushes.
    pub fn pusher(&mut self, end: usize) -> &mut Pusher {
        let pusher = if end == A {
            self.stream.end().pusher_mut()
        } else {
            self.exchange.end().pusher_mut()
        };
        pusher.expect("pushes are enabled")
    }

    /// Lets an end push, and returns up to `max` of its bytes.
    pub fn transmit(&mut self, from: usize, max: usize) -> Vec<u8> {
        let host = self.hosts[from].borrow_mut();
        if from == A {
            self.stream.push(host);
            self.stream.transmit(host, max)
        } else {
            self.exchange.push(host);
            self.exchange.transmit(max)
        }
    }

    /// Delivers bytes to an end.
    pub fn receive(&mut self, to: usize, bytes: &[u8]) {
        self.try_receive(to, bytes).expect("valid bytes");
    }

    /// Like [`receive`](Link::receive), but returns an error.
    pub fn try_receive(&mut self, to: usize, bytes: &[u8]) -> Result<(), Error> {
        match to {
            A => self.stream.receive(self.hosts[A].borrow_mut(), bytes),
            _ => self.exchange.receive(self.hosts[B].borrow_mut(), bytes),
        }
    }

    /// Transmits once from an end, delivers the bytes, and returns their frames.
    pub fn send(&mut self, from: usize) -> Vec<Vec<u8>> {
        let bytes = self.transmit(from, usize::MAX);
        self.receive(1 - from, &bytes);
        frames(&bytes).into_iter().map(Vec::from).collect()
    }

    /// Transmits from an end until it has nothing left, and returns the bytes without delivering.
    pub fn drain(&mut self, from: usize) -> Vec<u8> {
        let chunks = std::iter::repeat_with(|| self.transmit(from, usize::MAX));
        chunks.take_while(|chunk| !chunk.is_empty()).flatten().collect()
    }

    /// Moves messages until both ends are silent, and returns them.
    pub fn settle(&mut self) -> Vec<Vec<u8>> {
        let mut all = Vec::new();
        for _ in 0..200 {
            let frames = [self.send(A), self.send(B)].concat();
            if frames.is_empty() {
                return all;
            }
            all.extend(frames);
        }
        panic!("the ends never fall silent");
    }

    /// Like `settle`, but returns the number of rounds that this has completed.
    pub fn settle_rounds(&mut self) -> u64 {
        let before = self.stream.rounds();
        self.settle();
        self.stream.rounds() - before
    }

    /// Runs the only round, and calls `between` after each answer. Returns the messages of each
    /// end, without its hello.
    pub fn finish(mut self, mut between: impl FnMut(&mut [H; 2])) -> [Vec<Vec<u8>>; 2] {
        let mut sent = [Vec::new(), Vec::new()];
        for _ in 0..200 {
            sent[A].extend(self.send(A));
            sent[B].extend(self.send(B));
            between(&mut self.hosts);
            if self.stream.is_finished() && self.exchange.is_finished() {
                return sent.map(|mut frames| frames.split_off(1));
            }
        }
        panic!("the round does not end");
    }

    /// Runs one of many rounds, and returns its frames.
    pub fn round(&mut self) -> Vec<Vec<u8>> {
        self.stream.gossip();
        self.settle()
    }
}

impl Link {
    /// Connects the hosts `a` and `b`, without pushes.
    pub fn plain(rounds: Rounds, mode: Mode) -> Link {
        Link::new(["a", "b"].map(host), rounds, mode)
    }

    /// Returns a link that is ready for pushes.
    pub fn agreed() -> Link {
        Link::agreed_with([Config::default(), Config::default()])
    }

    /// Like [`agreed`](Link::agreed), with options for each host.
    pub fn agreed_with([a, b]: [Config; 2]) -> Link {
        let hosts = [host_with("a", a), host_with("b", b)];
        let mut link = Link::new(hosts, Rounds::Many, Mode::PushPull).with_pushes();
        link.round();
        link
    }

    /// Whether the other host has the current generation and values of the host `from`.
    pub fn has_arrived(&self, from: usize) -> bool {
        let (owner, reader) = (self.hosts[from].view(), self.hosts[1 - from].view());
        let generation = reader.participant(owner.id()).map(|copy| copy.generation());
        generation.is_none_or(|generation| generation == owner.generation())
            && map_of(owner, owner.id()) == map_of(reader, owner.id())
            && owner.shared_entries() == reader.shared_entries()
    }

    /// Asserts that a new write arrives in exactly one message, which gets no answer.
    #[track_caller]
    pub fn assert_pushes(&mut self, from: usize) {
        let value = self.hosts[from].change_count().to_string();
        set(&mut self.hosts[from], "probe", value);
        self.assert_one_push(from);
    }

    /// Asserts that the pending changes arrive in exactly one message, which gets no answer.
    #[track_caller]
    pub fn assert_one_push(&mut self, from: usize) {
        assert!(!self.has_arrived(from));
        assert_eq!(self.send(from).len(), 1);
        assert!(self.has_arrived(from));
        assert_eq!(self.settle().len(), 0);
    }

    /// Asserts that a new write is not sent.
    #[track_caller]
    pub fn assert_silent(&mut self, from: usize) {
        set(&mut self.hosts[from], "unsent", "v");
        assert_eq!(self.settle().len(), 0);
    }
}
