//! Implements [`Model`] for the model of copies.

use std::hash::Hash;

use crate::actions::Action;
use crate::converge::converge;
use crate::fingerprint;
use crate::search::Model;
use crate::state::{Message, State};
use crate::trace;

impl State<'_> {
    /// Returns what a host holds, with its role in place of its number. So states that differ only
    /// by swapping hosts of the same role have the same fingerprint (symmetry reduction).
    fn host(&self, host: usize) -> impl Hash {
        let is_owner = host == 0;
        let evicts = host == 1 && self.config.counts.evictions > 0;
        (is_owner, evicts, self.copies[host], self.evictions_received[host])
    }

    /// Returns the fingerprint of the requests from `host` and its updates, without its number.
    fn messages_of(&self, host: usize) -> u64 {
        let host = host as u8;
        let messages = self.in_flight.iter().filter_map(|message| match *message {
            Message::Request(of, request) if of == host => Some(Message::Request(0, request)),
            Message::Delta(to, delta) if to == host => Some(Message::Delta(0, delta)),
            Message::Eviction(to, number) if to == host => Some(Message::Eviction(0, number)),
            _ => None,
        });
        fingerprint::of_unordered(messages)
    }
}

impl Model for State<'_> {
    type Action = Action;

    fn prelude(&self) -> &[Action] {
        self.config.prelude
    }

    fn actions(&self, into: &mut Vec<Action>) {
        self.possible_actions(into);
    }

    fn apply(&mut self, action: Action) -> Result<(), String> {
        self.step(action)
    }

    fn fingerprint(&self) -> u64 {
        let hosts = (0..self.config.hosts)
            .map(|host| (self.host(host), self.disappeared[host], self.messages_of(host)));
        let hosts = fingerprint::of_unordered(hosts);
        fingerprint::of((hosts, self.evictions, self.alive, self.counts, self.history))
    }

    fn convergence_fingerprint(&self) -> u64 {
        let hosts = (0..self.config.hosts).map(|host| self.host(host));
        fingerprint::of((fingerprint::of_unordered(hosts), self.evictions, self.alive))
    }

    fn converge(&mut self) -> Result<(), String> {
        converge(self).map_err(|why| format!("invariant 10: {why}"))
    }

    fn action_line(&self, action: Action) -> String {
        trace::action(self, action)
    }

    fn host_lines(&self) -> Vec<String> {
        trace::hosts(self)
    }
}
