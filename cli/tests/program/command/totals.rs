//! `total`.

use std::time::Duration;

use crate::cluster::{Cluster, eventually};

#[test]
fn total_prints_the_adds_of_running_and_closed_members() {
    let cluster = Cluster::of(2);
    let hits = [0, 1].map(|at| cluster.nodes[at].host().totals("hits/"));
    for (at, name, amount) in [(0, "alice", 1), (1, "alice", 2), (1, "bob", -5)] {
        hits[at].add(name, amount, Duration::from_secs(3_600)).expect("a share");
    }
    cluster.nodes[1].close().expect("a close");
    eventually("the adds have arrived", || hits[0].get("bob") == Ok(-5));

    assert_eq!(cluster.run("total hits/alice").ok(), "3\n");
    assert_eq!(cluster.run("total hits/carol").ok(), "0\n");
    assert_eq!(cluster.run("total --prefix hits/").ok(), "hits/alice\t3\nhits/bob\t-5\n");
    let json: serde_json::Value = cluster.run("total hits/bob --json").ok().parse().expect("JSON");
    assert!(json["total"] == -5 && json["ttl_ms"].as_u64() > Some(3_000_000), "{json}");
}

#[test]
fn a_delete_leaves_the_keys_of_totals_and_says_so() {
    let cluster = Cluster::of(1);
    cluster.host().totals("hits/").add("alice", 3, Duration::from_secs(3_600)).expect("a share");
    cluster.run("delete --prefix hits/").fails(0, "because it holds totals");
    assert_eq!(cluster.run("total hits/alice").ok(), "3\n");
}
