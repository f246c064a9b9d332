//! The calls that a simulated program makes on its node. Each result is checked as it arrives.

use std::time::Duration;

use crate::error::Error;
use crate::node::engine::Purpose;
use crate::node::mailbox::Mailbox;
use crate::node::seeds::{FIRST_PORT, Seed};
use crate::node::simulation::checks::SECOND;
use crate::node::simulation::process::{Node, Wait, expect_write};
use crate::node::simulation::tcp::Cluster;
use crate::wait::seen::WaitSeen;

/// The number of peers that have confirmed, and the time that this has taken.
pub(super) type Waited = (Result<usize, Error>, Duration);

impl Cluster {
    pub(super) fn mailbox(&self, at: usize) -> &Mailbox {
        &self.nodes[at].process.as_ref().expect("a running node").mailbox
    }

    /// What `wait_ready` returns now, if it does.
    pub(super) fn answer(&self, at: usize) -> Option<bool> {
        self.mailbox(at).wait_ready(Duration::ZERO).ok()
    }

    /// Asks after each `step` whether a node is ready. Returns the time until it is.
    pub(super) fn wait_ready(&mut self, at: usize, step: Duration) -> Duration {
        let start = self.now;
        while self.answer(at).is_none() {
            assert!(self.now < start + 600 * SECOND, "node {at}: {:?}", self.progress(at));
            self.advance(step);
        }
        self.now - start
    }

    /// Starts a node that takes no port and becomes no member, as the command does.
    pub(super) fn start_visitor(&mut self, at: usize, name: &str, purpose: Purpose) {
        let node = &mut self.nodes[at];
        node.id = [plasmid_core::Host::VISITOR_PREFIX, name.as_bytes()].concat();
        node.purpose = purpose;
        node.port = None;
        self.start(at);
    }

    /// Calls `join` with the first port of a machine.
    pub(super) fn join(&mut self, at: usize, machine: usize) {
        let address = (self.network.machines[machine].ip, FIRST_PORT).into();
        self.mailbox(at).join(vec![Seed::Address(address)]);
        self.wake(at);
    }

    /// Starts to close a node. Its process exits when that is done.
    pub(super) fn stop(&mut self, at: usize) {
        let Some(process) = &mut self.nodes[at].process else { return };
        process.paused_until = Duration::ZERO;
        process.mailbox.close(None);
        self.wake(at);
    }

    /// Closes a node. Returns the time that this has taken, and its warnings.
    pub(super) fn close_node(&mut self, at: usize) -> (Duration, Vec<String>) {
        let start = self.now;
        self.stop(at);
        self.ending(at, start)
    }

    /// Closes nodes at once, and returns all their warnings.
    pub(super) fn close_all(&mut self, nodes: &[usize]) -> Vec<String> {
        nodes.iter().for_each(|at| self.stop(*at));
        self.wait_closed(nodes)
    }

    /// Waits for nodes that have started to close, and returns all their warnings.
    pub(super) fn wait_closed(&mut self, nodes: &[usize]) -> Vec<String> {
        let are_gone = |cluster: &Cluster| nodes.iter().all(|at| cluster.host(*at).is_none());
        assert!(self.run_until(60 * SECOND, are_gone), "{nodes:?} do not close");
        nodes.iter().flat_map(|at| self.ending(*at, Duration::ZERO).1).collect()
    }

    /// Waits for a node that has started to close at the time `start`.
    pub(super) fn ending(&mut self, at: usize, start: Duration) -> (Duration, Vec<String>) {
        self.run_until(60 * SECOND, |cluster| cluster.host(at).is_none());
        let (ending, time) = self.nodes[at].ending.as_ref().expect("closing ends");
        (*time - start, ending.warnings.clone())
    }

    /// Writes a shared key with a value of `len` bytes, without waking the node.
    pub(super) fn write_flag(&mut self, at: usize, key: &str, len: usize) {
        let mut value = (self.now.as_nanos() as u64).to_be_bytes().to_vec();
        value.resize_with(len, || self.rng.u8(..));
        expect_write(self.host(at).expect("a running node").shared().set(key, value));
    }

    /// Waits up to `limit` for `seen`, which covers a write of `key`.
    pub(super) fn wait(&mut self, at: usize, key: &str, seen: WaitSeen, limit: Duration) -> Waited {
        let start = self.now;
        let key = key.to_owned();
        *self.wait_of(at) = Some(Wait { key, seen, result: None });
        self.wake(at);
        let mut pause = Duration::from_micros(200);
        while self.wait_of(at).as_ref().is_some_and(|it| it.result.is_none())
            && self.now < start + limit
        {
            self.advance(pause);
            pause = (2 * pause).min(SECOND / 10);
        }
        let Wait { seen, result, .. } = self.wait_of(at).take().expect("a wait");
        let (result, time) = result.unwrap_or_else(|| (seen.timed_out().and_then(Err), self.now));
        drop(seen);
        self.wake(at);
        (result, time - start)
    }

    fn wait_of(&mut self, at: usize) -> &mut Option<Wait> {
        &mut self.nodes[at].process.as_mut().expect("a running node").wait
    }

    /// Records the result of a wait in the moment in which it ends. A success must be true then.
    pub(super) fn check_wait(&mut self, at: usize) {
        let wait = self.nodes[at].process.as_ref().and_then(|process| process.wait.as_ref());
        let Some(Wait { key, seen, result: None }) = wait else { return };
        let result = match seen.wait(Some(Duration::ZERO), false) {
            Ok(false) => return,
            Ok(true) => Ok(seen.confirmations().expect("a host").holders),
            Err(error) => Err(error),
        };
        let write = |at: usize| {
            let view = self.host(at)?.view().expect("a host");
            view.shared_write(key.as_bytes()).map(|write| write.version)
        };
        let has_stored = |node: &Node| node.disk.iter().chain(&node.dir).all(|it| it.contains(key));
        let holds = |other: &usize| {
            *other != at
                && write(*other) >= write(at)
                && (!seen.goal().wants_store || has_stored(&self.nodes[*other]))
        };
        let holders = self.running().into_iter().filter(holds).count();
        if let Ok(said) = result {
            assert!(said <= holders, "{said} have confirmed {key}, but {holders} hold it");
        }
        self.wait_of(at).as_mut().expect("a wait").result = Some((result, self.now));
    }
}
