//! `scope := <0 (Byte)> <key> | <1 (Byte)> <prefix>`: the section in which a visitor names the
//! keys that it needs.

use alloc::sync::Arc;

use super::message::{Message, Writer, tag};
use super::time::VISITOR_PREFIX;

/// Some keys, in the shared map and in the maps of all participants.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scope {
    /// One key. The empty one stands for none.
    Key(Arc<[u8]>),
    /// The keys with a prefix.
    Prefix(Arc<[u8]>),
}

/// A longer key or prefix is sent as a prefix of this length.
const MAX_BYTES: usize = 1024;

impl Scope {
    /// The maximum size of the section, in bytes.
    pub(crate) const LEN: usize = MAX_BYTES + 4;

    /// Returns the scope of a visitor's message. Skips an invalid section.
    pub(crate) fn of(message: &Message<'_>) -> Option<Scope> {
        let (_, body) = message.skipped.iter().find(|(tag, _)| *tag == tag::SCOPE)?;
        match body.split_first().filter(|_| message.sender.id.starts_with(VISITOR_PREFIX))? {
            (0, key) => Some(Scope::Key(key.into())),
            (1, prefix) => Some(Scope::Prefix(prefix.into())),
            _ => None,
        }
    }

    pub(crate) fn put(&self, out: &mut Writer) {
        let (kind, bytes) = match self {
            Scope::Key(key) if key.len() <= MAX_BYTES => (0, &**key),
            Scope::Key(start) | Scope::Prefix(start) => (1, &start[..start.len().min(MAX_BYTES)]),
        };
        out.section(tag::SCOPE, Scope::LEN, 1, |out, _| out.extend([kind].iter().chain(bytes)));
    }

    pub(crate) fn has(&self, key: &[u8]) -> bool {
        match self {
            Scope::Key(only) => *key == **only,
            Scope::Prefix(prefix) => key.starts_with(prefix),
        }
    }
}
