//! Feeds hostile messages to read-only exchanges, and checks that none of them changes the host.

use std::time::Duration;

use plasmid_core::wire::{Cell, Kind, Message, cluster_hash};
use plasmid_core::{Exchange, Host, RefusedMessages, Rounds};

use crate::checksum;
use crate::craft::{Craft, digest, frames, prefixed, sketch, tag};
use crate::dump::Dump;
use crate::fuzz::choices::Choices;
use crate::fuzz::{grammar, host};
use crate::seeds::Coverage;

/// Everything about a host that a peer can change.
#[derive(Debug, PartialEq)]
struct Observed {
    dump: Dump,
    change_count: u64,
    /// The number of peers that have acknowledged anything.
    acked_by: u64,
    /// For each participant, its acknowledgement, its silence and the staleness of its copy.
    peers: Vec<(Option<u64>, Option<Duration>, Option<Duration>)>,
    refused: RefusedMessages,
    memory: u64,
}

impl Observed {
    fn of(host: &Host) -> Self {
        let peers = host.view().participants().into_iter();
        let peers = peers.map(|p| (host.acked_version(p.id()), p.last_heard(), p.staleness()));
        Observed {
            dump: Dump::of(host),
            change_count: host.change_count(),
            acked_by: host.acked_by(0),
            peers: peers.collect(),
            refused: host.refused_messages(),
            memory: host.memory(),
        }
    }
}

/// A hostile follower's connection to a host.
#[derive(Debug)]
pub struct Connection(Exchange);

impl Connection {
    /// Opens a read-only exchange with pushes, and sends the hello.
    pub fn new(host: &mut Host) -> Self {
        let mut exchange = host.read_only_exchange(Rounds::Many);
        exchange.enable_push(host);
        exchange.receive(host, &prefixed(&[0])).expect("a valid hello");
        Connection(exchange)
    }

    /// Sends a message, and returns whether the host has accepted it. Asserts that the host is
    /// unchanged, and that its answer is well-formed.
    pub fn send(&mut self, host: &mut Host, message: &[u8]) -> bool {
        let before = Observed::of(host);
        let is_accepted = self.0.receive(host, &prefixed(message)).is_ok();
        self.0.push(host);
        let sent = self.0.transmit(usize::MAX);
        frames(&sent)
            .into_iter()
            .filter(|frame| frame.len() > 1)
            .for_each(host::assert_well_formed);
        assert_eq!(Observed::of(host), before, "a follower has changed the host");
        is_accepted
    }
}

/// Sends one message on a new connection, in a place where its kind is due. An Ack is sent both as
/// the answer to a request and as a push. Returns whether the host has accepted it in the round.
pub fn deliver(host: &mut Host, message: &[u8]) -> bool {
    let decoded = Message::decode(message).ok().filter(|message| message.kind == Kind::Ack);
    let Some(mut push) = decoded else {
        return Connection::new(host).send(host, message);
    };
    let syn = || Craft::new(1, cluster_hash(b""));
    let mut connection = Connection::new(host);
    let announcement = syn().section(tag::DIGEST, &digest(&[])).section(tag::FEATURES, &[1]);
    connection.send(host, &announcement.finish());
    push.skipped = vec![(tag::PUSH, &[0])];
    connection.send(host, &push.encode());

    // The host cannot decode this sketch, so it sends a request.
    let mut connection = Connection::new(host);
    let cells = sketch(&[Cell { sum: 1, places: 2, checks: 3 }]);
    connection.send(host, &syn().section(tag::SKETCH, &cells).finish());
    connection.send(host, message)
}

/// Connects one host to a series of hostile followers.
pub fn run(pick: &mut Choices) -> Coverage {
    let (mut host, mut coverage) = (host::target(pick), Coverage::new());
    host.set_relaying(pick.bool());
    if pick.bool() {
        host.tick(Duration::from_secs(1000));
    }
    let mut connection = Connection::new(&mut host);
    while !pick.is_exhausted() {
        let (kind, mut message) = match pick.u8(..8) {
            0 => ("accepted garbage", pick.bytes(100)),
            1..4 => ("accepted Syns", grammar::announcement(pick, 1)),
            4..6 => ("accepted Acks", grammar::message_of_kind(pick, 3)),
            _ => ("accepted pushes", grammar::any_push(pick)),
        };
        checksum::fix_checksum(&mut message);
        if connection.send(&mut host, &message) {
            *coverage.entry(kind).or_default() += 1;
        } else {
            connection = Connection::new(&mut host);
        }
    }
    coverage
}
