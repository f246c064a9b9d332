//! One write of a shared key.

use std::fmt;

use super::rules::{Rule, Rules};

/// The effect of a write on its key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Kind {
    /// Sets a value. Values are not modelled, because all writes are distinct anyway.
    Set,
    Delete,
    /// An automatic delete of an expired value. The rules forbid this.
    Expire,
    /// A `Set` whose value has expired at some host, which has freed it.
    Stub,
}

/// One write of a shared key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Write {
    pub(crate) key: u8,
    /// The timestamp, which serves as the version.
    pub(crate) time: u8,
    /// A hash of the content, which breaks ties. Unlike in the library, no part of it is in the
    /// version, so equal versions are frequent.
    pub(crate) hash: u8,
    pub(crate) kind: Kind,
    /// The time at which the value expires, or 0 for never. A delete inherits the expiry of the
    /// value that it replaces.
    pub(crate) expiry: u8,
}

/// A bounded list of keys. When it overflows, the host forgets its oldest key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum List {
    /// The deleted keys without a TTL.
    Deleted,
    /// The keys with a TTL, deleted or not.
    Expiring,
}

impl Write {
    /// Returns the list that the key is on after this write, or `None` for a permanent value.
    pub(crate) fn list(&self, rules: Rules) -> Option<List> {
        let has_value = self.origin().kind == Kind::Set;
        if has_value && self.expiry == 0 {
            return None;
        }
        let is_expiring = self.expiry > 0
            && rules.has(Rule::TtlKeysHaveOwnList)
            && (has_value || rules.has(Rule::DeletesKeepExpiry));
        Some(if is_expiring { List::Expiring } else { List::Deleted })
    }

    /// Returns the write as its program has made it.
    pub(crate) fn origin(self) -> Write {
        Write { kind: if self.kind == Kind::Stub { Kind::Set } else { self.kind }, ..self }
    }

    /// Returns the sort key within a list. The lowest is forgotten first.
    pub(crate) fn age(&self) -> (u8, u8) {
        (self.time, self.key)
    }
}

/// Returns the sort key among the writes of one key. The highest wins.
pub(crate) fn order(write: Option<Write>) -> (u8, u8) {
    write.map_or((0, 0), |write| (write.time, write.hash))
}

/// Returns the letter that stands for a key in traces.
pub(crate) fn key_name(key: u8) -> char {
    char::from(b'a' + key)
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.kind {
            Kind::Set => "",
            Kind::Stub => "stub of ",
            Kind::Delete | Kind::Expire => "-",
        };
        write!(f, "{sign}{}@{}.{}", key_name(self.key), self.time, self.hash)?;
        if self.expiry > 0 { write!(f, "<{}", self.expiry) } else { Ok(()) }
    }
}
