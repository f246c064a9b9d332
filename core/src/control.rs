//! The control messages that two nodes exchange. They travel in a *push*: a message on a stream
//! that delivers new changes at once, without a request.
//!
//! The core only carries them. A node decides when to send one, and what to do about it.

use alloc::vec::Vec;
use core::mem::discriminant;

use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::flow::FlowReport;
use crate::wire::message::Message;
use crate::wire::notice::Notice;
use crate::wire::push::Push;
use crate::wire::receipt::{Question, Receipt};
use crate::wire::short::ShortId;

/// One control message. It replaces an earlier one of its kind that is still waiting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// Asks the peer to forward changes between the sender and all hosts except the listed ones.
    /// `None` withdraws the request.
    Forward(Option<Vec<ShortId>>),
    /// Tells the sender's place in the topology of connections between nodes.
    Notice(Notice),
    /// Asks whether the peer holds all changes so far.
    Question(Question),
    /// Answers a `Question`.
    Receipt(Receipt),
    /// Tells a new node which members have failed or are suspected of it. Each pair has a number
    /// that identifies one run of a member, and the milliseconds until it counts as failed.
    Suspicions(Vec<(u64, u64)>),
}

/// The control messages that wait in one direction of a stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Controls(Vec<Control>);

impl Controls {
    pub(crate) fn add(&mut self, control: Control) {
        self.0.retain(|other| discriminant(other) != discriminant(&control));
        self.0.push(control);
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Control> {
        self.0.iter()
    }

    /// Takes the oldest message that `is_due`.
    pub(crate) fn take(&mut self, is_due: impl Fn(&Control) -> bool) -> Option<Control> {
        Some(self.0.remove(self.0.iter().position(is_due)?))
    }
}

/// The contents of a received push, apart from its changes.
#[derive(Debug)]
pub(crate) struct ReceivedPush {
    pub(crate) section: Push,
    pub(crate) controls: Vec<Control>,
    pub(crate) lag_ms: Option<u64>,
    pub(crate) flow: Option<FlowReport>,
}

impl ReceivedPush {
    /// Reads the control messages of a push whose updates `view` has applied. Skips invalid ones.
    pub(crate) fn read(section: Push, message: &Message<'_>, view: &View) -> Self {
        let all = [
            Extensions::notice(message).map(Control::Notice),
            Extensions::question(message, || view.cell()).map(Control::Question),
            Extensions::receipt(message).map(Control::Receipt),
            Extensions::doubts(message).map(Control::Suspicions),
        ];
        let controls = all.into_iter().flatten().collect();
        let flow = Extensions::flow(message);
        ReceivedPush { section, controls, lag_ms: Extensions::lag_ms(message), flow }
    }

    /// Whether the push has a question, and the two hosts had the same state.
    pub(crate) fn has_found_same_state(&self) -> bool {
        self.controls.iter().any(|it| matches!(it, Control::Question(it) if it.is_same))
    }
}
