//! The questions with which a node has its state confirmed on one connection.
//!
//! A question asks whether the peer holds this node's state, and a *receipt* answers it. One is
//! open at a time. If the states differ, a *round* of gossip syncs them, and the next question
//! follows. A peer without a node gets only the rounds.

use plasmid_core::internal::Question;
use plasmid_core::wire::ShortId;

use crate::receipts::Position;

/// What the calls that wait for confirmation need from one peer. `ticket` numbers the newest call.
#[derive(Clone, Debug, Default)]
pub(super) struct Wish {
    pub(super) ticket: u64,
    /// Whether the peer must hold the whole state, and not only a version of this node's map.
    pub(super) wants_round: bool,
    pub(super) wants_store: bool,
    /// The members that the peer should ask on behalf of this node.
    pub(super) members: Vec<ShortId>,
}

impl Wish {
    pub(super) fn add(&mut self, other: Wish) {
        self.ticket = self.ticket.max(other.ticket);
        self.wants_round |= other.wants_round;
        self.wants_store |= other.wants_store;
        self.members.extend(other.members);
    }

    fn covers(&self, other: &Wish) -> bool {
        self.ticket >= other.ticket
            && self.wants_round >= other.wants_round
            && self.wants_store >= other.wants_store
            && other.members.iter().all(|member| self.members.contains(member))
    }
}

/// The last question on a connection.
#[derive(Clone, Debug)]
pub(super) struct Asked {
    number: u64,
    pub(super) wish: Wish,
    /// How far this host's state had advanced before the question was sent.
    pub(super) position: Position,
    /// The position that the peer was known to hold then.
    pub(super) held: Position,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum AskingState {
    #[default]
    Idle,
    AwaitsReceipt,
    /// The states differ. After a round, the same question can get another answer.
    Differs,
}

#[derive(Debug, Default)]
pub(super) struct Asking {
    last: Option<Asked>,
    state: AskingState,
    /// Whether a round has ended since the question. It can end before the receipt is read.
    has_compared: bool,
}

impl Asking {
    pub(super) fn is_busy(&self) -> bool {
        self.state == AskingState::AwaitsReceipt || self.awaits_round()
    }

    /// The ticket of the last question.
    pub(super) fn ticket(&self) -> u64 {
        self.last.as_ref().map_or(0, |last| last.wish.ticket)
    }

    /// Returns the question for `wish`, unless it has been asked or another one is open.
    pub(super) fn ask(
        &mut self,
        mut wish: Wish,
        position: Position,
        held: Position,
    ) -> Option<Question> {
        wish.wants_round &= held.ticket < wish.ticket;
        let is_repeated = self.last.as_ref().is_some_and(|last| last.wish.covers(&wish));
        if self.is_busy() || is_repeated && self.state == AskingState::Idle {
            return None;
        }
        let mut question = Question::default();
        question.number = self.last.as_ref().map_or(1, |last| last.number + 1);
        question.wants_round = wish.wants_round;
        question.wants_store = wish.wants_store;
        question.members.clone_from(&wish.members);
        wish.ticket = position.ticket;
        self.last = Some(Asked { number: question.number, wish, position, held });
        self.state = AskingState::AwaitsReceipt;
        self.has_compared = false;
        Some(question)
    }

    /// Records a receipt, and returns the question that it answers.
    pub(super) fn on_receipt(&mut self, number: u64, is_same: bool) -> Option<Asked> {
        let asked = self.last.clone().filter(|last| last.number == number)?;
        if self.state == AskingState::AwaitsReceipt {
            let needs_round = asked.wish.wants_round && !is_same;
            self.state = if needs_round { AskingState::Differs } else { AskingState::Idle };
        }
        Some(asked)
    }

    pub(super) fn awaits_round(&self) -> bool {
        self.state == AskingState::Differs && !self.has_compared
    }

    pub(super) const fn await_round(&mut self) {
        self.state = AskingState::Differs;
        self.has_compared = false;
    }

    pub(super) const fn on_round_completed(&mut self) {
        self.has_compared = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ask(asking: &mut Asking) -> Option<Question> {
        let wish = Wish { ticket: 1, wants_round: true, ..Wish::default() };
        asking.ask(wish, Position { ticket: 1, ..Position::default() }, Position::default())
    }

    #[test]
    fn a_question_is_repeated_after_its_receipt_and_a_round_in_either_order() {
        for is_round_first in [false, true] {
            let mut asking = Asking::default();
            let number = ask(&mut asking).expect("the first question").number;
            for is_round in [is_round_first, !is_round_first] {
                assert!(ask(&mut asking).is_none());
                if is_round {
                    asking.on_round_completed();
                } else {
                    asking.on_receipt(number, false);
                }
            }
            assert!(ask(&mut asking).is_some(), "round first: {is_round_first}");
        }
    }
}
