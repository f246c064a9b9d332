//! chitchat's own server. Each host has a runtime, whose paused clock follows the network's.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use chitchat::transport::{ChannelTransport, RecvOutcome, SendOutcome, Socket, Transport};
use chitchat::{
    ChitchatConfig, ChitchatEnvelope, ChitchatHandle, ChitchatId, FailureDetectorConfig,
    ProtocolVersion, spawn_chitchat,
};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Mutex;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use crate::library::{Case, Library, NEWS, Store};
use crate::simulated::datagrams::Process;

const INTERVAL_MS: u64 = 1000;
const FIRST_PORT: u16 = 7000;

/// A datagram after the address of the other side.
type Datagram = (usize, Vec<u8>);

fn address(at: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], FIRST_PORT + at as u16))
}

fn id(at: usize) -> ChitchatId {
    ChitchatId::new(format!("h{at}"), 1, address(at))
}

/// A datagram waits in a queue while at most this many later ones arrive.
const MAX_OVERTAKEN: u32 = 1_000;

thread_local! {
    /// The messages under way, by their serial numbers.
    static FLYING: RefCell<BTreeMap<u32, RecvOutcome>> = RefCell::default();
    static SERIAL: Cell<u32> = Cell::default();
}

/// Keeps a message. Returns a datagram of the same length, which has its serial number.
fn deposit(message: RecvOutcome) -> Vec<u8> {
    let serial = SERIAL.replace(SERIAL.get() + 1);
    let mut datagram = vec![0; message.num_bytes_received];
    datagram[..4].copy_from_slice(&serial.to_le_bytes());
    FLYING.with_borrow_mut(|flying| flying.insert(serial, message));
    datagram
}

/// Returns the message of a datagram, and forgets the messages that are so old that they are lost.
fn collect(datagram: &[u8]) -> RecvOutcome {
    let serial = u32::from_le_bytes(*datagram.first_chunk().expect("a serial number"));
    FLYING.with_borrow_mut(|flying| {
        *flying = flying.split_off(&serial.saturating_sub(MAX_OVERTAKEN));
        flying.remove(&serial).expect("a datagram that is under way")
    })
}

/// The server's ends of the two queues that stand for a socket.
#[derive(Clone)]
struct Queues {
    incoming: Arc<Mutex<UnboundedReceiver<RecvOutcome>>>,
    outgoing: mpsc::Sender<Datagram>,
}

#[async_trait]
impl Transport for Queues {
    async fn open(&self, address: SocketAddr) -> Result<Box<dyn Socket>> {
        let echo = ChannelTransport::default().open(address).await?;
        Ok(Box::new(Port { queues: self.clone(), echo }))
    }
}

struct Port {
    queues: Queues,
    /// chitchat's encoding is private. This socket encodes and decodes a message to itself.
    echo: Box<dyn Socket>,
}

#[async_trait]
impl Socket for Port {
    fn local_addr(&self) -> Result<SocketAddr> {
        self.echo.local_addr()
    }

    async fn send(&mut self, to: SocketAddr, envelope: ChitchatEnvelope) -> Result<SendOutcome> {
        let outcome = self.echo.send(self.local_addr()?, envelope).await?;
        let datagram = deposit(self.echo.recv().await?);
        self.queues.outgoing.send(((to.port() - FIRST_PORT).into(), datagram))?;
        Ok(outcome)
    }

    async fn recv(&mut self) -> Result<RecvOutcome> {
        self.queues.incoming.lock().await.recv().await.context("the run is over")
    }
}

pub(crate) struct Chitchat {
    runtime: Runtime,
    server: ChitchatHandle,
    incoming: UnboundedSender<RecvOutcome>,
    outgoing: mpsc::Receiver<Datagram>,
    start_ms: u64,
    now_ms: u64,
}

impl Chitchat {
    fn with<T>(&self, work: impl FnOnce(&mut chitchat::Chitchat) -> T) -> T {
        let _clock = self.runtime.enter();
        work(&mut self.server.chitchat().try_lock().expect("the server waits"))
    }

    fn has_key(&self, writer: usize, key: &str) -> bool {
        self.with(|it| it.node_state(&id(writer)).is_some_and(|state| state.get(key).is_some()))
    }
}

impl Process for Chitchat {
    fn receive(&mut self, datagram: &[u8], _: usize, _: u64) {
        self.incoming.send(collect(datagram)).expect("the server runs");
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<Datagram> {
        self.runtime.block_on(async {
            tokio::time::advance(Duration::from_millis(now_ms - self.now_ms)).await;
            // The timer has woken the server, which runs now.
            tokio::task::yield_now().await;
        });
        self.now_ms = now_ms;
        self.outgoing.try_iter().collect()
    }

    fn timeout_ms(&self) -> u64 {
        INTERVAL_MS - (self.now_ms - self.start_ms) % INTERVAL_MS
    }
}

impl Library for Chitchat {
    const NAME: &str = "chitchat";
    const FIXED_BUDGET: Option<usize> = Some(65_507);

    fn refuses(case: Case) -> Option<&'static str> {
        (case.hosts > 256).then_some("a run takes far more than a minute")
    }

    fn start(at: usize, _: Case, now_ms: u64) -> Self {
        let config = ChitchatConfig {
            chitchat_id: id(at),
            cluster_id: "bench".into(),
            gossip_interval: Duration::from_millis(INTERVAL_MS),
            listen_addr: address(at),
            seed_nodes: vec![address(0).to_string()],
            failure_detector_config: FailureDetectorConfig::default(),
            marked_for_deletion_grace_period: Duration::from_secs(900),
            catchup_callback: None,
            extra_liveness_predicate: None,
            // The newer version, which compresses digests.
            protocol_version: ProtocolVersion::V1,
        };
        let ((incoming, receiver), (sender, outgoing)) = (unbounded_channel(), mpsc::channel());
        let queues = Queues { incoming: Arc::new(Mutex::new(receiver)), outgoing: sender };
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .expect("a runtime");
        let server = runtime.block_on(spawn_chitchat(config, vec![], &queues)).expect("a server");
        Chitchat { runtime, server, incoming, outgoing, start_ms: now_ms, now_ms }
    }

    fn knows(&self, hosts: usize) -> bool {
        self.with(|it| it.node_states().len() == hosts)
    }

    fn live_count(&self) -> usize {
        self.with(|it| it.live_nodes().count())
    }

    fn shows_failed(&self, at: usize) -> bool {
        self.with(|it| it.dead_nodes().any(|dead| *dead == id(at)))
    }

    fn write_news(&mut self) {
        self.set("news", NEWS, false);
    }

    fn has_news(&self, writer: usize) -> bool {
        self.has_key(writer, "news")
    }
}

/// chitchat has only own keys, and a value must fit into a datagram.
impl Store for Chitchat {
    const MAX_VALUE_BYTES: usize = 1000;
    const HAS_SHARED_KEYS: bool = false;

    fn set(&mut self, key: &str, value: &str, _: bool) {
        self.with(|it| it.self_node_state().set(key, value));
    }

    fn has(&self, key: &str, _: bool) -> bool {
        self.has_key(0, key)
    }
}
