//! The *card* of a member that has a gossiper: a short text that is gossiped with the member's map.
//! It has the member's address, a *doubt* for each other member that has not answered it, and what
//! [`relays`](super::relays) need.
//!
//! ```text
//! gossiper <address in hexadecimal> <failure timeout in milliseconds> <bytes per second>?
//! version <version of plasmid>
//! doubts <tag in hexadecimal> ...
//! relays <short id in hexadecimal> ...
//! misses <tag in hexadecimal>
//! stopped
//! limit <name> <value>
//! ```

use alloc::string::ToString;
use alloc::vec::Vec;
use core::fmt;

use crate::error::Error;
use crate::gossiper::config::{MAX_TIMEOUT_MS, check_address};
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::state::view::View;
use crate::wire::entry::Body;
use crate::wire::message::Message;
use crate::wire::short::{ShortId, keyed_hash};

/// This many doubts and relays fit on a card beside the longest address, and the version.
/// Lines with limits take the place of some doubts.
pub(super) const MAX_DOUBTS: usize = 200;
pub(super) const MAX_RELAYS: usize = 4;
pub(super) const DOUBT_BYTES: usize = 17;

/// A hash of a doubted member's id, generation and version. Any write by that member changes its
/// tag, and so refutes the doubt.
pub(super) type Tag = u64;

pub(super) fn tag_of(copy: &Replica) -> Tag {
    keyed_hash(copy.generation, copy.max_version, &copy.id)
}

pub(super) fn card_of(view: &View, copy: &Replica) -> Option<Card> {
    Card::parse(copy.log.card(&view.copies.hasher)?)
}

/// Whether the host lacks a part of a map, which can have the card. A new generation can come from
/// a peer that has none of its updates, and then shows no horizon.
pub(super) const fn is_arriving(copy: &Replica) -> bool {
    copy.max_version == 0 || copy.max_version < copy.horizon
}

/// Lets the host's card say that it has stopped, if the card is that of a gossiper.
pub(crate) fn announce_stop(host: &mut Host) -> Result<(), Error> {
    if let Some(card) = card_of(host.view(), host.data.own())
        && !card.is_stopped
    {
        host.hand_over();
        host.set_card(Card { is_stopped: true, ..card }.to_string().as_bytes())?;
        host.has_stopped = true;
    }
    Ok(())
}

/// Whether a message has the card with which its sender has stopped.
pub(super) fn tells_of_stop(message: &Message<'_>) -> bool {
    let own = message.updates().filter(|updates| updates.id == message.sender.id);
    own.flat_map(|updates| updates.entries).any(|entry| match entry.body {
        Body::Card(card) => Card::parse(card).is_some_and(|card| card.is_stopped),
        _ => false,
    })
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Card {
    pub(super) address: Vec<u8>,
    pub(super) timeout_ms: u64,
    /// The speed of the member's link. 0 is no limit.
    pub(super) bytes_per_second: u64,
    /// The members that have not answered the owner of the card, oldest first.
    pub(super) doubts: Vec<Tag>,
    /// The members that watch the owner of the card for those that cannot call it, oldest first.
    pub(super) relays: Vec<ShortId>,
    /// The [`miss_tag`](Card::miss_tag) of a live member that the owner of the card cannot call.
    pub(super) misses: Option<Tag>,
    /// Whether the member's host was closed. It has a file, so it may return.
    pub(super) is_stopped: bool,
}

impl Card {
    /// Returns `None` unless the card is that of a gossiper. Skips unknown lines and further words.
    pub(super) fn parse(card: &[u8]) -> Option<Card> {
        let text = core::str::from_utf8(card).ok()?;
        let words =
            |start| text.lines().find_map(|line| Some(line.strip_prefix(start)?.split(' ')));
        let mut head = words("gossiper ")?;
        let address = base16ct::mixed::decode_vec(head.next()?).ok()?;
        check_address(&address).ok()?;
        let timeout_ms = head.next()?.parse::<u64>().ok()?.min(MAX_TIMEOUT_MS);
        let bytes_per_second = head.next().and_then(|word| word.parse().ok()).unwrap_or(0);
        let numbers = |start| {
            let words = words(start).into_iter().flatten();
            words.filter_map(|word| u64::from_str_radix(word, 16).ok())
        };
        let doubts = numbers("doubts ").take(MAX_DOUBTS).collect();
        let relays = numbers("relays ").take(MAX_RELAYS).collect();
        let misses = numbers("misses ").next();
        let is_stopped = text.lines().any(|line| line == "stopped");
        Some(Card { address, timeout_ms, bytes_per_second, doubts, relays, misses, is_stopped })
    }

    /// A hash of the card's owner and its relays. A miss stops matching when the relays change.
    pub(super) fn miss_tag(&self, owner: ShortId) -> Tag {
        self.relays.iter().fold(owner, |tag, relay| keyed_hash(tag, *relay, b""))
    }
}

impl fmt::Display for Card {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "gossiper {:x}", base16ct::HexDisplay(&self.address))?;
        match self.bytes_per_second {
            0 => writeln!(f, " {}", self.timeout_ms)?,
            rate => writeln!(f, " {} {rate}", self.timeout_ms)?,
        }
        // A host writes only its own card, so the version is always that of this library.
        writeln!(f, "version {}", env!("CARGO_PKG_VERSION"))?;
        if self.is_stopped {
            return writeln!(f, "stopped");
        }
        write_line(f, "doubts", &self.doubts)?;
        write_line(f, "relays", &self.relays)?;
        write_line(f, "misses", self.misses.as_slice())
    }
}

/// Writes nothing if there are no numbers.
fn write_line(f: &mut fmt::Formatter<'_>, name: &str, numbers: &[u64]) -> fmt::Result {
    if numbers.is_empty() {
        return Ok(());
    }
    f.write_str(name)?;
    numbers.iter().try_for_each(|number| write!(f, " {number:x}"))?;
    writeln!(f)
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use super::*;
    use crate::gossiper::config::MAX_ADDRESS_BYTES;
    use crate::wire::entry::MAX_CARD_BYTES;

    #[test]
    fn the_fullest_card_fits() {
        let card = Card {
            address: vec![0xff; MAX_ADDRESS_BYTES],
            timeout_ms: MAX_TIMEOUT_MS,
            bytes_per_second: u64::MAX,
            doubts: vec![Tag::MAX; MAX_DOUBTS],
            relays: vec![ShortId::MAX; MAX_RELAYS],
            misses: Some(Tag::MAX),
            is_stopped: false,
        };
        let text = card.to_string();
        assert!(text.len() <= MAX_CARD_BYTES, "{}", text.len());
        assert_eq!(Card::parse(text.as_bytes()), Some(card));
    }
}
