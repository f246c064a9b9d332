//! The open [calls](super::calls) of a gossiper. A host that is cut off has some for each member.
//! So they are indexed, and no datagram visits them all.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::gossiper::call::{Call, Purpose};
use crate::wire::short::ShortId;

/// The calls by their tokens. Each index pairs its key with such a token.
#[derive(Debug, Default)]
pub(super) struct CallTable {
    all: BTreeMap<u64, Call>,
    by_due: BTreeSet<(u64, u64)>,
    by_member: BTreeSet<(Option<ShortId>, u64)>,
    by_purpose: BTreeSet<(Purpose, u64)>,
}

impl CallTable {
    pub(super) fn add(&mut self, call: Call) {
        self.take(call.token);
        self.by_due.insert((call.due, call.token));
        self.by_member.insert((call.callee.member, call.token));
        self.by_purpose.insert((call.purpose, call.token));
        self.all.insert(call.token, call);
    }

    pub(super) fn take(&mut self, token: u64) -> Option<Call> {
        let call = self.all.remove(&token)?;
        self.by_due.remove(&(call.due, token));
        self.by_member.remove(&(call.callee.member, token));
        self.by_purpose.remove(&(call.purpose, token));
        Some(call)
    }

    pub(super) fn take_all(&mut self, tokens: Vec<u64>) -> Vec<Call> {
        tokens.into_iter().filter_map(|token| self.take(token)).collect()
    }

    /// Returns the call of which an attempt up to `now` can have had this token.
    pub(super) fn of_attempt(&self, token: u64, now: u64) -> Option<&Call> {
        let (_, call) = self.all.range(..=token).next_back()?;
        call.age_of(token, now).is_some().then_some(call)
    }

    /// All calls, in the order of their next attempts.
    pub(super) fn all(&self) -> impl Iterator<Item = &Call> {
        self.by_due.iter().map(|(_, token)| &self.all[token])
    }

    /// The calls to a member, or those to strangers.
    pub(super) fn to(&self, member: Option<ShortId>) -> impl Iterator<Item = &Call> {
        self.by_member.range((member, 0)..=(member, u64::MAX)).map(|(_, token)| &self.all[token])
    }

    pub(super) fn with(&self, purpose: Purpose) -> impl Iterator<Item = &Call> {
        self.by_purpose.range((purpose, 0)..=(purpose, u64::MAX)).map(|(_, token)| &self.all[token])
    }
}
