//! Programs that use one kind of data, and know what every node must then have.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::MessageKind;

use crate::features::messages::Messages;
use crate::host::Host;
use crate::node::simulation::checks::SECOND;
use crate::node::simulation::process::expect_write;
use crate::node::simulation::tcp::Cluster;

/// The number of deletes that the nodes remember.
pub(super) const REMEMBERED: usize = 64;

pub(super) trait Oracle {
    /// A process has started at this node.
    fn on_start(&mut self, _: &Cluster, _at: usize) {}

    /// Lets the program of a ready node write.
    fn write(&mut self, cluster: &mut Cluster, at: usize);

    /// Describes what is wrong at a node, after the cluster has had time to agree.
    fn problem(&mut self, cluster: &Cluster, at: usize) -> Option<String>;
}

fn host(cluster: &Cluster, at: usize) -> Host {
    cluster.host(at).expect("a running node").clone()
}

/// Every node has the last own write of each running process. Only a state file passes that on to
/// the next process.
#[derive(Default)]
pub(super) struct OwnKeys(BTreeMap<usize, Vec<u8>>);

impl Oracle for OwnKeys {
    fn on_start(&mut self, cluster: &Cluster, at: usize) {
        if cluster.nodes[at].disk.is_none() {
            self.0.remove(&at);
        }
    }

    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        let value = cluster.rng.u64(..).to_string();
        host(cluster, at).set("key", &value).expect("an open host");
        self.0.insert(at, value.into());
    }

    fn problem(&mut self, cluster: &Cluster, at: usize) -> Option<String> {
        let view = host(cluster, at).view().expect("an open host");
        let is_wrong = |owner: &usize| {
            let copy = view.participant(&cluster.nodes[*owner].id);
            copy.and_then(|copy| copy.get(b"key")) != self.0.get(owner).map(Vec::as_slice)
        };
        cluster.running().into_iter().find(is_wrong).map(|it| format!("a wrong key of node {it}"))
    }
}

/// Every node has exactly the flags that were set, and were neither deleted nor given a short TTL.
#[derive(Default)]
pub(super) struct SharedKeys(BTreeSet<Vec<u8>>);

impl Oracle for SharedKeys {
    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        let host = host(cluster, at);
        let new = cluster.rng.u32(..).to_string();
        let keys = host.shared();
        let kind = cluster.rng.u8(..5);
        let known = keys.entries().expect("an open host").into_keys();
        let known = Vec::from_iter(known.filter(|key| self.0.contains(key)));
        if let Some(old) = cluster.rng.choice(known)
            && kind < 3
        {
            let ended = match kind {
                0 => keys.set_expiring(&old, "last", SECOND).map(Some),
                _ => keys.delete(&old),
            };
            expect_write(ended);
            self.0.remove(&old);
        }
        // After this purge, no node remembers the delete.
        if kind == 2 {
            for number in 0..=REMEMBERED {
                expect_write(keys.delete(format!("{new}/{number}")));
            }
        }
        expect_write(keys.set(&new, "on"));
        self.0.insert(new.into());
    }

    fn problem(&mut self, cluster: &Cluster, at: usize) -> Option<String> {
        let mut found = host(cluster, at).shared().entries().expect("an open host");
        // A TTL from a clock that was ahead ends late.
        found.retain(|_, value| value == b"on");
        let found = BTreeSet::from_iter(found.into_keys());
        let key = found.symmetric_difference(&self.0).next()?;
        let fate = if found.contains(key) { "back" } else { "lost" };
        Some(format!("the flag {} is {fate}", key.escape_ascii()))
    }
}

/// A reader gets each message once, or a later gap. It gets none from well before its start.
#[derive(Default)]
pub(super) struct Broadcasts {
    /// The time and the sender of each message. Its value is its index.
    sent: Vec<(Duration, usize)>,
    readers: BTreeMap<usize, Reader>,
}

struct Reader {
    messages: Messages,
    started_at: Duration,
    received: Vec<usize>,
    /// The index of the first message that it must get. `None` until it is known to be ready.
    due_from: Option<usize>,
}

impl Reader {
    /// Takes what has arrived when `count` messages are sent. A gap can stand only for these.
    fn read(&mut self, count: usize) {
        while let Ok(Some(message)) = self.messages.try_next() {
            let text = String::from_utf8_lossy(message.value());
            match message.kind() {
                MessageKind::Message => self.received.push(text.parse().expect("a number")),
                _ => self.due_from = self.due_from.and(Some(count)),
            }
        }
    }
}

impl Oracle for Broadcasts {
    fn on_start(&mut self, cluster: &Cluster, at: usize) {
        let messages = host(cluster, at).messages("").expect("an open host");
        let started_at = cluster.now;
        let received = Vec::new();
        self.readers.insert(at, Reader { messages, started_at, received, due_from: None });
    }

    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        self.readers.values_mut().for_each(|reader| reader.read(self.sent.len()));
        host(cluster, at).broadcast("topic", self.sent.len().to_string()).expect("an open host");
        self.sent.push((cluster.now, at));
    }

    fn problem(&mut self, _: &Cluster, at: usize) -> Option<String> {
        let reader = self.readers.get_mut(&at).expect("a reader");
        let mut seen = BTreeSet::new();
        reader.read(self.sent.len());
        for &number in &reader.received {
            if !seen.insert(number) {
                return Some(format!("message {number} arrives twice"));
            } else if self.sent[number].0 + 2 * SECOND < reader.started_at {
                return Some(format!("message {number} is older than its reader"));
            }
        }
        let mut due = reader.due_from.replace(self.sent.len())?..self.sent.len();
        let lost = due.find(|it| self.sent[*it].1 != at && !seen.contains(it))?;
        Some(format!("message {lost} is lost without a gap"))
    }
}

/// Every node counts every add, and none that is cleared.
#[derive(Default)]
pub(super) struct Adds(i64);

impl Oracle for Adds {
    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        expect_write(host(cluster, at).totals("hits/").add("a", 1, 3_000 * SECOND));
        self.0 += 1;
        let cleared = host(cluster, at).totals("cleared/");
        expect_write(cleared.add("a", 1, 3_000 * SECOND));
        expect_write(if self.0 % 2 == 0 { cleared.clear("a") } else { cleared.clear_all() });
    }

    fn problem(&mut self, cluster: &Cluster, at: usize) -> Option<String> {
        if host(cluster, at).totals("cleared/").get("a") != Ok(0) {
            return Some("a cleared total is back".into());
        }
        let total = host(cluster, at).totals("hits/").get("a").expect("an open host");
        (total != self.0).then(|| format!("the total is {total}, not {}", self.0))
    }
}
