//! What a round knows about one received message.

use crate::maps::log::checksum::Checksum;
use crate::round::policy::Policy;
use crate::round::resume::{ResumePoint, RoundProgress};
use crate::round::sweep::Sweep;
use crate::wire::push::Weight;
use crate::wire::short::ShortId;

/// Passed through the steps that handle a message. *Apply* and *answer* fill in their fields. The
/// last step, *learn*, stores what must outlast the message.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Context {
    // From the step *apply*.
    /// The sender of the message.
    pub(crate) peer: ShortId,
    /// The seed for the answer's random choices, because *answer* cannot change the host's random
    /// generator. The seed also tells this message from those that other threads handle.
    pub(crate) seed: u64,
    /// The host's position in its pass over all short ids. The answer advances it here.
    pub(crate) sweep: Sweep,
    /// Whether the message advanced any copy.
    pub(crate) is_news: bool,
    /// Whether some updates were new, but could not be applied.
    pub(crate) has_skipped: bool,
    /// Whether the peer itself may have written one of these.
    pub(crate) has_skipped_peer: bool,
    /// The number of attempts to discard a partially received update, to free memory for the
    /// fragments in this message.
    pub(crate) discarded_partials: usize,

    // From the step *answer*. They stay unset for a push, and for a sender with this host's id.
    pub(crate) policy: Policy,
    /// The weight of the round, on which both ends of a stream have agreed.
    pub(crate) weight: Weight,
    /// The answer's maximum size in bytes, before it is reduced to prevent traffic amplification.
    pub(crate) budget: usize,
    /// The generation and version of the peer's copy of this host's map.
    pub(crate) own: Option<(u64, u64)>,
    /// The estimated number of generations and versions that differed between the two hosts.
    pub(crate) differences: Option<usize>,
    /// Whether the message starts a round (a Syn), and revealed all differences between the hosts.
    pub(crate) is_complete_syn: bool,
    /// Whether the message has a digest or a sketch, but that has not revealed all differences.
    pub(crate) is_partial: bool,
    /// Whether the peer may lack further updates than those that the answer selects from.
    pub(crate) may_lack_more: bool,
    /// Whether to start another round immediately.
    pub(crate) again: bool,
    /// Whether the answer [declines](crate::round::cut) the updates that the peer has omitted.
    pub(crate) declines: bool,

    // Also from the step *answer*, but only if that step writes a message.
    /// Whether the peer will reply to the answer.
    pub(crate) asks: bool,
    /// The position from which the answer requests the remaining updates.
    pub(crate) asked: Option<ResumePoint>,
    /// Whether some updates did not fit into the answer.
    pub(crate) has_omitted: bool,
    /// The state of the round, if it resumes after the omitted updates.
    pub(crate) progress: Option<RoundProgress>,
    /// The version and checksum of this host's own map. Set if the answer contains any updates.
    pub(crate) sent: Option<(u64, Option<Checksum>)>,
    /// The length of the answer before it is compressed and sealed.
    pub(crate) plain_len: usize,
    /// The budget needed to send the largest update unfragmented, or 0 if no update is too large.
    pub(crate) room_needed: usize,
}

impl Context {
    /// Whether the message is a Syn that has shown the two hosts to hold the same state.
    pub(crate) fn is_in_sync(&self) -> bool {
        self.is_complete_syn && self.differences == Some(0)
    }
}
