//! The state of a simulated host, as a version vector.

use std::rc::Rc;

use plasmid_core::MemberState;

use crate::node::card::Card;

/// For each member, the sequence number of its latest change that a host has, or 0 for none. Hosts
/// that are in sync share one allocation.
pub(super) type State = Rc<Vec<u32>>;

/// A change that a member has made.
#[derive(Clone, Debug)]
pub(super) struct Change {
    pub(super) generation: u64,
    pub(super) version: u64,
    /// The card of the member after the change.
    pub(super) card: Rc<Card>,
}

impl Change {
    /// Returns `state` if it was recorded for this change's generation. A new generation starts as
    /// alive.
    pub(super) fn member_state(&self, (generation, state): (u64, MemberState)) -> MemberState {
        if generation == self.generation { state } else { MemberState::Alive }
    }
}

/// Merges `theirs` into `own`. Returns whether `own` gained any change.
pub(super) fn learn(own: &mut State, theirs: &State) -> bool {
    let (mut has_news, mut has_more) = (false, false);
    if !Rc::ptr_eq(own, theirs) {
        for (own, theirs) in own.iter().zip(&**theirs) {
            has_news |= theirs > own;
            has_more |= theirs < own;
        }
    }
    if !has_more {
        own.clone_from(theirs);
    } else if has_news {
        let all = Rc::make_mut(own).iter_mut().zip(&**theirs);
        all.for_each(|(own, theirs)| *own = *theirs.max(own));
    }
    has_news
}
