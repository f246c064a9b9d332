//! `doctor`.

use std::time::Duration;

use plasmid::Host;

use crate::cluster::{CLOSED_PORT, Cluster, PATIENCE, now, serve};

#[test]
fn a_healthy_cluster_has_no_problems() {
    let cluster = Cluster::of(2);
    cluster.host().shared().set("sale", "on").expect("a write");
    cluster.host().wait_seen(None, Some(1), PATIENCE).expect("a confirmation");
    let version = env!("CARGO_PKG_VERSION");
    let expected = format!(
        "ok\tmember\treached 2 live members\n\
         ok\tversion\tplasmid {version} runs at 2 members\n\
         ok\tlimits\t2 members have the same limits\n\
         ok\tclock\tthis machine has the same time as 2 members\n\
         ok\tkey\t'sale' has 2 bytes from 'm0' at 2 members\n"
    );
    assert_eq!(cluster.run("doctor sale").ok(), expected);
    let ran = cluster.run("doctor other").fails(1, "found 1 problem");
    assert!(ran.text().contains("no member has the shared key 'other'"), "{ran:?}");
}

#[test]
fn each_of_six_planted_faults_is_named() {
    let (mut cluster, mut foreign) = (Cluster::of(1), Cluster::of(0));
    cluster.add("small", |node| node.option("value_bytes", 3));
    cluster.host().shared().set("sale", "too long").expect("a write");
    foreign.add("stranger", |node| node.listen("127.0.0.1:0"));
    let foreign_seed = foreign.nodes[0].addresses()[0];
    let hour = Duration::from_secs(3600);
    let [fast, slow] = [("fast", now() + hour), ("slow", now() - hour)].map(|(id, time)| {
        let host = Host::new(id, cluster.config()).expect("a host");
        host.tick_at(time).expect("a tick");
        // The command may take its list of members from this host.
        cluster.meet(&host);
        serve(host, |_| ())
    });
    let seeds = format!("seed.invalid,{CLOSED_PORT},{foreign_seed},{fast},{slow}");
    let ran = cluster.run(&format!("doctor sale --seeds {seeds}")).fails(1, "problems");
    let text = ran.text();
    for (start, part) in [
        ("dns\t", "the seed seed.invalid:7527 was not found"),
        ("port\t", &format!("{CLOSED_PORT} refuses connections")),
        ("secret\t", &format!("{foreign_seed} closes the connection")),
        ("limits\t", "value_bytes is 3 at 'small'"),
        ("clock\tthe clock of 'fast' is ", "ahead of this machine"),
        ("clock\tthe clock of 'slow' is 1h", "behind this machine"),
        ("key\t", "'small' lacks the key 'sale'"),
    ] {
        let start = format!("problem\t{start}");
        let is_named = text.lines().any(|line| line.starts_with(&start) && line.contains(part));
        assert!(is_named, "{start}{part} is not in:\n{text}");
    }
    assert!(!text.contains("'m0' lacks") && !text.contains("clock of 'm0'"), "{text}");
}

#[test]
fn without_a_cluster_the_seeds_are_still_tried() {
    let ran = Cluster::of(0).run(&format!("doctor --json --seed {CLOSED_PORT}")).fails(3, "found");
    let findings: serde_json::Value = serde_json::from_slice(&ran.out).expect("JSON");
    assert_eq!((&findings[0]["check"], &findings[0]["state"]), (&"port".into(), &"problem".into()));
}
