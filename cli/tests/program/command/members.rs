//! `members` and `evict`, and what a visit leaves behind.

use plasmid::{Host, MemberState, Status};

use crate::cluster::{Cluster, eventually};

#[test]
fn only_a_dead_member_is_evicted() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut cluster = Cluster::of(1);
    cluster.add("old", |node| node.path(directory.path().join("state")));
    cluster.run("evict old").fails(2, "'old' is alive");
    cluster.run("evict nobody").fails(1, "there is no member 'nobody'");

    cluster.nodes.pop().expect("a node").close().expect("a clean end");
    let old = || cluster.host().view().expect("a view");
    eventually("it is stopped", || {
        old().participant(b"old").is_some_and(|old| old.member_state() == MemberState::Stopped)
    });
    assert!(cluster.run("members --state stopped").ok().starts_with("old\tstopped\t"));
    cluster.run("evict old --all").ok();
    assert_eq!(old().participant(b"old").map(|old| old.status()), Some(Status::Evicted));
    assert_eq!(old().participants().len(), 2, "the command has become a member");
    let address = cluster.nodes[0].addresses()[0];
    let machine = cluster.nodes[0].place("m0").expect("a node").machine().expect("a machine");
    let version = env!("CARGO_PKG_VERSION");
    let rest = format!(r#""machine":"{machine}","zone":null,"version":"{version}""#);
    let expected =
        format!("[{{\"id\":\"m0\",\"state\":\"alive\",\"addresses\":[\"{address}\"],{rest}}}]\n");
    assert_eq!(cluster.run("members --json").ok(), expected);
}

#[test]
fn a_member_without_a_valid_version_shows_as_unknown() {
    let cluster = Cluster::of(1);
    for (id, card) in [("none", "push\n"), ("odd", "version \x1b[2J\n")] {
        let host = Host::new(id, cluster.config()).expect("a host");
        host.change(|host| host.set_card(card.as_bytes())).expect("a host").expect("a card");
        cluster.meet(&host);
    }
    let members: serde_json::Value =
        serde_json::from_str(&cluster.run("members --json").ok()).expect("JSON");
    let versions = [0, 1, 2].map(|at| members[at].get("version").expect("a field").as_str());
    assert_eq!(versions, [Some(env!("CARGO_PKG_VERSION")), None, None]);
    let table = cluster.run("members").ok();
    assert!(table.lines().all(|line| line.split('\t').count() == 3), "{table}");
    let findings = cluster.run("doctor").ok();
    assert!(
        findings.contains("unknown\tversion\tno version is known of 2 members\n"),
        "{findings}"
    );
}

#[test]
fn commands_leave_no_member_and_no_departure_behind() {
    let cluster = Cluster::of(2);
    for line in
        ["set k v --all", "get k", "delete k --all", "members", "doctor", "export"].repeat(5)
    {
        let mut command = cluster.command(&line.split(' ').collect::<Vec<_>>());
        // A short command must ignore the variables that describe a long-lived node.
        command.env("PLASMID_ID", "m0").env("PLASMID_PATH", "/nowhere/state");
        crate::cluster::finish(&mut command, b"").ok();
    }
    for node in &cluster.nodes {
        assert_eq!(node.host().view().expect("a view").participants().len(), 2);
        assert_eq!(node.host().read(|host| host.conflicts()), Ok(0));
    }
}
