//! The invariants that hold after every hostile message, however it arrives.

use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Error, Host, Participant, RefusedMessages, Status};

use crate::craft::{sections, tag};
use crate::dump::{Copy, Dump};
use crate::memory;

/// The memory that any message may need, in bytes. A sketch of the host has 72 KiB. The host builds
/// one, and copy-on-write or a scope can add another.
const MEMORY: usize = 160 << 10;

/// Hosts accept writes up to a year ahead of a clock that these tests also set back by minutes.
const ALMOST_A_YEAR_MS: u64 = 364 * 24 * 3_600_000;

/// Calls `deliver`, which passes `message` to the host, and asserts the invariants:
///
/// * The memory use is bounded.
/// * An error changes nothing.
/// * The host's own map is unchanged.
/// * The versions of copies and shared keys do not decrease.
///
/// # Errors
///
/// The error of `deliver`.
pub fn guard<T>(
    host: &mut Host,
    message: &[u8],
    deliver: impl FnOnce(&mut Host) -> Result<T, Error>,
) -> Result<T, Error> {
    let (before, forgotten) = (Dump::of(host), host.view().forgotten());
    let ahead = own_keys_ahead(host);
    let (result, peak) = memory::measure(|| deliver(host));
    assert!(peak <= 16 * message.len() + MEMORY, "peak memory of {peak} bytes");
    let after = Dump::of(host);
    // A stream fails on a Syn with the host's own id, but the host has handled that message.
    let is_twin = matches!(result, Err(Error::Malformed("the peer has the same id as this host")));
    assert!(result.is_ok() || is_twin || after == before, "an error has changed the host");
    for (id, old) in &before.copies {
        let new = after.copies.get(id);
        if id == host.id() {
            // A message can cause a new generation, and can evict a host that has left.
            let new = new.map(|new| Copy { generation: old.generation, ..new.clone() });
            let is_same = new.as_ref() == Some(old);
            assert!(is_same || old.status != Status::Present, "the own map has changed");
        } else {
            let reached = |it: &Copy| (it.generation, it.status == Status::Evicted, it.max_version);
            let is_monotonic = new.is_some_and(|new| reached(new) >= reached(old));
            let may_be_forgotten = host.view().forgotten() > forgotten;
            let is_excused = || may_be_forgotten || may_displace(host, &before, message);
            assert!(is_monotonic || is_excused(), "{} went back", id.escape_ascii());
        }
    }
    for (key, (version, _)) in &before.shared {
        // A host accepts an older write after it has forgotten a delete, or set a value aside.
        // Excuse: A trusted transport.
        let may_go_back = || host.config().remembered == 1 || has(message, tag::OBJECTIONS);
        let is_monotonic = after.shared.get(key).is_none_or(|after| after.0 >= *version);
        let is_allowed = is_monotonic || may_go_back() || ahead.contains(key);
        assert!(is_allowed, "{} went back", key.escape_ascii());
    }
    result
}

/// Returns the keys that the host has written above a forged version at its limit. Such a write is
/// too far ahead, so the host's next one replaces it with a lower version.
fn own_keys_ahead(host: &Host) -> Vec<Vec<u8>> {
    let view = host.view();
    let limit_ms = view.now().map_or(0, |now| now.as_millis() as u64) + ALMOST_A_YEAR_MS;
    let ahead = view.shared_writes().filter(|it| it.writer == host.id() && it.time_ms > limit_ms);
    ahead.map(|it| it.key.to_vec()).collect()
}

/// Returns whether a host at its limit may forget a participant, to admit the sender of `message`.
fn may_displace(host: &Host, before: &Dump, message: &[u8]) -> bool {
    Message::decode(message).is_ok_and(|message| {
        let counts =
            |(id, it): &(&Vec<u8>, &Copy)| it.status == Status::Present || *id == host.id();
        let present = before.copies.iter().filter(counts);
        let most = present.count() + message.updates().count();
        let has_sender = message.updates().any(|updates| updates.id == message.sender.id);
        has_sender && most as u64 > host.config().limits.participants
    })
}

/// Returns whether `message` is valid, and has a section.
pub fn has(message: &[u8], tag: u64) -> bool {
    Message::decode(message).is_ok() && sections(message).contains_key(&tag)
}

/// Delivers a datagram under the [`guard`], and asserts that the answer is well-formed and within
/// the budget. Returns whether the host has accepted the datagram.
pub fn datagram(host: &mut Host, message: &[u8], budget: usize) -> bool {
    let Ok(answer) = guard(host, message, |host| host.receive(message, budget)) else {
        return false;
    };
    well_formed(message);
    if let Some(answer) = answer.message {
        assert!(answer.len() <= budget, "the answer exceeds its budget");
        well_formed(&answer);
    }
    true
}

/// Asserts that a message decodes, and encodes to the same bytes.
pub fn well_formed(bytes: &[u8]) -> Message<'_> {
    let message = Message::decode(bytes).expect("a valid message");
    assert_eq!(message.encode(), bytes);
    // Programs read this section, and no host does.
    assert!(message.time_ms().is_none_or(|_| has(bytes, tag::TIME)));
    message
}

/// Everything about a host that a peer can change, and a follower cannot.
#[derive(Debug, PartialEq)]
pub struct Observed {
    dump: Dump,
    /// The numbers of changes, of peers that have acknowledged anything, and of bytes in memory.
    counts: [u64; 3],
    /// For each participant, its acknowledgement, its silence and the staleness of its copy.
    peers: Vec<(Option<u64>, Option<Duration>, Option<Duration>)>,
    refused: RefusedMessages,
}

impl Observed {
    /// Captures the state of `host`.
    pub fn of(host: &Host) -> Self {
        let peer =
            |it: Participant<'_>| (host.acked_version(it.id()), it.last_heard(), it.staleness());
        Observed {
            dump: Dump::of(host),
            counts: [host.change_count(), host.acked_by(0), host.memory()],
            peers: host.view().participants().into_iter().map(peer).collect(),
            refused: host.refused_messages(),
        }
    }
}
