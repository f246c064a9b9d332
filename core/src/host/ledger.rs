//! Acts on the sections `ledger` and `objections` of a received message.

use alloc::string::String;

use crate::host::Host;
use crate::round::answer::Answer;
use crate::stream::control::ReceivedPush;
use crate::wire::message::{Kind, Message};

impl Host {
    /// Describes the shared keys that this host has set aside, if there are any.
    #[doc(hidden)]
    pub fn set_aside_problem(&self) -> Option<String> {
        self.data.shared.set_aside_problem(&self.data.state)
    }

    /// Takes over the spans in a message, if the host may.
    pub(super) fn learn_ledger(&mut self, message: &Message<'_>, answer: &Answer) {
        if answer.message.is_some() {
            self.data.shared.on_answered(&mut self.data.state, message.sender.short);
        }
        let has_all = match message.kind {
            Kind::Ack => answer.push.as_ref().is_some_and(ReceivedPush::has_found_same_state),
            _ => answer.learned.lacks_no_shared_key,
        };
        self.data.shared.learn(&mut self.data.state, message, has_all);
    }
}
