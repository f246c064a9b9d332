//! Sorts the members without a gossiper's card. Most have no gossiper, so nobody judges them. But a
//! card can also be the last part of a map that is still arriving, and its owner can die meanwhile.

use alloc::collections::BTreeSet;
use core::mem;

use crate::gossiper::card::is_arriving;
use crate::gossiper::member::mark;
use crate::gossiper::members::Members;
use crate::ground::membership::{MemberState, Status};
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::state::view::View;
use crate::wire::short::ShortId;

#[derive(Debug, Default)]
pub(super) struct Cardless {
    /// The members that are known to have no gossiper.
    plain: BTreeSet<ShortId>,
    /// The members whose cards may yet arrive.
    unknown: BTreeSet<ShortId>,
}

impl Cardless {
    /// Sorts the members again. It takes back the verdicts on those that turn out to be plain.
    pub(super) fn read(&mut self, host: &mut Host, members: &mut Members) {
        let before = mem::take(self);
        for (short, copy) in host.view().copies.others() {
            let has_address = members.get(short).is_some_and(|it| !it.card.address.is_empty());
            if has_address || copy.status != Status::Present {
                continue;
            }
            if is_arriving(copy) && !before.plain.contains(&short) {
                self.unknown.insert(short);
            } else {
                self.plain.insert(short);
            }
        }
        for short in self.plain.intersection(&before.unknown) {
            members.remove(*short);
            mark(host, *short, MemberState::Alive);
        }
    }

    /// Records that a member has taken part in a round without a gossiper.
    pub(super) fn on_plain_round(&mut self, member: ShortId) {
        self.plain.insert(member);
    }

    /// Starts to judge those members with a missing card that `is_due` accepts.
    pub(super) fn meet(
        &self,
        view: &View,
        members: &mut Members,
        is_due: impl Fn(&Replica) -> bool,
        now: u64,
    ) {
        for short in self.unknown.difference(&self.plain) {
            if members.get(*short).is_none() && view.copies.at(*short).is_some_and(&is_due) {
                members.meet(view, *short, &[], now);
            }
        }
    }
}
