//! What a gossiper tells its program about the members and the traffic.

use alloc::string::String;
use alloc::vec;
use alloc::vec::Vec;

use crate::gossiper::card::Card;
use crate::gossiper::members::Members;
use crate::ground::membership::{MemberState, Status};
use crate::host::Host;
use crate::state::view::View;

/// A member of the cluster, as returned by [`Gossiper::members`](crate::Gossiper::members).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GossiperMember {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Whether the member is alive.
    pub state: MemberState,
    /// The address at which this host calls the member. `None` for a member without a gossiper.
    pub address: Option<Vec<u8>>,
    /// The version of plasmid that the member runs, such as `0.2.0`. `None` if it publishes none.
    pub version: Option<String>,
}

pub(super) fn members(view: &View, known: &Members) -> Vec<GossiperMember> {
    let mut members = Vec::new();
    for member in view.participants().iter().filter(|it| it.status() == Status::Present) {
        let address = match known.route(view.env.short(member.id())) {
            Some(route) if !route.address().is_empty() => Some(route.address().into()),
            _ => member.card().and_then(Card::parse).map(|card| card.address),
        };
        members.push(GossiperMember {
            id: member.id().into(),
            state: member.member_state(),
            address,
            version: member.library_version().map(String::from),
        });
    }
    members
}

/// What a gossiper has sent and received since its start.
#[derive(Debug, Default)]
pub(super) struct Traffic {
    /// The rounds of this host that a peer has answered.
    pub(super) rounds: u64,
    pub(super) bytes_in: u64,
    pub(super) bytes_out: u64,
    pub(super) datagrams_in: u64,
    pub(super) datagrams_out: u64,
}

pub(super) fn counters(
    host: &Host,
    traffic: &Traffic,
    failing_seeds: usize,
) -> Vec<(&'static str, u64)> {
    let members = |state| {
        let present = host.view().copies.all().filter(|(_, copy)| copy.status == Status::Present);
        present.filter(|(_, copy)| copy.extras.member_state == state).count() as u64
    };
    let refused = host.refused_messages();
    vec![
        ("members_alive", members(MemberState::Alive)),
        ("members_suspect", members(MemberState::Suspect)),
        ("members_failed", members(MemberState::Failed)),
        ("members_stopped", members(MemberState::Stopped)),
        ("failing_seeds", failing_seeds as u64),
        ("rounds", traffic.rounds),
        ("bytes_in", traffic.bytes_in),
        ("bytes_out", traffic.bytes_out),
        ("datagrams_in", traffic.datagrams_in),
        ("datagrams_out", traffic.datagrams_out),
        ("refused_malformed", refused.malformed),
        ("refused_foreign", refused.foreign),
        ("refused_too_large", refused.too_large),
        ("refused_unsealed", refused.unsealed),
        ("refused_unknown_secret", refused.unknown_secret),
        ("skipped", host.skipped()),
        ("shared_refusals", host.view().shared.refusals().count),
    ]
}
