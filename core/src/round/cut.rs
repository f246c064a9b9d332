//! Cuts a round short. Only a stream with *pushes*, which deliver changes at once, does that.
//!
//! A large difference on such a stream usually consists of pushes that are on their way, perhaps on
//! other streams. A round would send them again. So there are two ways to end it early:
//!
//! * The sender *cuts* a light round if it has more than a few updates. That round proves nothing.
//! * The receiver *declines* the rest of a full round. It goes on in the other direction.
//!
//! To skip rounds while a backlog is known would not do. News of a backlog takes a round trip, and
//! a round that starts meanwhile would fetch all of it again.

use alloc::vec::Vec;

use crate::round::context::Context;
use crate::round::terms::{PushMode, Terms};
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message, Writer};
use crate::wire::push::{Push, Weight};

/// The largest sketch in the Syn of a light round. It reveals about as many small updates as that
/// round can carry.
pub(crate) const MAX_LIGHT_CELLS: usize = 96;

/// The bytes by which an answer in a light round can exceed the message that it answers. The limit
/// is relative, so that two hosts can still exchange a long digest.
const MAX_LIGHT_GROWTH: usize = 4 << 10;

/// The weight on which both ends have agreed for the round of `message`.
pub(crate) fn agreed_weight(message: &Message<'_>, terms: &Terms) -> Weight {
    let announced = || Extensions::features(message).unwrap_or_default().weight;
    match message.kind {
        Kind::Syn if terms.stream.pushes == PushMode::Agreed => announced(),
        Kind::Syn => Weight::Full,
        Kind::SynAck => terms.stream.weight.max(announced()),
        Kind::Ack => terms.stream.weight,
    }
}

/// Whether an answer exceeds the weight of its round.
pub(crate) fn is_too_long(len: usize, cx: &Context, terms: &Terms) -> bool {
    cx.weight == Weight::Light && (cx.has_omitted || len > terms.received_len + MAX_LIGHT_GROWTH)
}

/// Whether this host declines the updates that `message` has omitted.
pub(crate) fn declines(message: &Message<'_>, terms: &Terms) -> bool {
    // The first answer on a stream also brings the agreement.
    let is_understood = || {
        terms.stream.pushes == PushMode::Agreed
            || Extensions::features(message).is_some_and(|it| it.controls_flow)
    };
    terms.stream.declines && message.more.is_some_and(|more| more.left > 0) && is_understood()
}

/// Builds the push that takes the place of an answer, and cuts the round.
pub(crate) fn push(view: &View, terms: &Terms, seed: u64) -> Vec<u8> {
    let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
    let push = Push { cuts_round: true, ..Push::default() };
    Extensions { push: Some(&push), ..Extensions::default() }.put(&mut out);
    terms.pack(out.finish(), false, seed)
}
