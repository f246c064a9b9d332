//! The cards, writes and member scans of the simulated nodes.

use std::borrow::Cow;
use std::rc::Rc;
use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::card::{Card, LostMember};
use crate::node::failure_detector::MemberInfo;
use crate::node::peers::scan::ScanResult;
use crate::node::simulation::cluster::{Cluster, id, node};
use crate::node::simulation::state::Change;

impl Cluster {
    /// Runs the failure detector of the node `at`, and updates its card.
    pub(super) fn scan_members(&mut self, at: usize) {
        let ids: Vec<[u8; 2]> = (0..self.nodes.len()).map(id).collect();
        let own = &mut self.nodes[at];
        let known = own.state.iter().enumerate().filter(|(_, change)| **change > 0);
        let infos = known.map(|(member, change)| {
            let change = &self.history[member][*change as usize - 1];
            let heard_at = Duration::from_millis(own.heard_at[member].into());
            let heard_at = if member == at { self.now } else { heard_at };
            MemberInfo {
                id: &ids[member],
                card: Cow::Borrowed(&change.card),
                last: (change.generation, change.version),
                silent_for: (!heard_at.is_zero()).then(|| self.now - heard_at),
                state: change.member_state(own.member_states[member]),
            }
        });
        let (infos, now) = (infos.collect(), self.now - own.started_at);
        let ScanResult { states, lost, must_refute } = own.peers.scan_members(infos, &ids[at], now);
        for (member, state) in states.iter().map(|(id, state)| (node(id), *state)) {
            let generation = self.change(at, member).map_or(0, |change| change.generation);
            self.nodes[at].member_states[member] = (generation, state);
            if state == MemberState::Failed {
                self.failed.insert(member);
            }
        }
        self.publish(at, lost, must_refute);
    }

    /// Publishes the card of the node `at`, if it has changed or `force` is set.
    pub(super) fn publish(&mut self, at: usize, lost: Vec<LostMember>, force: bool) {
        let node = &mut self.nodes[at];
        let card =
            Card { addresses: node.own_addresses.addresses(), is_stopped: node.is_stopped, lost };
        if force || node.card != card {
            // Encode and parse the card to apply its size limit.
            let short = Rc::new(Card::parse(&card.encode()));
            node.card = card;
            self.add(at, short);
        }
    }

    /// Simulates a local write at the node `at`. Returns the sequence number of the change.
    pub(super) fn write(&mut self, at: usize) -> u32 {
        let card = self.change(at, at).map(|change| change.card.clone());
        self.add(at, card.unwrap_or_default())
    }

    fn add(&mut self, at: usize, card: Rc<Card>) -> u32 {
        let node = &mut self.nodes[at];
        let last = self.history[at].last().filter(|_| node.state[at] > 0);
        // A node that restarted without its state starts a new generation.
        let generation = last.map_or(node.number, |change| change.generation);
        let version = last.map_or(0, |change| change.version) + 1;
        self.history[at].push(Change { generation, version, card });
        let change = self.history[at].len() as u32;
        Rc::make_mut(&mut node.state)[at] = change;
        node.peers.on_local_write();
        self.wake(at, self.now);
        change
    }

    /// Returns the latest change of `member` that the node `at` has received.
    pub(super) fn change(&self, at: usize, member: usize) -> Option<&Change> {
        self.history[member].get((self.nodes[at].state[member] as usize).checked_sub(1)?)
    }

    /// Returns the state of `member` as seen by the node `at`.
    pub(super) fn member_state(&self, at: usize, member: usize) -> MemberState {
        let recorded = self.nodes[at].member_states[member];
        self.change(at, member).map_or(MemberState::Alive, |change| change.member_state(recorded))
    }
}
