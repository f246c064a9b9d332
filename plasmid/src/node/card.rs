//! The card: membership data that each node publishes to all other nodes.
//!
//! A card is replicated with the host's map, but is hidden from programs. It is line-based text, so
//! that later versions can add new kinds of lines:
//!
//! ```text
//! version 0.2.0                  the version of plasmid that the node runs
//! at 10.0.0.7:7527               the node accepts connections here; preferred address first
//! also 7527                      and on this port of these addresses, while no other node wants it
//! named 7527 7530                nodes of its machine have named these default ports in `listen`
//! mapped 5f0c2a91                the shared memory that the node uses: see `Mapped`
//! push                           the card is that of a node, which accepts and forwards pushes
//! starting                       the node does not have the cluster's state yet: see `Phase`
//! fetching                       it receives that state from another machine, which takes a while
//! impaired                       it has lately stalled or refused an update, and ranks last
//! limit value_bytes 100          this limit of the node differs from the default
//! stopped                        the node was closed, and keeps its state in a file
//! ```
//!
//! The lines about [its place](place) and about [liveness](lines) follow.

mod crowd;
pub(crate) mod lines;
pub(crate) mod mapped;
pub(crate) mod place;
pub(crate) mod tag;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::SocketAddr;

pub(crate) use crate::node::card::lines::{Cause, Lines, MAX_HEARD};

use plasmid_core::internal::limit_lines;

use crate::node::card::mapped::Mapped;
use crate::node::card::place::Place;

/// The maximum number of addresses on a card. Any further ones are ignored.
pub(crate) const MAX_ADDRESSES: usize = 4;

/// The maximum size of an encoded card.
const MAX_BYTES: usize = 4096;

/// How far a node has come in finding the state of its cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Some seed or local port has given no answer yet.
    Starting,
    /// The node has found only nodes that are starting too. It waits for the end of their search.
    Searched,
    /// The node has the state of its machine, but has no seeds that could lead to more.
    Unseeded,
    /// The node has the cluster's state.
    #[default]
    Ready,
}

impl Phase {
    /// Whether the node has ended its search.
    pub(crate) const fn is_settled(self) -> bool {
        matches!(self, Phase::Unseeded | Phase::Ready)
    }

    const fn line(self) -> &'static str {
        match self {
            Phase::Starting => "starting\n",
            Phase::Searched => "searched\n",
            Phase::Unseeded => "unseeded\n",
            Phase::Ready => "",
        }
    }
}

/// The membership data that a node publishes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Card {
    /// The addresses at which the node accepts connections, in order of preference.
    pub(crate) addresses: Vec<SocketAddr>,
    /// A further port, which the node can give up at any time.
    pub(crate) borrowed_port: Option<u16>,
    /// The ports that nodes of this machine have set in `listen`. No other node may borrow them.
    pub(crate) named_ports: BTreeSet<u16>,
    /// The node's shared memory. `None` on the card of a host without a node.
    pub(crate) mapped: Option<Mapped>,
    /// Whether the card is that of a node, which the line `push` says. Gossipers have cards too.
    pub(crate) is_of_node: bool,
    /// Whether the node was closed and may resume from its file.
    pub(crate) is_stopped: bool,
    pub(crate) place: Place,
    /// The generation of the first node in an unbroken series of nodes on this machine. With the
    /// port, it determines the identity under which a node adds to cluster-wide totals.
    pub(crate) founder: Option<u64>,
    pub(crate) liveness: Lines,
    pub(crate) phase: Phase,
    pub(crate) is_fetching: bool,
    pub(crate) is_impaired: bool,
    /// The names and values of the node's limits that differ from the defaults.
    pub(crate) limits: Vec<(String, u64)>,
}

impl Card {
    /// Parses a card, skipping unknown and malformed lines.
    pub(crate) fn parse(text: &[u8]) -> Card {
        let mut card = Card::default();
        for line in String::from_utf8_lossy(text).lines() {
            let words: Vec<&str> = line.split(' ').collect();
            match words[..] {
                ["at", address] if card.addresses.len() < MAX_ADDRESSES => {
                    card.addresses.extend(address.parse::<SocketAddr>());
                }
                ["also", port] => card.borrowed_port = port.parse().ok(),
                ["named", ref ports @ ..] => {
                    card.named_ports.extend(ports.iter().flat_map(|port| port.parse::<u16>()));
                }
                ["mapped", word] => card.mapped = Mapped::parse(word),
                ["founder", generation] => card.founder = generation.parse().ok(),
                ["push"] => card.is_of_node = true,
                ["stopped"] => card.is_stopped = true,
                ["limit", name, value] => {
                    card.limits.extend(value.parse().map(|value| (name.to_owned(), value)));
                }
                ["starting"] => card.phase = Phase::Starting,
                ["fetching"] => card.is_fetching = true,
                ["impaired"] => card.is_impaired = true,
                ["searched"] => card.phase = Phase::Searched,
                ["unseeded"] => card.phase = Phase::Unseeded,
                _ => {
                    card.place.parse(&words);
                    card.liveness.parse(&words);
                }
            }
        }
        card
    }

