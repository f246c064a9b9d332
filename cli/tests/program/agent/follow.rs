//! Tests `--publish` with real followers, over real WebSockets.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use plasmid::{Follower, Node, Subscription};
use tokio_tungstenite::tungstenite::protocol::Role;
use tokio_tungstenite::tungstenite::{Error, Message, WebSocket};

use crate::agent::helpers::{Agent, command, unique_name, until};
use crate::cluster::listen;

const HANDSHAKE: &str = "GET /follow HTTP/1.1\r\nHost: shop.example\r\nConnection: Upgrade\r\n\
    Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
    Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";

/// Starts an agent that publishes `flags/`, and waits until it admits followers.
fn publishing(cluster: &str, arguments: &[&str]) -> (Agent, Tab) {
    let common = ["--http", "0", "--allow-writes", "--publish", "flags/"];
    let agent = Agent::spawn(command(cluster, &common).args(arguments));
    let tab = Tab::admitted(&agent);
    (agent, tab)
}

/// Asks for a WebSocket. Returns the status, and the connection after the head of the reply.
fn handshake(agent: &Agent, headers: &str) -> (u16, TcpStream) {
    handshake_on(agent.connect(b""), headers)
}

fn handshake_on(mut stream: TcpStream, headers: &str) -> (u16, TcpStream) {
    (reply_head(&mut stream, headers)[9..12].parse().expect("a status"), stream)
}

fn reply_head(stream: &mut TcpStream, headers: &str) -> String {
    stream.write_all(format!("{HANDSHAKE}{headers}\r\n").as_bytes()).expect("a connection");
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let mut byte = [0];
        stream.read_exact(&mut byte).expect("a reply");
        head.extend(byte);
    }
    String::from_utf8(head).expect("text")
}

fn refusal(agent: &Agent, headers: &str) -> (u16, String) {
    let (status, mut stream) = handshake(agent, headers);
    assert_ne!(status, 101, "{headers}");
    let mut text = String::new();
    stream.read_to_string(&mut text).expect("text");
    (status, text)
}

struct Tab {
    socket: WebSocket<TcpStream>,
    follower: Follower,
    /// Every byte of every message that has arrived.
    received: Vec<u8>,
}

impl Tab {
    fn read(&mut self) -> Message {
        loop {
            match self.socket.read() {
                // The end of another test's process can interrupt a read that has a timeout.
                Err(Error::Io(error)) if error.kind() == ErrorKind::Interrupted => {}
                result => return result.expect("a message"),
            }
        }
    }

    fn admitted(agent: &Agent) -> Tab {
        let mut stream = None;
        until(|| stream.insert(handshake(agent, "")).0 == 101);
        let socket = WebSocket::from_raw_socket(stream.expect("a stream").1, Role::Client, None);
        Tab { socket, follower: Follower::new(), received: Vec::new() }
    }

    fn follow_until(&mut self, condition: impl Fn(&Follower) -> bool) {
        let mut heartbeats = 0;
        while !condition(&self.follower) {
            let Message::Binary(message) = self.read() else { continue };
            heartbeats += usize::from(message.is_empty());
            assert!(heartbeats < 12, "the condition is still false");
            self.received.extend_from_slice(&message);
            self.follower.receive(&message).expect("a valid message");
            let answer = self.follower.transmit();
            if !answer.is_empty() {
                self.socket.send(Message::binary(answer)).expect("an open connection");
            }
        }
    }

    fn wait_for(&mut self, key: &str, value: Option<&str>) {
        self.follow_until(|one| one.is_synced() && one.get(key) == value.map(str::as_bytes));
    }

