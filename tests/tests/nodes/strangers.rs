//! Strangers open many connections to a node. They do not belong to the cluster, and only want to
//! keep the node from its work.

use std::collections::VecDeque;
use std::io::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use fastrand::Rng;
use plasmid::{Config, Host, Mode, Rounds};
use plasmid_tests::craft::{prefixed, varint};

use crate::cluster::{Cluster, SECRET};

/// An attacker keeps so many connections open. Then it closes the oldest one for each new one.
const MAX_OPEN: usize = 300;

/// The nodes write so often while a test counts their rounds.
const WRITES: u32 = 20;
const PAUSE: Duration = Duration::from_millis(50);

/// A test counts the rounds up to so often, and the best result counts, because other programs can
/// slow down the nodes for a moment.
const TRIES: u32 = 4;

/// An attack can make the node open so many descriptors more, and use so many KiB more.
const MAX_EXTRA_DESCRIPTORS: usize = 100;
const MAX_EXTRA_KIB: usize = 64 << 10;

/// An attack: the bytes that each connection begins with, and the pause between two connections.
struct Attack {
    name: &'static str,
    bytes: Vec<u8>,
    pause: Duration,
}

fn attacks(cluster: &str) -> Vec<Attack> {
    let attack = |name, bytes, pause| Attack { name, bytes, pause: Duration::from_millis(pause) };
    let mut garbage = vec![0; 1000];
    Rng::with_seed(1).fill(&mut garbage);
    // The largest frame, without its last byte.
    let longest = 256 << 10;
    let part = [prefixed(&[0]), varint(longest), vec![1; longest as usize - 1]].concat();
    // This asks for everything that the node holds. The attacker never reads the answer.
    let config = Config { cluster: cluster.into(), ..Config::default() };
    let stranger = Host::new("stranger", config).expect("a host");
    let mut stream = stranger.create_stream(Rounds::Many, Mode::PushPull).expect("a stream");
    stream.gossip();
    let syn = stream.transmit(usize::MAX).expect("a message");
    vec![
        attack("silence", Vec::new(), 1),
        attack("garbage", garbage, 1),
        attack("a part of a frame", part, 10),
        // Each answer takes as much work as an answer to a member.
        attack("a question", syn, 100),
    ]
}

/// Open connections until the test drops the sender of `end`.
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

/// The number of rounds that the first node completes in a second, while all nodes write.
fn rate(cluster: &mut Cluster) -> f64 {
    let (start, before) = (Instant::now(), cluster.processes[0].rounds());
    for _ in 0..WRITES {
        cluster.write();
        thread::sleep(PAUSE);
    }
    (cluster.processes[0].rounds() - before) as f64 / start.elapsed().as_secs_f64()
}

fn attack(test: &str, arguments: &[&str]) {
    let mut cluster = Cluster::new(test);
    for id in ["a", "b", "c", "d"] {
        cluster.start(id, arguments);
    }
    cluster.write_large(100 << 10);
    cluster.wait_converged();
    let port = cluster.processes[0].port();
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let usage = |cluster: &Cluster| {
        let node = &cluster.processes[0];
        (node.descriptors(), node.memory())
    };
    let (descriptors, memory) = usage(&cluster);
    let normal = (0..TRIES).map(|_| rate(&mut cluster)).fold(0.0, f64::max);
    for attack in &attacks(cluster.name()) {
        thread::scope(|scope| {
            let (_running, end) = mpsc::channel();
            scope.spawn(move || run(attack, address, &end));
            // The attack needs some time before it has its full effect.
            rate(&mut cluster);
            let is_fast = (0..TRIES).any(|_| 2.0 * rate(&mut cluster) >= normal);
            let (name, now) = (attack.name, usage(&cluster));
            assert!(is_fast, "{name}: less than half of {normal:.0} rounds a second");
            assert!(now.0 <= descriptors + MAX_EXTRA_DESCRIPTORS, "{name}: {} descriptors", now.0);
            assert!(now.1 <= memory + MAX_EXTRA_KIB, "{name}: {} KiB, not {memory}", now.1);
        });
    }
    cluster.wait_converged();
}

#[test]
fn strangers_cannot_keep_a_node_from_its_work() {
    attack("strangers", &[]);
}

#[test]
fn strangers_cannot_keep_a_node_with_a_secret_from_its_work() {
    attack("strangers-secret", &[SECRET]);
}
