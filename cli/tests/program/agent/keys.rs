//! Reading and writing whole values.

use std::net::Shutdown;
use std::time::Duration;

use crate::agent::helpers::{Agent, Reply, command, until};
use crate::cluster::Cluster;

#[test]
fn any_bytes_are_a_key_or_a_value() {
    let agent = Agent::start(&["--allow-writes"]);
    let value: Vec<u8> = (0..=255).cycle().take(1 << 20).collect();
    assert_eq!(agent.put("key=%ff%00+%26", &[], &value).status, 200);
    let reply = agent.ask("GET /shared?key=%FF%00%20%26", &[]);
    assert!(reply.body == value);
    assert_eq!(reply.header("content-type"), Some("application/octet-stream"));
    assert_eq!(agent.ask("GET /shared?key=%fe%00+%26", &[]).status, 404);
    assert_eq!(agent.ask("DELETE /shared?key=%ff%00+%26", &[]).status, 200);
    assert_eq!(agent.ask("GET /shared?key=%ff%00+%26", &[]).status, 404);
}

#[test]
fn a_conditional_write_never_replaces_an_unseen_value() {
    let agent = Agent::start(&["--allow-writes"]);
    let read = || agent.ask("GET /shared?key=a", &[]);
    let unchanged = || format!("If-Match: {}", read().header("etag").expect("a tag"));
    assert_eq!(agent.put("key=a", &["If-None-Match: *"], b"1").status, 200);
    assert_eq!(agent.put("key=a", &["If-None-Match: *"], b"2").status, 412);
    let first = unchanged();
    assert_eq!(agent.put("key=a", &[&first], b"3").status, 200);
    assert_eq!(agent.put("key=a", &[&first], b"4").status, 412);
    assert_eq!(agent.ask("DELETE /shared?key=a", &[&first]).status, 412);
    assert_eq!(read().text(), "3");

    let permanent = unchanged();
    agent.put("key=a&ttl=1day", &[], b"3");
    assert_eq!(agent.put("key=a", &[&permanent], b"5").status, 412);
    let last = unchanged();
    assert_eq!(agent.ask("DELETE /shared?key=a", &[&last.replace(" \"", " W/\"")]).status, 200);
    assert_eq!(agent.put("key=a", &[&last], b"6").status, 412);
}

#[test]
fn a_write_sets_keeps_or_removes_the_ttl() {
    let agent = Agent::start(&["--allow-writes"]);
    let days_left = || {
        let reply = agent.ask("GET /shared?key=a", &[]);
        let left = reply.header("plasmid-ttl-ms")?.parse::<u64>().expect("a number");
        Some((left + 43_200_000) / 86_400_000)
    };
    for (ttl, days) in
        [("&ttl=3days", Some(3)), ("&ttl=keep", Some(3)), ("", None), ("&ttl=keep", None)]
    {
        assert_eq!(agent.put(&format!("key=a{ttl}"), &[], b"1").status, 200);
        assert_eq!(days_left(), days, "{ttl}");
    }
    agent.put("key=a&ttl=1ms", &[], b"1");
    until(|| agent.ask("GET /shared?key=a", &[]).status == 404);
    assert_eq!(agent.put("key=a&ttl=keep", &[], b"1").status, 412);
}

#[test]
fn a_key_that_holds_totals_refuses_writes() {
    let cluster = Cluster::of(1);
    cluster.host().totals("hits/").add("alice", 3, Duration::from_secs(3_600)).expect("a share");
    let (key, _) = cluster.host().shared().entries().expect("a host").pop_first().expect("a key");
    let query = format!("key={}", String::from_iter(key.iter().map(|byte| format!("%{byte:02x}"))));
    let agent = Agent::spawn(&mut command(&cluster.name, &["--allow-writes", "--http", "0"]));
    let has_key = || agent.ask(&format!("GET /shared?{query}"), &[]).status == 200;
    until(has_key);
    for reply in [agent.put(&query, &[], b"0"), agent.ask(&format!("DELETE /shared?{query}"), &[])]
    {
        assert!(reply.status == 409 && reply.text().contains("holds totals"), "{reply:?}");
    }
    assert!(has_key());
}

#[test]
fn a_bad_write_names_its_fault_and_changes_nothing() {
    let agent = Agent::start(&["--allow-writes"]);
    let long = format!("key={}", "k".repeat(129));
    for (query, fault) in [
        ("", "lacks the parameter `key`"),
        (&long, "the limit is 128"),
        ("key=a&ttl=30", "with its unit"),
        ("key=a&tll=2h", "no parameter `tll`"),
        ("key=a&ttl=0s", "between 1ms and"),
    ] {
        let reply = agent.put(query, &[], b"1");
        assert!(reply.status == 400 && reply.text().contains(fault), "{query}: {}", reply.text());
    }
    let head = "PUT /shared?key=a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n";
    let stream = agent.connect(format!("{head}half").as_bytes());
    stream.shutdown(Shutdown::Write).expect("an open connection");
    assert_eq!(Reply::read(stream).status, 400);
    assert_eq!(agent.ask("GET /shared?key=a", &[]).status, 404);
}
