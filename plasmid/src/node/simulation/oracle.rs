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
pub(super) struct SharedKeys {
    live: BTreeSet<Vec<u8>>,
    /// The flags that have got a TTL from a clock that was ahead.
    ending_late: BTreeSet<Vec<u8>>,
}

impl Oracle for SharedKeys {
    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        let host = host(cluster, at);
        let new = cluster.rng.u32(..).to_string();
        let keys = host.shared();
        let kind = cluster.rng.u8(..5);
        let known = keys.entries().expect("an open host").into_keys();
        let known = Vec::from_iter(known.filter(|key| self.live.contains(key)));
        if let Some(old) = cluster.rng.choice(known)
            && kind < 3
        {
            let ended = match kind {
                0 => keys.set_expiring(&old, "last", SECOND).map(Some),
                _ => keys.delete(&old),
            };
            expect_write(ended);
            self.live.remove(&old);
            if kind == 0 && cluster.network.machines[cluster.nodes[at].machine].clock_error > 0 {
                self.ending_late.insert(old);
            }
        }
        // After this purge, no node remembers the delete.
        if kind == 2 {
            for number in 0..=REMEMBERED {
                expect_write(keys.delete(format!("{new}/{number}")));
            }
        }
        expect_write(keys.set(&new, "on"));
        self.live.insert(new.into());
    }

    fn problem(&mut self, cluster: &Cluster, at: usize) -> Option<String> {
        let mut found = host(cluster, at).shared().entries().expect("an open host");
        // Excuse: Wrong clocks.
        found.retain(|key, value| value == b"on" || !self.ending_late.contains(key));
        let found = BTreeSet::from_iter(found.into_keys());
        let key = found.symmetric_difference(&self.live).next()?;
        let fate = if found.contains(key) { "back" } else { "lost" };
        Some(format!("the flag {} is {fate}", key.escape_ascii()))
    }
}

/// A reader gets each message once, or a later gap. It gets none from well before its start.
#[derive(Default)]
pub(super) struct Broadcasts {
    /// All messages. The value of each is its index.
    sent: Vec<Sent>,
    readers: BTreeMap<usize, Reader>,
}

struct Sent {
    time: Duration,
    at: usize,
    sender: Vec<u8>,
}

struct Reader {
    messages: Messages,
    started_at: Duration,
    received: Vec<usize>,
    /// The messages for which a gap stands.
    skipped: BTreeSet<usize>,
    /// The index of the first message that it must get. `None` until it is known to be ready.
    due_from: Option<usize>,
}

impl Reader {
    /// Takes what has arrived. A gap stands only for messages that its sender has `sent` so far.
    fn read(&mut self, sent: &[Sent]) {
        while let Ok(Some(message)) = self.messages.try_next() {
            let text = String::from_utf8_lossy(message.value());
            match message.kind() {
                MessageKind::Message => self.received.push(text.parse().expect("a number")),
                _ => {
                    let sender = message.sender();
                    let is_named = |at: &usize| sender.is_empty() || sent[*at].sender == sender;
                    self.skipped.extend((0..sent.len()).filter(is_named));
                }
            }
        }
    }
}

impl Oracle for Broadcasts {
    fn on_start(&mut self, cluster: &Cluster, at: usize) {
        let messages = host(cluster, at).messages("").expect("an open host");
        let reader = Reader {
            messages,
            started_at: cluster.now,
            received: Vec::new(),
            skipped: BTreeSet::new(),
            due_from: None,
        };
        self.readers.insert(at, reader);
    }

    fn write(&mut self, cluster: &mut Cluster, at: usize) {
        self.readers.values_mut().for_each(|reader| reader.read(&self.sent));
        host(cluster, at).broadcast("topic", self.sent.len().to_string()).expect("an open host");
        let sender = host(cluster, at).view().expect("an open host").id().to_vec();
        self.sent.push(Sent { time: cluster.now, at, sender });
    }

    fn problem(&mut self, _: &Cluster, at: usize) -> Option<String> {
        let reader = self.readers.get_mut(&at).expect("a reader");
        let mut seen = BTreeSet::new();
        reader.read(&self.sent);
        for &number in &reader.received {
            if !seen.insert(number) {
                return Some(format!("message {number} arrives twice"));
            } else if self.sent[number].time + 2 * SECOND < reader.started_at {
                return Some(format!("message {number} is older than its reader"));
            }
        }
        seen.extend(&reader.skipped);
        let mut due = reader.due_from.replace(self.sent.len())?..self.sent.len();
        let lost = due.find(|it| self.sent[*it].at != at && !seen.contains(it))?;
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
