//! Denial-of-service tests, in which clients outside the cluster flood a node with connections.

use std::collections::VecDeque;
use std::io::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use fastrand::Rng;
use plasmid::{Config, Host, Mode, Rounds};
use plasmid_tests::craft::{prefixed, varint};

use crate::nodes::cluster::{Cluster, assert_none_failed};

/// The number of connections that an attacker keeps open. Each further one replaces the oldest.
const MAX_OPEN: usize = 300;

/// The number of times that all nodes write during one attack, and the pause after each time.
const WRITES: u64 = 100;
const PAUSE: Duration = Duration::from_millis(10);

/// The limits on the additional descriptors and memory that a node may use under attack.
const MAX_EXTRA_DESCRIPTORS: usize = 100;
const MAX_EXTRA_KIB: usize = 64 << 10;

/// An attack: the bytes to send on each connection, and the pause between two connections.
struct Attack {
    name: &'static str,
    bytes: Vec<u8>,
    pause: Duration,
}

fn attacks(cluster: &str) -> Vec<Attack> {
    let attack = |name, bytes, pause| Attack { name, bytes, pause: Duration::from_millis(pause) };
    let mut garbage = vec![0; 1000];
    Rng::with_seed(1).fill(&mut garbage);
    // A frame of the maximum size, without its last byte.
    let longest = 256 << 10;
    let part = [prefixed(&[0]), varint(longest), vec![1; longest as usize - 1]].concat();
    // A Syn that requests the node's whole state. The attacker never reads the answer.
    let config = Config { cluster: cluster.into(), ..Config::default() };
    let stranger = Host::new("stranger", config).expect("a host");
    let mut stream = stranger.create_stream(Rounds::Many, Mode::PushPull).expect("a stream");
    stream.gossip();
    let syn = stream.transmit(usize::MAX).expect("a message");
    vec![
        attack("silence", Vec::new(), 1),
        attack("garbage", garbage, 1),
        attack("a part of a frame", part, 10),
        // Use a lower rate, because each answer costs as much as an answer to a member.
        attack("a Syn", syn, 100),
    ]
}

/// Opens connections until the test drops the sender of `end`.
fn run(attack: &Attack, address: SocketAddr, end: &Receiver<()>) {
    let mut held = VecDeque::new();
    while end.recv_timeout(attack.pause) == Err(RecvTimeoutError::Timeout) {
        // The node may refuse a connection, or close it at once.
        if let Ok(mut connection) = TcpStream::connect_timeout(&address, Duration::from_secs(1)) {
            let _ = connection.set_write_timeout(Some(Duration::from_millis(100)));
            let _ = connection.write_all(&attack.bytes);
            held.push_back(connection);
        }
        if held.len() > MAX_OPEN {
            held.pop_front();
        }
    }
}

/// Lets all nodes write, and waits until each write has reached every node. Returns the number of
/// rounds that the first node has completed meanwhile.
fn deliver_writes(cluster: &mut Cluster) -> u64 {
    let before = cluster.processes[0].rounds();
    for _ in 0..WRITES {
        cluster.write(1);
        thread::sleep(PAUSE);
        cluster.wait_values();
    }
    cluster.processes[0].rounds() - before
}

/// Waits until the first node completes one more round.
fn wait_for_round(cluster: &mut Cluster) {
    let (id, before) = (cluster.processes[0].id.clone(), cluster.processes[0].rounds());
    cluster.wait(|node| {
        if node.id != id || node.rounds() > before { Ok(()) } else { Err("has no round".into()) }
    });
}

fn attack(test: &str, secrets: &[&str]) {
    let mut cluster = Cluster::start(test, secrets);
    cluster.write(100 << 10);
    cluster.wait_converged();
    let port = cluster.processes[0].port();
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let usage = |cluster: &Cluster| {
        let node = &cluster.processes[0];
        (node.descriptors(), node.memory())
    };
    let (descriptors, memory) = usage(&cluster);
    for attack in &attacks(&cluster.name) {
        thread::scope(|scope| {
            let (_running, end) = mpsc::channel();
            scope.spawn(move || run(attack, address, &end));
            let rounds = deliver_writes(&mut cluster);
            wait_for_round(&mut cluster);
            let (name, now) = (attack.name, usage(&cluster));
            // Without pushes, each write would need a round of its own.
            assert!(rounds < WRITES, "{name}: {WRITES} writes needed {rounds} rounds");
            assert!(now.0 <= descriptors + MAX_EXTRA_DESCRIPTORS, "{name}: {} descriptors", now.0);
            assert!(now.1 <= memory + MAX_EXTRA_KIB, "{name}: {} KiB, not {memory}", now.1);
        });
    }
    cluster.wait_converged();
    assert_none_failed(&mut cluster.processes);
}

#[test]
fn a_node_withstands_connection_floods() {
    attack("strangers", &[]);
}

#[test]
#[ignore = "repeats the slow floods of the test above"]
fn a_node_with_a_secret_withstands_connection_floods() {
    attack("strangers-secret", &[&"0123456789abcdef".repeat(4)]);
}
