//! Starting, stopping, logging and monitoring.

use std::io::{BufRead as _, BufReader};

use plasmid::{MemberState, Node};

use crate::agent::helpers::{Agent, command, unique_name, until};
use crate::cluster::listen;

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn an_agent_without_http_is_a_member_until_a_signal_ends_it() {
    let cluster = unique_name();
    let node = Node::builder(&cluster).start().expect("a node");
    for signal in ["INT", "TERM"] {
        let mut agent = Agent::spawn(&mut command(&cluster, &["--id", &format!("{signal}\x1b")]));
        let start = format!("cluster    {cluster}\nid         {signal}\\u{{1b}}\naddresses  127.");
        assert!(agent.introduction.starts_with(&start), "{}", agent.introduction);
        let id = format!("{signal}\x1b").into_bytes();
        let state = || node.members().expect("members").into_iter().find(|one| one.id == id);
        until(|| state().is_some_and(|member| member.state == MemberState::Alive));
        let (status, log) = agent.stop(signal);
        assert!(status.success(), "{status}: {log}");
        // A killed agent would remain, as a failed member.
        until(|| state().is_none());
    }
}

#[test]
fn an_agent_logs_the_changes_of_members() {
    let cluster = unique_name();
    let mut agent = Agent::spawn(&mut command(&cluster, &["--failure-timeout", "30s"]));
    let mut log = BufReader::new(agent.child.stderr.take().expect("a pipe")).lines();
    let mut expect = |text: &str| assert!(log.any(|line| line.expect("text").ends_with(text)));
    let node = Node::builder(&cluster).id("web").start().expect("a node");
    expect("member 'web' has joined");
    node.close().expect("a departure");
    expect("member 'web' has left");
    let mut other = Agent::spawn(&mut command(&cluster, &["--id", "killed"]));
    expect("member 'killed' has joined");
    other.child.kill().expect("a running agent");
    expect("member 'killed' has failed");
}

#[test]
fn a_program_finds_the_page_in_json() {
    let agent = Agent::start(&["--json", "--id", "a"]);
    let json: serde_json::Value = serde_json::from_str(&agent.introduction).expect("JSON");
    assert_eq!(json["id"], "a");
    assert_eq!(json["page"], format!("http://127.0.0.1:{}/", agent.port()));
    assert_eq!(agent.ask("GET /", &[]).status, 200);
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn shared_keys_outlive_an_agent_with_a_data_directory() {
    let cluster = unique_name();
    let directory = tempfile::tempdir().expect("a directory");
    let arguments = ["--http", "0", "--allow-writes", "--data-dir"];
    let start = || Agent::spawn(command(&cluster, &arguments).arg(directory.path().join("data")));
    let mut agent = start();
    assert_eq!(agent.put("key=sale", &[], b"on").status, 200);
    // An open page must not keep the agent running.
    let _page = agent.open("GET /changes", &[]);
    assert!(agent.stop("TERM").0.success());
    assert_eq!(start().ask("GET /shared?key=sale", &[]).text(), "on");
}

#[test]
fn health_waits_for_a_silent_seed_and_does_not_name_it() {
    let (seed, address) = listen();
    let cluster = unique_name();
    let mut agent = Agent::spawn(&mut command(&cluster, &["--http", "0", "--seeds", &address]));
    let reply = agent.ask("GET /healthz", &[]);
    assert_eq!(reply.status, 503);
    assert_eq!(reply.text(), "The node waits for the state of its cluster.\n");

    drop(seed);
    let mut log = BufReader::new(agent.child.stderr.take().expect("a pipe")).lines();
    assert!(log.any(|line| line.expect("text").contains(&address)));
    assert_eq!(agent.ask("GET /healthz", &[]).status, 503, "the seed may be restarting");

    let _seed = Agent::spawn(&mut command(&cluster, &["--listen", &address]));
    until(|| agent.ask("GET /healthz", &[]).status == 200);
}

#[test]
fn metrics_have_the_format_of_prometheus() {
    let agent = Agent::start(&["--allow-writes"]);
    agent.put("key=sale", &[], b"on");
    let reply = agent.ask("GET /metrics", &[]);
    assert_eq!(reply.header("content-type"), Some("text/plain; version=0.0.4; charset=utf-8"));
    assert!(reply.text().contains("\nplasmid_keys{map=\"shared\"} 1\n"), "{}", reply.text());
}

#[test]
fn an_agent_that_cannot_serve_names_the_cause() {
    let (_listener, taken) = listen();
    for (arguments, token, cause) in [
        (&["--http", &taken][..], "", "cannot serve HTTP at 127.0.0.1:"),
        (&["--http", "shop:80"], "", "after localhost or an IP address"),
        (&["--http", "0.0.0.0:0"], "", "needs a token: set PLASMID_HTTP_TOKEN"),
        (&["--http", "0"], "hunter2", "PLASMID_HTTP_TOKEN must have 16 to 1024"),
        (&["--http", "0", "--http-token-file", "missing"], "", "the token from missing"),
        (&["--allow-writes"], "", "--http <ADDRESS>"),
        (&["--publish", "flags/"], "", "--http <ADDRESS>"),
        (&["--http", "0", "--publish", ""], "", "a prefix that is not empty"),
        (&["--http", "0", "--allow-origin", "*"], "", "--publish <PREFIX>"),
        (&["--http", "0", "--publish", "a", "--allow-origin", "a.example"], "", "give a scheme"),
    ] {
        let mut command = command(&unique_name(), arguments);
        let output = command.env("PLASMID_HTTP_TOKEN", token).output().expect("the program");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");
        assert!(error.contains(cause) && !error.contains("hunter2"), "{error}");
    }
}