    /// Encodes the card of this node.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut text = format!("version {}\n", env!("CARGO_PKG_VERSION"));
        // Writing to a string cannot fail.
        for address in &self.addresses {
            let _ = writeln!(text, "at {address}");
        }
        if let Some(port) = self.borrowed_port {
            let _ = writeln!(text, "also {port}");
        }
        if !self.named_ports.is_empty() {
            let ports = Vec::from_iter(self.named_ports.iter().map(u16::to_string));
            let _ = writeln!(text, "named {}", ports.join(" "));
        }
        if let Some(mapped) = self.mapped {
            let _ = writeln!(text, "mapped {mapped}");
        }
        if self.is_of_node {
            text.push_str("push\n");
        }
        if self.is_stopped {
            text.push_str("stopped\n");
        }
        text.push_str(self.phase.line());
        if self.is_fetching {
            text.push_str("fetching\n");
        }
        if self.is_impaired {
            text.push_str("impaired\n");
        }
        text += &limit_lines(&self.limits);
        self.place.encode(&mut text);
        if let Some(generation) = self.founder {
            let _ = writeln!(text, "founder {generation}");
        }
        self.liveness.encode(&mut text, MAX_BYTES);
        text.into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::tag::{TAG_LEN, Tag};
    use super::*;

    #[test]
    fn a_card_round_trips() {
        let addresses = ["10.0.0.7:7527", "[fd00::7]:80"].map(|text| text.parse().expect(text));
        let hears = vec![Tag(0), Tag::of(b"web-3", 1), Tag((1 << 42) - 1)];
        let reports = [Cause::Refused, Cause::Closed, Cause::Silent].map(|cause| (cause, Tag(7)));
        let liveness = Lines {
            incarnation: Some(9),
            timeout: Some(Duration::from_secs(30)),
            hears,
            reports: reports.into(),
            vouches: vec![Tag(8)],
            crowd: None,
        };
        let mut card = Card { addresses: addresses.to_vec(), liveness, ..Card::default() };
        card.is_of_node = true;
        card.is_stopped = true;
        card.limits = vec![("value_bytes".to_owned(), 100)];
        card.borrowed_port = Some(7527);
        let zone = Some("eu-1a".into());
        card.place = Place { zone, is_preferred: true, is_open: true, ..Place::on(b"one") };
        for phase in [Phase::Starting, Phase::Searched, Phase::Unseeded, Phase::Ready] {
            card.phase = phase;
            card.is_impaired = phase.is_settled();
            assert_eq!(Card::parse(&card.encode()), card);
        }
        for mapped in [Mapped::Nothing, Mapped::Failed, Mapped::ring(7)] {
            card.mapped = Some(mapped);
            card.named_ports = BTreeSet::from_iter([7527, 7530]);
            assert_eq!(Card::parse(&card.encode()), card);
        }
        assert_eq!(Card::parse(b""), Card::default());
    }

    #[test]
    fn a_card_omits_reports_beyond_its_size_limit() {
        let hears = (0..400).map(Tag).collect();
        let reports = (0..1000).map(|life| (Cause::Closed, Tag(life))).collect();
        let liveness = Lines { hears, reports, ..Lines::default() };
        let text = Card { liveness: liveness.clone(), ..Card::default() }.encode();
        assert!((MAX_BYTES - TAG_LEN + 1..=MAX_BYTES).contains(&text.len()), "{}", text.len());
        let read = Card::parse(&text).liveness;
        assert_eq!(read.hears, liveness.hears);
        assert!(read.reports.len() > 100 && liveness.reports.starts_with(&read.reports));
    }

    #[test]
    fn unknown_and_malformed_lines_are_skipped() {
        let text = b"at nowhere\nat 10.0.0.7:7527\nrack a\nlost 77 1 1\nlife 7 1\n\xff\n";
        let addresses = vec!["10.0.0.7:7527".parse().expect("an address")];
        assert_eq!(Card::parse(text), Card { addresses, ..Card::default() });
        assert_eq!(Card::parse(b"zone \x1b[2J\nmachine 1234567890abc\n"), Card::default());
        assert_eq!(Card::parse(b"hears 12~4567000000100\n").liveness.hears, [Tag(1)]);
    }
}
