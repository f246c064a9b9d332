//! Lets a peer finish receiving a large value that is rewritten faster than its fragments travel.
//!
//! A [*pin*](Pin) is a snapshot of one map or shared key, kept for one peer. The host makes one
//! when the peer asks for the rest of a replaced value, and answers from it until the peer has all
//! of it. To the peer, the host then looks like one that is behind, so all rules of a round hold.

use alloc::vec::Vec;

use crate::maps::perishable::is_perishable;
use crate::round::compare::Missing;
use crate::round::context::Context;
use crate::round::decide::{PeerCopy, decide};
use crate::state::held::Held;
use crate::state::pins::Pin;
use crate::state::view::View;
use crate::wire::message::Message;
use crate::wire::short::ShortId;

/// The number of pins that one answer can make. Each can cost a copy of a map.
const MAX_NEW_PINS: usize = 2;

/// Takes the `missing` updates from the peer's pins where possible. Returns the used and new pins.
pub(crate) fn serve<'a>(
    view: &'a View,
    message: &Message<'_>,
    missing: &mut [Missing<'a>],
    budget: usize,
    cx: &mut Context,
) -> Vec<Pin> {
    let peer = message.sender.short;
    let mut kept = Vec::new();
    let mut new_pins = 0;
    // Use pins only for large backlogs. If the current state fits into one message, send that.
    for missing in missing.iter_mut().filter(|missing| missing.len() > budget / 2) {
        let pin = view.pins.get(peer, missing.short);
        let is_replaced = missing.partial.is_some() && !missing.has_partial();
        if let Some(pin) = pin
            && let Some(former) = rest(view, pin.held(), missing, message)
        {
            cx.may_lack_more |= former.copy.reached() != missing.copy.reached();
            *missing = former;
            kept.push(pin.clone());
        } else if (pin.is_some() || is_replaced && view.pins.has_room())
            && is_worth_a_pin(missing, budget)
            && new_pins < MAX_NEW_PINS
        {
            new_pins += 1;
            kept.push(Pin::new(peer, missing.short, missing.copy, &view.copies));
        }
    }
    kept.iter_mut().for_each(|pin| pin.used_ms = view.env.elapsed_ms);
    kept
}

/// *Perishable* updates carry short-lived broadcasts. A pin would keep them too long, and delay
/// later updates. So a map with them is pinned only if its next update is large and not perishable.
fn is_worth_a_pin(missing: &Missing<'_>, budget: usize) -> bool {
    !missing.is_perishable()
        || missing
            .updates
            .first()
            .is_none_or(|next| !is_perishable(&next) && next.bytes.len() > budget / 2)
}

/// Stores the pins that an answer has `used`. After a complete comparison, `peer` needs no others.
pub(crate) fn keep(view: &mut View, used: &[Pin], peer: ShortId, cx: &Context) {
    if cx.is_complete_syn {
        view.pins.release(peer);
    }
    view.pins.renew(used, view.env.config.limits.fragment_bytes);
}

/// Returns what the sender of `message` lacks of a pinned state, if that can still help it.
fn rest<'a>(
    view: &View,
    pinned: Held<'a>,
    now: &Missing<'_>,
    message: &Message<'_>,
) -> Option<Missing<'a>> {
    let from = now.payload.start()?;
    let Missing { short, partial, .. } = *now;
    let (generation, _) = now.copy.reached();
    let payload = match pinned {
        Held::Key(key) if partial.is_some_and(|(version, _)| version == key.version) => now.payload,
        Held::Key(_) => return None,
        // A peer that has nothing of this generation can as well start with the current state.
        Held::Map(copy) if copy.generation != generation || from == 0 && partial.is_none() => {
            return None;
        }
        Held::Map(copy) => {
            let line = message.catch_up.into_iter().flatten().find(|line| line.short == short);
            let catch_up = line.map(|line| line.catch_up);
            let reached = Some((generation, from));
            decide(copy, &PeerCopy { reached, catch_up, ..PeerCopy::default() })?
        }
    };
    Some(Missing::new(view, short, pinned, payload, partial))
}
