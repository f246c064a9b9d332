//! Tests the access rules of the agent, and its limits on the resources of a client.

use std::fs;
use std::io::Read as _;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;

use crate::agent::helpers::{Agent, Reply, command, unique_name, until};

#[test]
fn an_agent_is_read_only_by_default() {
    let agent = Agent::start(&[]);
    assert!(agent.introduction.ends_with("/ (read-only)\n"), "{}", agent.introduction);
    for reply in [agent.put("key=a", &[], b"1"), agent.ask("DELETE /shared?key=a", &[])] {
        assert_eq!(reply.status, 403);
        assert!(reply.text().contains("--allow-writes"));
    }
    assert_eq!(agent.ask("GET /shared?key=a", &[]).status, 404);
    assert_eq!(agent.ask("POST /shared?key=a", &[]).status, 405);
}

#[test]
fn only_the_agents_own_names_and_pages_are_answered() {
    let agent = Agent::start(&["--allow-writes", "--http-host", "agent.example"]);
    for (headers, status) in [
        (&["Host: localhost:1", "Origin: http://localhost:1"][..], 200),
        (&["Host: [::1]:1", "Origin: http://[::1]:1"], 200),
        (&["Host: Agent.Example", "Origin: https://agent.example"], 200),
        (&["Host: 127.0.0.1:1", "Origin: https://agent.example:8443"], 200),
        (&["Host: other.example", "Origin: http://other.example"], 403),
        (&["Host: localhost.other.example"], 403),
        (&["Host: "], 403),
        (&["Host: localhost:1", "Origin: http://localhost:2"], 403),
        (&["Origin: https://agent.example.other.example"], 403),
        (&["Origin: null"], 403),
    ] {
        assert_eq!(agent.put("key=a", headers, b"1").status, status, "{headers:?}");
        assert_eq!(agent.ask("GET /metrics", headers).status, status, "{headers:?}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn a_public_agent_needs_the_token_except_for_monitoring() {
    let token = unique_name();
    let mut command = command(&unique_name(), &["--http", "0.0.0.0:0", "--allow-writes"]);
    let mut agent = Agent::spawn(command.env("PLASMID_HTTP_TOKEN", &token));
    let basic = |pair: String| format!("Authorization: Basic {}", BASE64_STANDARD.encode(pair));
    let bearer = |token: &str| format!("Authorization: Bearer {token}");
    for right in [bearer(&token), basic(format!("any:{token}")), basic(format!(":{token}"))] {
        assert_eq!(agent.put("key=a", &[&right], b"1").status, 200);
        assert_eq!(agent.ask("GET /", &[&right, "Host: other.example"]).status, 403);
    }
    let longer = bearer(&format!("{token}0"));
    for wrong in ["Accept: */*".into(), bearer(""), bearer(&token[..31]), longer, basic(":".into())]
    {
        for path in ["/", "/page/main.js", "/changes", "/shared?key=a", "/metrics/../", "/other"] {
            let reply = agent.ask(&format!("HEAD {path}"), &[&wrong]);
            assert_eq!(reply.status, 401, "{path} {wrong}");
            assert_eq!(reply.header("www-authenticate"), Some("Basic realm=\"plasmid\""));
        }
        assert_eq!(agent.put("key=a", &[&wrong], b"2").status, 401);
    }
    assert_eq!(agent.ask("GET /metrics", &["Host: any.example"]).status, 200);
    until(|| agent.ask("GET /healthz", &["Host: any.example"]).status == 200);
    assert!(!(agent.stop("TERM").1 + &agent.introduction).contains(&token));
}

#[test]
fn a_token_from_a_file_also_protects_loopback() {
    let token = unique_name();
    let file = tempfile::NamedTempFile::new().expect("a file").into_temp_path();
    fs::write(&file, format!("\u{feff}{token}\r\n")).expect("a writable directory");
    let agent = Agent::start(&["--http-token-file", file.to_str().expect("UTF-8")]);
    drop(file);
    assert_eq!(agent.ask("GET /", &[]).status, 401);
    assert_eq!(agent.ask("GET /", &[&format!("Authorization: Bearer {token}")]).status, 200);
}

#[test]
fn every_reply_forbids_framing_and_sniffing() {
    let agent = Agent::start(&[]);
    for request in ["GET /", "GET /missing", "HEAD /changes", "DELETE /shared"] {
        let reply = agent.ask(request, &[]);
        let policy = reply.header("content-security-policy").expect("a policy");
        assert!(policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"));
        assert_eq!(reply.header("x-content-type-options"), Some("nosniff"));
    }
}

#[test]
fn a_large_body_is_refused_before_it_has_arrived() {
    let agent = Agent::start(&["--allow-writes", "--value-bytes", "1000"]);
    assert_eq!(agent.put("key=a", &[], &[0; 1000]).status, 200);
    let announced = agent.ask("PUT /shared?key=a", &["Content-Length: 1001"]);
    let head =
        "PUT /shared?key=a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n";
    let chunks = format!("258\r\n{}\r\n", "x".repeat(0x258)).repeat(2);
    let endless = Reply::read(agent.connect((head.to_owned() + &chunks).as_bytes()));
    // A client that sends everything before it reads must get the reason too.
    let sent = agent.put("key=a", &[], &vec![0; 2_000_000]);
    for reply in [announced, endless, sent] {
        assert_eq!(reply.status, 413);
        assert!(reply.text().contains("`value_bytes` is 1000"));
    }
    assert_eq!(agent.ask("GET /shared?key=a", &[]).body, [0; 1000]);
}

#[test]
fn one_connection_too_many_closes_the_oldest() {
    let agent = Agent::start(&[]);
    let open = || {
        let mut stream = agent.open("GET /changes", &[]);
        stream.read_exact(&mut [0]).expect("a reply");
        stream
    };
    let mut oldest = open();
    let _others: Vec<_> = (1..128).map(|_| open()).collect();
    assert_eq!(agent.ask("GET /metrics", &[]).status, 200);
    // An open stream sends something every second.
    let mut chunk = [0; 4096];
    let reads = std::iter::repeat_with(|| oldest.read(&mut chunk).map_err(|error| error.kind()));
    let reads = reads.filter(|read| *read != Err(std::io::ErrorKind::Interrupted));
    assert!(reads.take(100).any(|read| read.expect("no error") == 0));
}
