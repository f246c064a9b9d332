//! The layout in which nodes push changes to each other. Each node derives it from the cards.
//!
//! A small cluster is a full mesh. In a large one, only the *hubs* form a mesh, and every other
//! node uses one hub as its relay. So a change takes at most three hops, and reaches each node
//! about once. Nodes can disagree about the layout for a moment. Rounds then deliver what pushes
//! miss.

use plasmid_core::wire::{cluster_hash, short_id};

use crate::node::engine::roster::{Member, Roster};

/// The largest cluster that is a full mesh.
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

    /// Computes the layout for the node `own`.
    pub(super) fn new(roster: &Roster, own: &[u8]) -> Self {
        let all = roster.members().iter().filter(|member| member.is_up());
        let all = all.chain(roster.own().filter(|own| !own.card.is_stopped));
        let all: Vec<&Member> = all.filter(|member| member.card.accepts_pushes).collect();
        // The oldest members are the hubs, so a process that comes and goes changes nothing.
        let listeners = all.iter().filter(|member| !member.card.addresses.is_empty());
        let mut hubs: Vec<_> = listeners.map(|member| (member.generation, &*member.id)).collect();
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
        let others = all.iter().filter(|member| member.id != own).map(|member| member.id.clone());
        let (role, mesh) = match is_hub {
            _ if all.len() <= MAX_MESH => (Role::Equal, others.collect()),
            true => (Role::Hub, hubs.clone()),
            false => (Role::Leaf, Vec::new()),
        };
        Overlay { role, mesh, hubs }
    }
}
