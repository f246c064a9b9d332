//! The layout in which nodes push changes to each other. Each node derives it from the cards.
//!
//! A small cluster is a full mesh. In a large one, only the *hubs* form a mesh, and every other
//! node uses one hub as its relay. So a change takes at most three hops, and reaches each node
//! about once. Nodes can disagree about the layout for a moment. Rounds then deliver what pushes
//! miss.

use plasmid_core::MemberState;
use plasmid_core::wire::{cluster_hash, short_id};

use crate::node::engine::member_states::MemberInfo;

/// The largest cluster that is a full mesh. There, every node notices the end of every process.
const MAX_MESH: usize = 64;

/// The number of hubs in a larger cluster.
const HUBS: usize = 32;

/// The place of a node in the layout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Role {
    /// The cluster is small. The node needs a relay only if it cannot connect to some member.
    #[default]
    Equal,
    Hub,
    /// The node exchanges changes with the whole cluster through its relay.
    Leaf,
}

/// The layout, as one node sees it. The lists do not contain that node.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Overlay {
    pub(super) role: Role,
    /// The ids of the members with which the node should exchange pushes directly. In a full
    /// mesh, they are sorted.
    pub(super) mesh: Vec<Vec<u8>>,
    /// The ids of the hubs, in the order in which the node prefers them as its relay.
    pub(super) hubs: Vec<Vec<u8>>,
}

impl Overlay {
    /// Whether the cluster is a full mesh, and `id` is part of it.
    pub(super) fn is_in_full_mesh(&self, id: &[u8]) -> bool {
        self.role == Role::Equal && self.mesh.binary_search_by(|other| (**other).cmp(id)).is_ok()
    }

    /// Computes the layout for the node `own`. `states` has the state of each of the `members`.
    pub(super) fn new(members: &[MemberInfo<'_>], states: &[MemberState], own: &[u8]) -> Self {
        let takes_part = |(member, state): &(&MemberInfo<'_>, &MemberState)| {
            member.card.accepts_pushes && matches!(state, MemberState::Alive | MemberState::Suspect)
        };
        let all = members.iter().zip(states).filter(takes_part).map(|(member, _)| member);
        let all: Vec<&MemberInfo<'_>> = all.collect();
        // The oldest members are the hubs, so a process that comes and goes changes nothing.
        let listeners = all.iter().filter(|member| !member.card.addresses.is_empty());
        let mut hubs: Vec<_> = listeners.map(|member| (member.last.0, member.id)).collect();
        if all.len() > MAX_MESH && hubs.len() > HUBS {
            hubs.select_nth_unstable(HUBS);
            hubs.truncate(HUBS);
        }
        let is_hub = hubs.iter().any(|(_, id)| *id == own);
        let mut hubs: Vec<Vec<u8>> =
            hubs.into_iter().filter(|(_, id)| *id != own).map(|(_, id)| id.to_vec()).collect();
        // Rendezvous hashing spreads the nodes evenly, and moves only those whose hub is gone.
        let key = cluster_hash(own);
        hubs.sort_by_cached_key(|id| short_id(key, id));
        let others = all.iter().filter(|member| member.id != own).map(|member| member.id.to_vec());
        let (role, mesh) = match is_hub {
            _ if all.len() <= MAX_MESH => (Role::Equal, others.collect()),
            true => (Role::Hub, hubs.clone()),
            false => (Role::Leaf, Vec::new()),
        };
        Overlay { role, mesh, hubs }
    }
}
