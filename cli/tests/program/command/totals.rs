//! `total` and `clear`, and the other commands beside totals.

use std::time::Duration;

use crate::cluster::{Cluster, eventually, shared};

const HOUR: Duration = Duration::from_secs(3_600);

#[test]
fn total_prints_the_adds_of_running_and_closed_members() {
    let cluster = Cluster::of(2);
    let hits = [0, 1].map(|at| cluster.nodes[at].host().totals("hits/"));
    for (at, name, amount) in [(0, "alice", 1), (1, "alice", 2), (1, "bob", -5)] {
        hits[at].add(name, amount, HOUR).expect("a share");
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
fn clear_ends_one_total_or_those_of_a_prefix() {
    let cluster = Cluster::of(2);
    for key in ["hits/al", "hits/alice", "hits/bob", "views/alice"] {
        let (prefix, name) = key.split_once('/').expect("a prefix");
        cluster.host().totals(format!("{prefix}/")).add(name, 3, HOUR).expect("a share");
    }
    let check_left = |keys: &str| {
        for node in &cluster.nodes {
            assert_eq!(
                node.host().totals("").names().expect("a host").join(&b' '),
                keys.as_bytes()
            );
        }
    };
    assert_eq!(cluster.run("clear hits/al --dry-run").ok(), "clear\thits/al\n");
    assert_eq!(cluster.run("clear hits/al --all --json").ok(), "{\"confirmed\":2}\n");
    check_left("hits/alice hits/bob views/alice");
    cluster.run("clear hits/al").fails(1, "there is no total 'hits/al'");

    let listed = cluster.run("clear --prefix hits/ --dry-run").ok();
    assert_eq!(listed, "clear\thits/alice\nclear\thits/bob\n");
    cluster.run("clear --prefix ").fails(2, "would clear all totals");
    check_left("hits/alice hits/bob views/alice");
    cluster.run("clear --prefix hits/ --all").ok();
    check_left("views/alice");
    cluster.run("clear --prefix hits/").fails(1, "no total starts with 'hits/'");
    assert_eq!(cluster.host().totals("hits/").add("alice", 1, HOUR), Ok(1));
}

/// Returns a cluster with the total `hits/alice`, and the shared key that holds it.
fn cluster_with_total() -> (Cluster, String) {
    let cluster = Cluster::of(1);
    cluster.host().totals("hits/").add("alice", 3, HOUR).expect("a share");
    let (key, _) = cluster.host().shared().entries().expect("a host").pop_first().expect("a key");
    (cluster, String::from_utf8(key).expect("text"))
}

#[test]
fn no_command_claims_to_change_a_key_that_holds_totals() {
    let (cluster, key) = cluster_with_total();
    cluster.run(&format!("set {key} 0")).fails(2, "holds totals");
    cluster.run(&format!("delete {key}")).fails(2, "holds totals");
    cluster.run("delete hits/alice").fails(1, "plasmid clear");
    let file = format!("{{\"new\": 1,\n\"{key}\": 0}}");
    for flag in ["", " --dry-run"] {
        let ran = cluster.run(&format!("delete --prefix hits/{flag}")).fails(1, "plasmid clear");
        assert_eq!(ran.text(), "");
        cluster
            .feed(&format!("import -{flag}"), file.as_bytes())
            .fails(2, "line 2: the shared key");
    }
    assert_eq!(shared(cluster.host(), "new"), None);

    for line in ["delete --prefix hits/", "import - --prune=hits/"] {
        cluster.run("set hits/limit 5").ok();
        let listed = cluster.feed(&format!("{line} --dry-run"), b"{}").ok();
        assert_eq!(listed, "delete\thits/limit\n");
        cluster.feed(line, b"{}").fails(0, "the totals in 1 shared key stay");
        assert_eq!(shared(cluster.host(), "hits/limit"), None);
    }
    assert_eq!(cluster.run("total hits/alice").ok(), "3\n");
}

#[test]
fn a_dry_run_shows_only_the_merges_that_change_a_total() {
    let (cluster, key) = cluster_with_total();
    let export = cluster.run("export").ok();
    assert_eq!(cluster.feed("import - --dry-run", export.as_bytes()).ok(), "");
    cluster.host().totals("hits/").add("alice", 1, HOUR).expect("a share");
    assert_eq!(cluster.feed("import - --dry-run", export.as_bytes()).ok(), "");

    let (other, other_key) = cluster_with_total();
    let export = other.run("export").ok().replace(&other_key, &key);
    let listed = cluster.feed("import - --dry-run", export.as_bytes()).ok();
    assert!(listed.starts_with(&format!("merge\t{key}\t")), "{listed}");
    assert_eq!(cluster.run("total hits/alice").ok(), "4\n");
    cluster.feed("import -", export.as_bytes()).ok();
    assert_eq!(cluster.run("total hits/alice").ok(), "7\n");
}
