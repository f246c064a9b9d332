//! chitchat's nodes. Its message handling is private, so they gossip on request over its
//! in-process transport, which encodes, decodes and counts all messages.

use std::array;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use anyhow::Result;
use chitchat::transport::ChannelTransport;
use chitchat::{
    ChitchatConfig, ChitchatHandle, ChitchatId, DeletionStatus, FailureDetectorConfig,
    ProtocolVersion, VersionedValue, spawn_chitchat,
};
use tokio::runtime::{Builder, Runtime};
use tokio::task::yield_now;

use crate::input::{VALUE, entries, id};
use crate::library::{Library, Variant, WRITER_KEYS};

/// An interval longer than any run, which disables chitchat's timers.
const NEVER: Duration = Duration::from_secs(1 << 30);
/// The messages of a round: Syn, SynAck and Ack.
const MESSAGES: u64 = 3;

pub(crate) struct Chitchat {
    runtime: Rc<Runtime>,
    transport: ChannelTransport,
    server: ChitchatHandle,
}

/// The whole map of a participant.
#[derive(Clone)]
pub(crate) struct Map {
    id: ChitchatId,
    entries: Vec<(String, VersionedValue)>,
    version: u64,
}

impl Map {
    fn new(number: usize, keys: usize, len: usize) -> Map {
        let numbered = entries(number, keys, len).zip(1..);
        let entries = numbered.map(|((key, value), version)| (key, versioned(value, version)));
        Map { id: chitchat_id(number), entries: entries.collect(), version: keys as u64 }
    }
}

impl Chitchat {
    fn with<T>(&self, work: impl FnOnce(&mut chitchat::Chitchat) -> T) -> T {
        work(&mut self.server.chitchat().try_lock().expect("the server waits"))
    }

    fn store(&self, Map { id, entries, version }: Map) {
        self.with(|node| node.reset_node_state_if_update(&id, entries.into_iter(), version, 0));
    }
}

impl Library for Chitchat {
    const WARM_UP: usize = 5;
    const MEASURED: usize = 101;

    type Writer = Map;

    fn start<const N: usize>(first: usize, _: Variant) -> [Self; N] {
        let runtime = Builder::new_current_thread().enable_time().build().expect("a runtime");
        let (runtime, transport) = (Rc::new(runtime), ChannelTransport::default());
        array::from_fn(|at| {
            let starting = spawn_chitchat(config(first + at), vec![], &transport);
            let server = runtime.block_on(starting).expect("a server");
            // The gossip timer fires once at startup. Let that finish while there is no peer.
            runtime.block_on(async {
                tokio::time::sleep(Duration::from_millis(2)).await;
                rest().await;
            });
            Chitchat { runtime: runtime.clone(), transport: transport.clone(), server }
        })
    }

    fn preload(hosts: &mut [Self], participants: usize, keys: usize, len: usize) -> Result<()> {
        for number in 0..participants {
            hosts.iter().for_each(|host| host.store(Map::new(number, keys, len)));
        }
        Ok(())
    }

    fn writer(participant: usize) -> Result<Map> {
        Ok(Map::new(participant, WRITER_KEYS, VALUE))
    }

    fn learn(&mut self, map: &mut Map, value: String) -> Result<()> {
        map.version += 1;
        map.entries[0].1 = versioned(value, map.version);
        self.store(map.clone());
        Ok(())
    }

    fn set<'a>(&mut self, entries: impl IntoIterator<Item = (&'a String, &'a String)>) {
        self.with(|node| {
            let state = node.self_node_state();
            entries.into_iter().for_each(|(key, value)| state.set(key, value));
        });
    }

    fn round(&mut self, other: &mut Self) -> Result<usize> {
        let before = self.transport.statistics();
        let until = before.num_messages_total + MESSAGES;
        self.server.gossip(other.server.chitchat_id().gossip_advertise_addr)?;
        self.runtime.block_on(async {
            while self.transport.statistics().num_messages_total < until {
                yield_now().await;
            }
            rest().await;
        });
        Ok((self.transport.statistics().num_bytes_total - before.num_bytes_total) as usize)
    }

    fn version(&self, participant: usize) -> Option<u64> {
        self.with(|node| Some(node.node_state(&chitchat_id(participant))?.max_version()))
    }

    fn entry_count(&self) -> usize {
        self.with(|node| node.node_states().values().map(|state| state.num_key_values()).sum())
    }
}

fn versioned(value: String, version: u64) -> VersionedValue {
    VersionedValue { value, version, status: DeletionStatus::Set }
}

fn chitchat_id(number: usize) -> ChitchatId {
    let [_, b, c, d] = (number as u32).to_be_bytes();
    ChitchatId::new(id(number), 1, SocketAddr::from(([10, b, c, d], 7946)))
}

/// Yields to the runtime, so that the nodes handle all pending messages.
async fn rest() {
    for _ in 0..4 {
        yield_now().await;
    }
}

fn config(number: usize) -> ChitchatConfig {
    let chitchat_id = chitchat_id(number);
    ChitchatConfig {
        listen_addr: chitchat_id.gossip_advertise_addr,
        chitchat_id,
        cluster_id: "bench".to_owned(),
        gossip_interval: NEVER,
        seed_nodes: Vec::new(),
        failure_detector_config: FailureDetectorConfig::default(),
        marked_for_deletion_grace_period: NEVER,
        catchup_callback: None,
        extra_liveness_predicate: None,
        // The newer version, which compresses digests.
        protocol_version: ProtocolVersion::V1,
    }
}
