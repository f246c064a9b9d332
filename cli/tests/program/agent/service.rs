//! The agent under a supervisor, and beside unusual clients.

use std::io::Write as _;
use std::net::Shutdown;

use crate::agent::helpers::{Agent, Reply, command, unique_name, until};
use crate::cluster::signal;

#[test]
fn a_client_may_close_its_sending_side_or_omit_the_host_of_a_health_check() {
    let agent = Agent::start(&[]);
    until(|| agent.ask("GET /healthz", &[]).status == 200);
    for _ in 0..50 {
        let stream = agent.connect(b"GET /healthz HTTP/1.0\r\n\r\n");
        stream.shutdown(Shutdown::Write).expect("a connection");
        assert_eq!(Reply::read(stream).status, 200);
    }
    assert_eq!(Reply::read(agent.connect(b"GET / HTTP/1.0\r\n\r\n")).status, 403);
}

#[test]
fn a_resumed_upload_does_not_replace_the_value() {
    let agent = Agent::start(&["--allow-writes"]);
    until(|| agent.put("key=k", &[], b"0123").status == 200);
    assert_eq!(agent.put("key=k", &["Content-Range: bytes 2-3/4"], b"23").status, 400);
    assert_eq!(agent.ask("GET /shared?key=k", &[]).text(), "0123");
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn refusals_name_their_causes() {
    let mut agent = Agent::start(&["--publish", "flags/"]);
    assert_eq!(agent.ask("GET /follow", &[]).header("sec-websocket-version"), Some("13"));
    assert!(agent.ask("GET /", &["Host: pool"]).text().contains("'pool'"));
    assert!(agent.ask("GET /", &["Origin: http://ops"]).text().contains("'http://ops'"));
    let (_, log) = agent.stop("TERM");
    assert!(log.contains("'pool'") && log.contains("'http://ops'"), "{log}");
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn neither_a_full_log_nor_sighup_stops_the_agent() {
    let (_unread, mut log) = std::io::pipe().expect("a pipe");
    let mut command = command(&unique_name(), &["--http", "0"]);
    command.stderr(log.try_clone().expect("a pipe"));
    std::thread::spawn(move || while log.write_all(&[0; 4096]).is_ok() {});
    let mut agent = Agent::spawn(&mut command);
    signal(&agent.child, "HUP");
    assert_eq!(agent.ask("GET /", &["Host: pool"]).status, 403);
    until(|| agent.ask("GET /healthz", &[]).status == 200);
    signal(&agent.child, "TERM");
    until(|| agent.child.try_wait().expect("a process").is_some_and(|status| status.success()));
}