    fn close_code(mut self) -> u16 {
        for _ in 0..12 {
            if let Message::Close(frame) = self.read() {
                return frame.expect("a reason").code.into();
            }
        }
        panic!("the connection is still open");
    }
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn a_follower_gets_the_changes_of_the_prefix_and_nothing_else() {
    let cluster = unique_name();
    let node = Node::builder(&cluster).id("member-7").start().expect("a node");
    let (host, shared) = (node.host(), node.host().shared());
    shared.set("flags/sale", "on").expect("a write");
    shared.set("password", "hunter2").expect("a write");
    let (mut agent, mut tab) = publishing(&cluster, &["--id", "agent-7"]);
    tab.wait_for("flags/sale", Some("on"));

    host.set("flags", "hunter2").expect("a write");
    host.set("flags/own", "1").expect("a write");
    tab.wait_for("flags/own", Some("1"));
    shared.delete("flags/sale").expect("a write");
    tab.wait_for("flags/sale", None);
    agent.put("key=flags/short", &[], b"lived");
    tab.wait_for("flags/short", Some("lived"));
    agent.put("key=flags/short&ttl=200ms", &[], b"lived");
    tab.wait_for("flags/short", None);
    for value in ["2", "3"] {
        agent.put("key=flags/own", &[], value.as_bytes());
        tab.wait_for("flags/own", Some(value));
    }

    let received = String::from_utf8_lossy(&tab.received);
    assert!(received.contains("lived"), "the search below needs plain bytes");
    for private in ["password", "hunter2", "member-7", "agent-7", "127.0.0.1", &cluster] {
        assert!(!received.contains(private), "{private}");
    }
    let (status, log) = agent.stop("TERM");
    assert!(status.success(), "{log}");
    assert_eq!(log.matches("\"flags/own\" has different values").count(), 1, "{log}");
    assert_eq!(tab.close_code(), 1001);
}

#[test]
fn a_follower_that_does_not_read_skips_values_and_delays_nobody() {
    let (agent, mut slow) = publishing(&unique_name(), &[]);
    let mut prompt = Tab::admitted(&agent);
    slow.follow_until(Follower::is_synced);
    let mut value = String::new();
    for _ in 0..40 {
        value = (0..1500).map(|_| plasmid::new_secret().expect("random numbers")).collect();
        agent.put("key=flags/large", &[], value.as_bytes());
        prompt.wait_for("flags/large", Some(&value));
    }
    slow.wait_for("flags/large", Some(&value));
    assert!(slow.received.len() < prompt.received.len() / 2, "{}", slow.received.len());
}

#[test]
fn a_quiet_connection_has_heartbeats_and_answers_pings() {
    let (_agent, mut tab) = publishing(&unique_name(), &[]);
    tab.follow_until(Follower::is_synced);
    tab.socket.send(Message::Ping("hello".into())).expect("an open connection");
    let mut missing = vec![Message::Pong("hello".into()), Message::binary(Vec::new())];
    for _ in 0..4 {
        let message = tab.read();
        missing.retain(|one| *one != message);
        if missing.is_empty() {
            return;
        }
    }
    panic!("{missing:?} did not arrive");
}

#[test]
fn a_follower_that_breaks_a_limit_is_closed_with_the_reason() {
    let (agent, mut bystander) = publishing(&unique_name(), &[]);
    let too_large = Message::binary(vec![0; Subscription::MAX_MESSAGE_BYTES + 1]);
    for (message, count, code) in [
        (too_large, 1, 1009),
        (Message::text("hello"), 1, 1003),
        (Message::binary(vec![0xff; 100]), 1, 1008),
        // Each of these is valid, but they come faster than the rate allows.
        (Message::binary(Vec::new()), 1000, 1008),
    ] {
        let mut tab = Tab::admitted(&agent);
        (0..count).for_each(|_| tab.socket.write(message.clone()).expect("room"));
        tab.socket.flush().expect("an open connection");
        assert_eq!(tab.close_code(), code, "{count} of {message:?}");
    }
    agent.put("key=flags/sale", &[], b"on");
    bystander.wait_for("flags/sale", Some("on"));
}

#[test]
fn the_agent_picks_the_first_subprotocol() {
    let (agent, _tab) = publishing("subprotocol", &[]);
    let head = reply_head(&mut agent.connect(b""), "Sec-WebSocket-Protocol: flags, token\r\n");
    assert!(head.contains("sec-websocket-protocol: flags\r\n"), "{head}");
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs signals")]
fn only_listed_origins_follow_and_they_reach_no_other_route() {
    let arguments =
        ["--http", "0", "--publish", "flags/", "--allow-origin", "https://shop.example"];
    let mut command = command(&unique_name(), &arguments);
    let mut agent = Agent::spawn(command.env("PLASMID_HTTP_TOKEN", unique_name()));
    Tab::admitted(&agent);
    assert_eq!(handshake(&agent, "Origin: https://shop.example\r\n").0, 101);
    let text = "Pages of this origin may not follow. Name it with --allow-origin.\n";
    for origin in ["http://shop.example", "https://shop.example:8443", "http://localhost", "null"] {
        assert_eq!(refusal(&agent, &format!("Origin: {origin}\r\n")), (403, text.into()));
    }
    assert_eq!(agent.ask("GET /follow", &[]).status, 400);
    for path in ["/", "/changes", "/shared?key=flags/a", "/follow/", "/follow/../changes"] {
        let request = format!("GET {path}");
        assert_eq!(agent.ask(&request, &[]).status, 401, "{path}");
        assert_eq!(agent.ask(&request, &["Origin: https://shop.example"]).status, 403, "{path}");
        assert_eq!(agent.ask(&request, &["Host: shop.example"]).status, 403, "{path}");
    }
    // A refusal ends the connection, so it cannot carry a request for another route.
    let second = "Origin: null\r\n\r\nGET /healthz HTTP/1.1\r\nHost: localhost\r\n";
    assert_eq!(refusal(&agent, second), (403, text.into()));
    let log = agent.stop("TERM").1;
    assert_eq!(log.matches("no --allow-origin names").count(), 1, "{log}");
    assert!(log.contains("names http://shop.example\n"), "{log}");

    assert_eq!(Agent::start(&[]).ask("GET /follow", &[]).status, 404);
}

#[test]
fn followers_have_their_own_limit_and_close_no_other_connection() {
    let arguments = ["--max-followers", "150", "--allow-origin", "*"];
    let (agent, first) = publishing(&unique_name(), &arguments);
    let mut page = agent.connect(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
    page.read_exact(&mut [0]).expect("a reply");
    // All of these connect before the first one asks, as after a restart.
    let crowd: Vec<_> = (1..150).map(|_| agent.connect(b"")).collect();
    assert_eq!(agent.ask("GET /healthz", &[]).status, 200);
    let crowd: Vec<_> = crowd.into_iter().map(|stream| handshake_on(stream, "")).collect();
    assert!(crowd.iter().all(|(status, _)| *status == 101));
    let _arriving: Vec<_> = (0..150).map(|_| agent.connect(b"")).collect();
    assert_eq!(refusal(&agent, ""), (503, "The server has too many followers.\n".into()));

    assert!(agent.ask("GET /metrics", &[]).text().ends_with("\nplasmid_followers 150\n"));
    page.write_all(b"GET /missing HTTP/1.0\r\nHost: localhost\r\n\r\n").expect("a connection");
    let mut replies = String::new();
    page.read_to_string(&mut replies).expect("text");
    assert!(replies.ends_with("There is no such page.\n"), "{replies}");
    drop(first);
    until(|| handshake(&agent, "Origin: https://any.example\r\n").0 == 101);
}

#[test]
fn followers_are_refused_until_the_node_is_ready() {
    let (seed, address) = listen();
    let cluster = unique_name();
    let arguments = ["--http", "0", "--seeds", &address, "--publish", "flags/"];
    let agent = Agent::spawn(&mut command(&cluster, &arguments));
    assert_eq!(agent.ask("GET /healthz", &[]).status, 503);
    assert_eq!(refusal(&agent, ""), (503, "The server does not have the keys yet.\n".into()));
    drop(seed);
    let _seed = Agent::spawn(&mut command(&cluster, &["--listen", &address]));
    Tab::admitted(&agent).follow_until(Follower::is_synced);
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: Windows has no limit of open files")]
fn the_number_of_followers_fits_the_limit_of_open_files() {
    let limited = |arguments: &[&str]| {
        let mut command = Command::new("/bin/sh");
        command.env_clear().args(["-c", "ulimit -Sn 100; ulimit -Hn 1000; exec \"$@\"", "sh"]);
        command.args([env!("CARGO_BIN_EXE_plasmid"), "agent", "--cluster", &unique_name()]);
        command.args(["--json", "--http", "0", "--publish", "flags/"]).args(arguments);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    };
    let agent = Agent::spawn(&mut limited(&[]));
    let json: serde_json::Value = serde_json::from_str(&agent.introduction).expect("JSON");
    assert_eq!(json["max_followers"], 232);
    let page = json["page"].as_str().expect("a URL");
    assert_eq!(json["follow"], page.replace("http", "ws") + "follow");

    let output = limited(&["--max-followers", "233"]).output().expect("the program");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("raise it to 1001"), "{error}");
}
