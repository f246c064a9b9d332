//! Connects the copies with the [inbox](super::messages).

use alloc::vec::Vec;

use crate::maps::copies::Copies;
use crate::state::State;
use crate::wire::envelope::{Content, Envelope};
use crate::wire::short::ShortId;

impl State {
    /// Delivers the messages that a copy has gained after the version `before`.
    pub(crate) fn deliver(&mut self, short: ShortId, before: u64) {
        let State { view, inbox, .. } = self;
        if let Some(copy) = view.at(short) {
            inbox.on_updates((short, copy), before, (view.id(), &view.hasher), view.elapsed_ms);
        }
    }

    pub(crate) fn deliver_own(&mut self, content: Content<'_>) {
        if content.member.is_empty() || content.member == self.id() {
            self.inbox.queues.add(self.view.id(), content, u64::MAX);
        }
    }

    /// Takes note of the messages in the copies that come from a file.
    pub(crate) fn adopt_messages(&mut self) {
        let senders = self.others().filter(|(_, copy)| copy.is_sender(&self.hasher));
        let last = Vec::from_iter(senders.filter_map(|(short, copy)| {
            Some((short, copy.log.after(0).filter_map(|it| Some(Envelope::of(&it)?.stamp)).max()?))
        }));
        let now_ms = self.elapsed_ms;
        last.into_iter().for_each(|(short, stamp)| self.inbox.adopt(short, stamp, now_ms));
    }

    /// Drops the messages of the senders that have gone, if the last has arrived by `until_ms`.
    pub(crate) fn drop_messages(&mut self, copies: &mut Copies, until_ms: u64) {
        let State { view, inbox, .. } = self;
        for short in inbox.take_stale(until_ms, |it| !view.at(it).is_some_and(|it| it.is_running()))
        {
            copies
                .retain(self, short, |it| !Envelope::of(it).is_some_and(|it| it.content.is_some()));
        }
    }
}
