//! Cuts a round short if it would transfer more than its [`Weight`] allows. Only a stream with
//! *pushes*, which deliver changes at once, has rounds that are not full.
//!
//! A large difference on such a stream usually consists of pushes that are on their way, perhaps on
//! other streams. A full round would send them again. A round that is cut proves nothing, and
//! counts as none.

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

/// Whether an answer exceeds the weight of its round. Its limit is relative to the message that it
/// answers, so that two hosts can still exchange a long digest.
pub(crate) const fn is_too_long(len: usize, cx: &Context, terms: &Terms) -> bool {
    let max_growth = match cx.weight {
        Weight::Light => 4 << 10,
        Weight::Medium => 128 << 10,
        Weight::Full => return false,
    };
    cx.has_omitted || len > terms.received_len + max_growth
}

/// Builds the push that takes the place of an answer, and cuts the round.
pub(crate) fn push(view: &View, terms: &Terms, seed: u64) -> Vec<u8> {
    let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
    let push = Push { cuts_round: true, ..Push::default() };
    Extensions { push: Some(&push), ..Extensions::default() }.put(&mut out);
    terms.pack(out.finish(), false, seed)
}
