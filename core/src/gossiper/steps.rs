//! What a gossiper does with every message, whether it has come in a datagram or on a channel.

use crate::gossiper::card;
use crate::gossiper::members::Members;
use crate::host::Host;
use crate::host::protocol::take_steps;
use crate::host::steps::Answer;
use crate::round::terms::Terms;
use crate::shared::losses::FIRST_REAL_MS;
use crate::warnings::warning::Warning;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;

/// Whether the host has neither left nor stopped. Otherwise it confirms nobody's state.
pub(super) fn stays(host: &Host) -> bool {
    host.view().own().is_running() && !host.has_stopped
}

/// Removes the updates from a message for a closed host, which would acknowledge them although it
/// cannot store them. It only needs to learn which members are going too.
pub(super) fn spare_closed_host(host: &Host, message: &mut Message<'_>) {
    let is_going =
        matches!(Extensions::call(message), Some(CallSection::Answer { lacks: None, .. }));
    if host.has_stopped && !is_going && !card::tells_of_stop(message) {
        message.delta = None;
        Extensions::remove_changes(message);
    }
}

/// Takes a message through the steps of the protocol, and reads what it says about the members.
/// Also returns whether the host has refused an update, which it would then refuse again.
pub(super) fn take(
    host: &mut Host,
    members: &mut Members,
    message: &Message<'_>,
    terms: &Terms,
    now: u64,
) -> (Answer, bool) {
    let refusals = host.view().shared.refusals().count;
    let Ok(answer) = take_steps(host, message, terms);
    let excess = host.take_excess_warning();
    let is_from_future = host.shared_refusals() > refusals;
    let has_refused = (excess.is_some() || is_from_future) && answer.cx.has_skipped;
    if let Some(warning) = excess {
        host.add_warning(warning);
    }
    if message.sender.short != host.view().own_short() {
        members.on_unheard(host, Extensions::unheard(message).unwrap_or_default());
        members.on_failed(host, Extensions::failed(message).unwrap_or_default(), now);
    }
    (answer, has_refused)
}

/// Starts a generation of the present if the host has begun with a clock that was far ahead. The
/// sender of `answer` must agree with the host's clock, which could otherwise be the wrong one.
pub(super) fn follow_corrected_clock(host: &mut Host, answer: &Message<'_>) {
    let env = &host.view().env;
    if env.is_too_far_ahead(host.data.own().generation)
        && !env.is_too_far_ahead(answer.sender.generation)
        && answer.acked.is_none()
        && let Some(clock) = env.clock
        && clock.wall_ms >= FIRST_REAL_MS
        && host.data.state.own_map.acks.all(&host.view().copies).all(|version| version == 0)
        && let Err(error) = host.identity.renew_at(&mut host.data.writer(), clock.wall_ms)
    {
        host.add_warning(Warning::CannotPublish(error));
    }
    host.pass_on();
}
