//! The control messages of a stream as one record, over [`Control`].

use alloc::vec::Vec;

use crate::control::Control;
use crate::stream::pusher::Pusher;
use crate::wire::notice::Notice;
use crate::wire::receipt::{Question, Receipt};

/// The latest question, receipt, doubts and notice that have arrived on a stream.
#[deprecated(note = "use `Control`")]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Slip {
    /// See [`Control::Question`].
    pub question: Option<Question>,
    /// See [`Control::Receipt`].
    pub receipt: Option<Receipt>,
    /// See [`Control::Suspicions`].
    pub doubts: Vec<(u64, u64)>,
    /// See [`Control::Notice`].
    pub notice: Option<Notice>,
}

impl Pusher {
    /// Sends a [`Control::Question`].
    #[deprecated(note = "use `send`")]
    pub fn ask(&mut self, question: Question) {
        self.send(Control::Question(question));
    }

    /// Sends a [`Control::Receipt`].
    #[deprecated(note = "use `send`")]
    pub fn give(&mut self, receipt: Receipt) {
        self.send(Control::Receipt(receipt));
    }

    /// Sends [`Control::Suspicions`].
    #[deprecated(note = "use `send`")]
    pub fn hand_over(&mut self, doubts: Vec<(u64, u64)>) {
        self.send(Control::Suspicions(doubts));
    }

    /// Whether a notice or a request to relay has yet to be sent.
    #[deprecated(note = "use the result of `send`")]
    pub fn has_news(&self) -> bool {
        self.unsent().any(|control| matches!(control, Control::Notice(_) | Control::Relay(_)))
    }

    /// Takes all control messages that have arrived.
    #[deprecated(note = "use `receive`")]
    pub fn take_slip(&mut self) -> Slip {
        let mut slip = Slip::default();
        while let Some(control) = self.receive() {
            match control {
                Control::Question(question) => slip.question = Some(question),
                Control::Receipt(receipt) => slip.receipt = Some(receipt),
                Control::Suspicions(doubts) => slip.doubts = doubts,
                Control::Notice(notice) => slip.notice = Some(notice),
                // `peer_relay` still has it.
                Control::Relay(_) => {}
            }
        }
        slip
    }
}
