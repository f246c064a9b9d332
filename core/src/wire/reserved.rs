//! The *reserved keys* of a map, in which the library carries data of its own.
//!
//! Readers do not see them, they have no history, and they do not count as keys. In a map that has
//! the [`MARKER`], their values also remain after the map's owner has left the cluster.

use crate::wire::ages::MessageStamp;
use crate::wire::entry::{Body, Entry, Op};
use crate::wire::reader::Reader;

/// A reserved key.
pub(crate) type Key = [u8; 12];

pub(crate) const PREFIX: [u8; 8] = *b"\0plasmid";

/// The key that a map has from its first use of any reserved key.
pub(crate) const MARKER: Key = *b"\0plasmidlast";

/// The key that a host writes before its program first sends a message to other members. It names
/// the sending process, and says how long the messages are kept.
pub(crate) const HEADER: Key = *b"\0plasmidfrom";

#[inline(always)]
pub(crate) fn is_reserved(key: &[u8]) -> bool {
    key.len() == size_of::<Key>() && key.starts_with(&PREFIX)
}

/// Returns the key and the value, if an entry sets one reserved key.
pub(crate) fn set_by<'a>(entry: &Entry<'a>) -> Option<(&'a [u8], &'a [u8])> {
    match entry.body {
        Body::One(Op { key, value }) if is_reserved(key) => Some((key, value?)),
        _ => None,
    }
}

/// Whether this is a *message key*, which holds one message from a program to other members. Hosts
/// drop old messages, so their copies of a map may lack such keys.
#[inline(always)]
pub(crate) fn is_message_key(key: &[u8]) -> bool {
    is_reserved(key) && *key != MARKER && *key != HEADER
}

/// Whether an entry sets or deletes one message key.
pub(crate) fn changes_message_key(entry: &Entry<'_>) -> bool {
    matches!(entry.body, Body::One(op) if is_message_key(op.key))
}

/// Returns the sequence number and send time of the message that an entry writes.
pub(crate) fn stamp_of(entry: &Entry<'_>) -> Option<MessageStamp> {
    let (_, value) = set_by(entry).filter(|(key, _)| is_message_key(key))?;
    MessageStamp::read(&mut Reader::new(value)).ok()
}
