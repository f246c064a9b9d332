//! Acts on the sections `ledger` and `objections` of a received message.

use alloc::string::String;

use crate::host::Host;
use crate::round::answer::Answer;
use crate::stream::control::ReceivedPush;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{Objection, Span};
use crate::wire::message::{Kind, Message};

impl Host {
    /// Describes the shared keys that this host has set aside, if there are any.
    #[doc(hidden)]
    pub fn set_aside_problem(&self) -> Option<String> {
        self.state.set_aside_problem()
    }

    /// Sets a value aside to which a peer has objected.
    pub(crate) fn accept_objection(&mut self, Objection { key, version, span }: Objection) {
        let held = self.state.shared.get(key).filter(|copy| copy.gossiped_version() == version);
        let Some((copy, write)) = held.and_then(|copy| Some((copy, copy.write()?))) else {
            return;
        };
        if !write.is_permanent() {
            return;
        }
        // A span that reaches beyond the writes of this process is that of an earlier one with the
        // same id. It covers a write of this process only because the clock was set back.
        let (lowest, highest) = self.state.own_writes.versions.unwrap_or_default();
        let is_own = write.writer == self.id() && (lowest..=highest).contains(&version);
        if is_own && (span.0 < lowest || highest < span.1) {
            let (name, value) = (copy.key.to_vec(), write.value.map(<[u8]>::to_vec));
            let now = self.state.shared_time();
            if self.write_shared_above(span.1, &name, value.as_deref(), 0, now).is_ok() {
                // The new version is in the time of the earlier process.
                self.state.own_writes.versions = Some((lowest, highest));
                return;
            }
        }
        self.state.set_aside(key);
    }

    /// Takes over the spans in a message, if the host may.
    pub(super) fn learn_ledger(&mut self, message: &Message<'_>, answer: &Answer) {
        if answer.message.is_some() && self.state.ledger.has_objections() {
            self.state.view_mut().ledger.take_objections(message.sender.short);
        }
        let section = Extensions::ledger(message);
        if message.kind == Kind::SynAck {
            let heard = &mut self.state.view_mut().ledger.heard;
            *heard = section.map(|section| section.outline).or(heard.map(|_| Default::default()));
        }
        let Some(page) = section.and_then(|section| section.page) else { return };
        let may_take = match message.kind {
            Kind::Syn => answer.learned.lacks_no_shared_key,
            Kind::SynAck => page.nonce == self.state.nonce,
            Kind::Ack => answer.push.as_ref().is_some_and(ReceivedPush::has_found_same_state),
        };
        if may_take {
            self.state.inherit_ledger(page.forgotten, Span::all(page.spans));
        }
        // A push must stay cheap. The next tick or round settles its one span.
        if may_take && message.kind != Kind::Ack {
            self.state.settle_ledger();
        }
    }
}
