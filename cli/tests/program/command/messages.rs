//! `broadcast`, `send` and `messages`.

use std::time::Duration;

use plasmid::core::internal::Scope;
use plasmid::{Error, MemberState, Node, Quorum};

use crate::cluster::{Cluster, PATIENCE, eventually};
use crate::command::watch::Watcher;

#[test]
fn each_command_delivers_its_message_and_leaves() {
    let cluster = Cluster::of(2);
    let mut readers = [0, 1].map(|at| cluster.nodes[at].host().messages("").expect("a reader"));
    cluster.run("send m1 topic -5px").ok();
    cluster.feed("broadcast topic - --all", b"a\nb").ok();
    let mut next = |at: usize| readers[at].next_timeout(PATIENCE).expect("a host").expect("news");
    let mut values = [0, 1, 1].map(|at| next(at).value().to_vec());
    values[1..].sort();
    assert_eq!(values, [&b"a\nb"[..], b"-5px", b"a\nb"]);
    eventually("the senders have left", || cluster.nodes[0].members().expect("a node").len() == 2);

    cluster.run("send nobody topic value").fails(1, "there is no live member 'nobody'");
    cluster.feed("broadcast topic -", &vec![0; 1 << 20]).fails(2, "the limit value_bytes is");
}

#[test]
fn a_sender_confirms_nothing_and_is_not_awaited() {
    let cluster = Cluster::of(1);
    let host = cluster.host();
    host.shared().set("key", "value").expect("a write");
    let sender = Node::builder(&cluster.name).scope(Scope::Key([].into())).start().expect("a node");
    sender.wait_ready(PATIENCE).expect("an end of the search");
    eventually("the sender is a member", || cluster.nodes[0].members().expect("a node").len() == 2);
    for version in [None, Some(host.set("own", "value").expect("a write"))] {
        let seen = host.wait_seen(version, Some(1), Duration::from_secs(1));
        assert!(matches!(seen, Err(Error::TimedOut(_))), "{seen:?}");
    }
    host.wait_seen_by(None, Quorum::default().all_peers(), PATIENCE).expect("nobody to wait for");
}

#[test]
#[ignore = "slow"]
fn a_sender_that_waits_stays_alive() {
    let mut cluster = Cluster::of(0);
    cluster.add("m0", |node| node.option("failure_timeout_ms", 2_000));
    let sender = Node::builder(&cluster.name).scope(Scope::Key([].into())).start().expect("a node");
    sender.wait_ready(PATIENCE).expect("an end of the search");
    let states =
        || Vec::from_iter(cluster.nodes[0].members().expect("a node").iter().map(|it| it.state));
    eventually("the sender is a member", || states().len() == 2);
    std::thread::sleep(Duration::from_secs(10));
    assert_eq!(states(), [MemberState::Alive; 2]);
}

#[test]
fn messages_prints_each_broadcast_with_the_prefix() {
    let cluster = Cluster::of(1);
    let watcher = Watcher::of(cluster.command(&["messages", "chat/"]));
    let mut first = None;
    eventually("the command has started", || {
        cluster.host().broadcast("other", "unseen").expect("a message");
        cluster.host().broadcast("chat/1", "a\nb").expect("a message");
        first = watcher.out.try_recv().ok();
        first.is_some()
    });
    assert_eq!(first.as_deref(), Some("message\tm0\tchat/1\ta\\nb"));
}
