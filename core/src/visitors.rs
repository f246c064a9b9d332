//! Visitors: hosts that read the state and write shared keys, but never write a map of their own.
//!
//! No other host learns of a participant without a map, so a visitor leaves nothing behind. It is
//! about to exit, so its peers must not rely on what it has received.

use crate::data::Data;
use crate::error::{Error, Limit};
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::scope::Scope;
use crate::wire::time::{SharedUsage, Time};

/// The start of the id of every visitor.
pub(crate) const PREFIX: &[u8] = b"plasmid-visitor:";

pub(crate) fn has_prefix(id: &[u8]) -> bool {
    id.starts_with(PREFIX)
}

/// Whether the peer with this id is a visitor.
pub(crate) fn is_visitor(view: &View, id: &[u8]) -> bool {
    has_prefix(id) && view.copy(id).is_none()
}

/// Whether this host is a visitor. One that outlives its cluster must not bring the old state into
/// the next one, so it sends only what it has written itself. So does any host with a scope, even
/// if it has a map for the sake of a message.
pub(crate) fn is_visiting(view: &View) -> bool {
    view.own().max_version == 0 && has_prefix(view.id()) || !view.has_whole_copies()
}

/// Returns the keys to which the sender of a message limits its request.
pub(crate) fn scope(message: &Message<'_>, terms: &Terms) -> Option<Scope> {
    // A prefix costs a pass over all keys, which an untrusted peer must not be able to demand.
    let may_ask =
        terms.policy.allows_scope && !terms.is_read_only() && has_prefix(message.sender.id);
    if may_ask { Extensions::scope(message) } else { None }
}

/// Returns this host's time for its first answer in a round on a stream, if `sender` is a visitor.
pub(crate) fn time(view: &View, sender: &[u8], usage: SharedUsage) -> Option<Time> {
    if !has_prefix(sender) {
        return None;
    }
    let wall_ms = view.env.current_clock()?.wall_ms;
    Some(Time { wall_ms, usage: view.peer_scope.is_some().then_some(usage) })
}

/// Evicts another participant without a change of the host's own map.
pub(crate) fn evict(Data { state, .. }: &mut Data, id: &[u8]) -> Result<(), Error> {
    if *id == *state.id() {
        return Err(Error::OwnParticipant);
    }
    let generation = state.copy(id).ok_or(Error::UnknownParticipant)?.generation;
    let short = state.env.short(id);
    let generation = state.copies_mut().remembered_generation(generation, short);
    Limit::Generation.check(generation, 0, MAX_GENERATION)?;
    state.copies_mut().follow_eviction(id, generation);
    state.copies_mut().show_eviction(short);
    Ok(())
}
