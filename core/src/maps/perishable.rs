//! *Perishable* updates come in bulk and soon lose their worth. A gossip round sends other updates
//! first, may omit old perishable ones, and adds a [`Label`]. It never looks at their contents.
//!
//! They are the updates of the reserved keys that carry [messages](crate::Message).

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::ground::env::Env;
use crate::maps::catch_up::Sendable;
use crate::maps::copies::Copies;
use crate::wire::ages::{AgeLine, OmittedMessages};
use crate::wire::entry::Entry;
use crate::wire::extensions::Extensions;
use crate::wire::reserved::{changes_message_key, stamp_of};
use crate::wire::short::ShortId;

/// The number of updates that [`come_soon`] looks at.
const LOOK_AHEAD: usize = 64;

/// Old updates up to this total size are sent anyway: other hosts may get them only via the peer.
const MAX_CARRIED_BYTES: usize = 4096;

pub(crate) fn is_perishable(entry: &Entry<'_>) -> bool {
    changes_message_key(entry)
}

/// Whether one of the first `updates` is perishable.
pub(crate) fn come_soon(updates: &Sendable<'_>) -> bool {
    updates.clone().take(LOOK_AHEAD).any(|entry| is_perishable(&entry))
}

/// Whether some member may still fetch the perishable updates of a participant that has left.
pub(crate) fn are_awaited(copies: &Copies, short: ShortId) -> bool {
    copies.message_sender(short).is_some_and(|sender| sender.is_needed)
}

/// The perishable updates that a peer does not need.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cutoff {
    /// The minimum age of an update that can be omitted.
    pub(crate) age_us: u64,
    /// The highest version that can be omitted from the host's own map.
    pub(crate) own_version: u64,
}

/// Tells a peer how old the perishable updates of one map are, and which ones are omitted.
#[derive(Clone, Debug)]
pub(crate) struct Label(Box<AgeLine>);

impl Label {
    /// Whether the updates of a map after the version `from` need a label.
    pub(crate) fn is_needed(copies: &Copies, short: ShortId, from: u64) -> bool {
        copies.message_sender(short).is_some_and(|sender| from < sender.stamped)
    }

    /// Returns the label for a map's updates after the version `from`, if they need one.
    #[inline]
    pub(crate) fn new(copies: &Copies, env: &Env, short: ShortId, from: u64) -> Option<Self> {
        let sender = copies.message_sender(short).filter(|sender| from < sender.stamped)?;
        let omitted = sender.omitted.filter(|omitted| from < omitted.version);
        let clock = sender.clock.read(copies.senders.moment(env));
        Some(Label(Box::new(AgeLine { short, clock, omitted, gone: Vec::new() })))
    }

    /// The encoded size, in bytes.
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn to_line(&self) -> AgeLine {
        AgeLine::clone(&self.0)
    }

    /// Adds an empty section for labels to a gossip message, so that space is left for its header.
    pub(crate) fn reserve(extensions: &mut Extensions<'_>) {
        extensions.ages.get_or_insert_default();
    }

    /// Puts the `lines` of labels into the section that `reserve` has added.
    pub(crate) fn attach(extensions: &mut Extensions<'_>, lines: Vec<AgeLine>) {
        if let Some(ages) = &mut extensions.ages {
            ages.lines.splice(..0, lines);
        }
    }

    /// Returns the `updates` that remain after a `cutoff`, and notes what is omitted. Returns
    /// `None` if all of them should be sent.
    pub(crate) fn cut<'a>(
        &mut self,
        copies: &Copies,
        updates: Sendable<'a>,
        cutoff: Cutoff,
    ) -> Option<impl Iterator<Item = Entry<'a>>> {
        let line = &mut *self.0;
        let origin = copies.message_sender(line.short)?.origin;
        let highest = if line.short == copies.own_short() { cutoff.own_version } else { u64::MAX };
        let age_us = cutoff.age_us + 1000 * line.clock.lag_ms;
        let mut last = None;
        let mut len = 0;
        for entry in updates.clone() {
            let Some(stamp) = stamp_of(&entry) else { continue };
            if entry.version > highest || line.clock.age_us(stamp) < age_us {
                break;
            }
            len += entry.bytes.len();
            last = Some(OmittedMessages { origin, stamp, version: entry.version });
        }
        if len <= MAX_CARRIED_BYTES {
            return None;
        }
        let version = last?.version;
        if line.omitted.is_none_or(|omitted| omitted.version <= version) {
            line.omitted = last;
        }
        Some(updates.filter(move |entry| entry.version > version || !is_perishable(entry)))
    }
}
