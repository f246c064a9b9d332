//! Decides whether a host without a live member may still get one. Until it knows that it is alone,
//! it can neither leave nor end a wait for all members.

use crate::gossiper::member::Health;
use crate::gossiper::members::Members;
use crate::gossiper::seeds::Seeds;
use crate::gossiper::steps::stays;
use crate::host::Host;
use crate::wire::short::ShortId;

/// Whether the host that has answered at a seed may still become a member. That happens only once
/// its card has arrived, which can be long after its first answer.
pub(super) fn may_become_member(host: &Host, peer: ShortId, is_ready: bool) -> bool {
    let view = host.view();
    if peer == view.own_short() {
        // A seed that has led to this host itself may lead to a member next time.
        return !is_ready;
    }
    let has_ended = view.copies.at(peer).is_some_and(|copy| !copy.is_running());
    // A seed without a gossiper never sends a card. A leaving host stops waiting once that seed has
    // acknowledged its map, unless it has shared writes, which such a seed cannot confirm.
    let acked = host.data.state.own_map.acks.of(&view.copies, peer);
    let has_all =
        acked == Some(view.own().max_version) && !stays(host) && host.unexpired_write_count() == 0;
    !has_ended && !has_all
}

/// Whether a host that is going must wait for its absent members and its silent seeds. It may
/// itself be cut off, and its shared keys, totals or messages would then be lost.
pub(super) fn must_await_absent(
    host: &Host,
    members: &Members,
    seeds: &Seeds,
    is_ready: bool,
) -> bool {
    let may_get_a_peer = members.has_any(Health::Failed)
        || members.has_any(Health::Stopped) && !host.has_stopped
        || seeds.may_lead_to(|peer| may_become_member(host, peer, is_ready));
    may_get_a_peer && (host.unexpired_write_count() > 0 || host.has_unacked_messages())
}
