//! Builds and applies the pushes that many hosts read, such as those in shared memory. A *push* is
//! a message that delivers changes at once, without a round of gossip. These pushes carry only
//! changes, and belong to no stream.

use alloc::vec::Vec;

use crate::data::outbox::Source;
use crate::host::Host;
use crate::host::steps::Applied;
use crate::round::context::Context;
use crate::round::terms::{PushMode, StreamTerms, Terms};
use crate::stream::cursor::LARGEST_UPDATE;
use crate::stream::pusher::Pusher;
use crate::wire::bounds::MAX_LONG_MESSAGE;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::short::ShortId;

const MAX_REPEATED_BYTES: usize = 64 << 10;

const TERMS: StreamTerms = StreamTerms {
    pushes: PushMode::Agreed,
    message_bytes: (MAX_LONG_MESSAGE, MAX_LONG_MESSAGE),
    ..StreamTerms::NONE
};

/// The pushes of one host to all readers.
#[derive(Debug)]
pub struct Fanout {
    pusher: Pusher,
    /// The version of the host's own map before its latest *run*: consecutive writes of one key.
    run_from: u64,
}

impl Fanout {
    /// The placeholder peer id that marks a change as coming from a fanout push.
    pub const PEER: ShortId = 0;

    /// Creates a fanout that pushes the changes from now on. If the host's own map is small, the
    /// first push has all of it, so a reader can apply that push without a round.
    pub fn new(host: &mut Host) -> Self {
        let mut pusher = Pusher::new(&mut host.data);
        // A write that did not fit would wait for a round, and be lost if its writer were killed.
        pusher.cursor.quota.bytes = LARGEST_UPDATE;
        pusher.on_features(pusher.offer);
        pusher.cursor.on_round_completed();
        if host.view().own().log.len() <= MAX_REPEATED_BYTES {
            pusher.cursor.repeat_own();
        }
        Fanout { run_from: pusher.cursor.own_sent(), pusher }
    }

    /// Builds a push with the next changes from the sources that `wants` accepts.
    pub fn next(&mut self, host: &mut Host, wants: impl Fn(Source) -> bool) -> Option<Vec<u8>> {
        self.pusher.cursor.follow_generation(&host.data);
        let before = self.pusher.cursor.own_sent();
        let push = self.pusher.next(&mut host.data, TERMS, false, &wants);
        if self.pusher.cursor.own_from.take().is_none() && self.pusher.cursor.own_sent() != before {
            self.run_from = self.pusher.cursor.own_sent().saturating_sub(1);
        }
        push
    }

    /// If the next push is one write of a key, returns its *subject*: a number for that key or run.
    /// Readers skip a push if a later one of this host has the same subject. So a push within a run
    /// is made to cover all versions since the start of the run.
    #[inline]
    pub fn choose_subject(&mut self, host: &Host) -> Option<u64> {
        self.pusher.cursor.own_from =
            self.pusher.cursor.is_sole_rewrite(&host.data).then_some(self.run_from);
        if let Some(from) = self.pusher.cursor.own_from {
            return Some(host.generation().rotate_left(32) ^ from);
        }
        self.pusher.cursor.sole_item(&host.data).filter(|it| host.view().copies.at(*it).is_none())
    }

    /// Whether changes are left for another push.
    #[inline]
    pub fn has_changes(&self, host: &Host) -> bool {
        self.pusher.cursor.is_behind(&host.data)
    }

    /// Returns whether some change fits into no push. Rounds must then carry all changes so far.
    #[inline]
    pub fn take_need_for_rounds(&mut self, host: &mut Host) -> bool {
        let needs_rounds = self.pusher.needs_round();
        if needs_rounds {
            *self = Fanout::new(host);
        }
        needs_rounds
    }

    /// The settings and limits with which a reader unpacks and decodes a push.
    #[inline]
    pub fn terms(host: &Host) -> Terms {
        host.view().stream_terms(TERMS)
    }

    /// Applies the changes of a push. Returns `false` if some are new, but cannot be applied.
    pub fn apply(host: &mut Host, push: &Message<'_>) -> bool {
        let source = Source { host: Self::PEER, is_push: true };
        let cx = Context {
            // Only an answer needs this field, and this push gets none. Setting it saves lookups.
            is_news: true,
            peer: push.sender.short,
            seed: host.data.state.rng.u64(..),
            ..Context::default()
        };
        let source = host.data.sinks.outbox.forwards(Self::PEER).then_some(source);
        let mut deadlines = Extensions::deadlines(push).unwrap_or_default();
        // The writer has the same clock, so the time that the push has waited is known.
        if let Some(written) = Extensions::time(push)
            && let Some(clock) = host.view().env.current_clock()
        {
            let waited_ms = clock.wall_ms.saturating_sub(written.wall_ms);
            deadlines.iter_mut().for_each(|it| it.left_ms = it.left_ms.saturating_sub(waited_ms));
        }
        let mut applied = Applied { cx, source, deadlines, ..Applied::default() };
        host.messages.open(push, cx.seed);
        if let Some(delta) = push.delta {
            delta.participants().for_each(|updates| host.apply_updates(&updates, &mut applied));
        }
        host.messages.close(&mut host.data.state.view, push, cx.seed);
        !applied.cx.has_skipped
    }
}
