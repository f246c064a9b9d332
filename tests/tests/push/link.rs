//! A stream between two hosts, whose messages a test moves and inspects.

use plasmid_core::wire::Message;
use plasmid_core::{Config, Exchange, Host, Mode, Process, Rounds, Stream};
use plasmid_tests::craft::{frames, tag};
use plasmid_tests::world::map_of;

/// The index of the initiator, whose id is `a`.
pub(crate) const A: usize = 0;
/// The index of the responder, whose id is `b`.
pub(crate) const B: usize = 1;
/// Both directions, as (sender, receiver).
pub(crate) const DIRECTIONS: [(usize, usize); 2] = [(A, B), (B, A)];

pub(crate) fn host(id: &str, config: Config) -> Host {
    let nonce = id.bytes().map(u64::from).sum();
    Host::new(id.as_bytes(), Process { generation: 1, nonce, seed: nonce }, config).expect("an id")
}

pub(crate) fn set(host: &mut Host, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    host.set(key.as_ref(), value.as_ref()).expect("within the limits");
}

pub(crate) fn set_shared(host: &mut Host, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    host.set_shared(key.as_ref(), value.as_ref(), None).expect("within the limits");
}

/// Sets `count` different keys.
pub(crate) fn set_many(host: &mut Host, count: usize, value: impl AsRef<[u8]>) {
    (0..count).for_each(|n| set(host, n.to_string(), &value));
}

/// Returns the body of a section that the decoder skips, from an unpacked message.
pub(crate) fn section(frame: &[u8], tag: u64) -> Option<&[u8]> {
    let message = Message::decode(frame).ok()?;
    message.skipped.iter().find(|section| section.0 == tag).map(|section| section.1)
}

pub(crate) fn is_push(frame: &[u8]) -> bool {
    section(frame, tag::PUSH).is_some()
}

pub(crate) struct Link {
    pub(crate) hosts: [Host; 2],
    pub(crate) stream: Stream,
    pub(crate) exchange: Exchange,
}

impl Link {
    /// Connects two hosts, without pushes.
    pub(crate) fn new(hosts: [Host; 2], rounds: Rounds, mode: Mode) -> Link {
        let (stream, exchange) = (hosts[A].create_stream(rounds, mode), hosts[B].exchange(rounds));
        Link { hosts, stream, exchange }
    }

    /// Connects two hosts with the default options, without pushes.
    pub(crate) fn plain(rounds: Rounds, mode: Mode) -> Link {
        Link::new(["a", "b"].map(|id| host(id, Config::default())), rounds, mode)
    }

    /// Returns a link that is ready for pushes.
    pub(crate) fn agreed() -> Link {
        Link::agreed_with([Config::default(), Config::default()])
    }

    pub(crate) fn agreed_with([a, b]: [Config; 2]) -> Link {
        let mut link = Link::new([host("a", a), host("b", b)], Rounds::Many, Mode::PushPull);
        link.enable(A);
        link.enable(B);
        link.round();
        link
    }

    pub(crate) fn enable(&mut self, end: usize) {
        match end {
            A => self.stream.enable_push(&mut self.hosts[A]),
            _ => self.exchange.enable_push(&mut self.hosts[B]),
        }
    }

    /// Lets an end push, and returns up to `max` of its bytes.
    pub(crate) fn transmit(&mut self, from: usize, max: usize) -> Vec<u8> {
        let host = &mut self.hosts[from];
        if from == A {
            self.stream.push(host);
            self.stream.transmit(host, max)
        } else {
            self.exchange.push(host);
            self.exchange.transmit(max)
        }
    }

    pub(crate) fn receive(&mut self, to: usize, bytes: &[u8]) {
        let result = match to {
            A => self.stream.receive(&mut self.hosts[A], bytes),
            _ => self.exchange.receive(&mut self.hosts[B], bytes),
        };
        result.expect("valid bytes");
    }

    /// Transmits once from an end, delivers the bytes, and returns their frames.
    pub(crate) fn send(&mut self, from: usize) -> Vec<Vec<u8>> {
        let bytes = self.transmit(from, usize::MAX);
        self.receive(1 - from, &bytes);
        frames(&bytes).into_iter().map(Vec::from).collect()
    }

    /// Transmits from an end until it has nothing left, and returns the bytes without delivering.
    pub(crate) fn drain(&mut self, from: usize) -> Vec<u8> {
        let chunks = std::iter::repeat_with(|| self.transmit(from, usize::MAX));
        chunks.take_while(|chunk| !chunk.is_empty()).flatten().collect()
    }

    /// Moves messages until both ends are silent, and returns them.
    pub(crate) fn settle(&mut self) -> Vec<Vec<u8>> {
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
    pub(crate) fn settle_rounds(&mut self) -> u64 {
        let before = self.stream.rounds();
        self.settle();
        self.stream.rounds() - before
    }

    pub(crate) fn round(&mut self) -> Vec<Vec<u8>> {
        self.stream.gossip();
        self.settle()
    }

    /// Whether the other host has the current generation and values of the host `from`.
    pub(crate) fn has_arrived(&self, from: usize) -> bool {
        let (owner, reader) = (self.hosts[from].view(), self.hosts[1 - from].view());
        let generation = reader.participant(owner.id()).map(|copy| copy.generation());
        generation.is_none_or(|generation| generation == owner.generation())
            && map_of(owner, owner.id()) == map_of(reader, owner.id())
            && owner.shared_entries() == reader.shared_entries()
    }

    /// Asserts that a new write arrives in exactly one message, which gets no answer.
    #[track_caller]
    pub(crate) fn assert_pushes(&mut self, from: usize) {
        let value = self.hosts[from].change_count().to_string();
        set(&mut self.hosts[from], "probe", value);
        self.assert_one_push(from);
    }

    /// Asserts that the pending changes arrive in exactly one message, which gets no answer.
    #[track_caller]
    pub(crate) fn assert_one_push(&mut self, from: usize) {
        assert!(!self.has_arrived(from));
        assert_eq!(self.send(from).len(), 1);
        assert!(self.has_arrived(from));
        assert_eq!(self.settle().len(), 0);
    }

    /// Asserts that a new write is not sent.
    #[track_caller]
    pub(crate) fn assert_silent(&mut self, from: usize) {
        set(&mut self.hosts[from], "unsent", "v");
        assert_eq!(self.settle().len(), 0);
    }
}
