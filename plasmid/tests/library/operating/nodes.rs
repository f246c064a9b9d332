//! Tests of real nodes in one process: closing, state files, seeds and diagnostics.
//!
//! Nodes on one machine with the same cluster name find each other, so each test uses its own name.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::time::{Duration, Instant};

use plasmid::{Error, Node, NodeOptions, Secret, new_secret};

use crate::helpers::{TIMEOUT, new_path};
use crate::operating::helpers::{builder, has_shared, wait_until};

#[test]
fn a_node_that_closes_hands_over_what_it_wrote() -> Result<(), Error> {
    let witness = builder("close").id("witness").start()?;
    // A turn can take less than a millisecond. Each writer writes before it has heard of the last.
    for turn in 0..50 {
        let value = turn.to_string();
        let writer = builder("close").id("writer").start()?;
        writer.host().set("mine", &value)?;
        if turn % 10 == 0 {
            (0..1000).try_for_each(|_| writer.host().shared().set("flag", "burst").map(drop))?;
        }
        writer.host().shared().set("flag", &value)?;
        writer.close()?;
        // The write and the departure must both have arrived by the time `close` returns.
        assert!(has_shared(&witness, "flag", &value));
        assert_eq!(witness.members()?.len(), 1, "the writer has left");
    }
    Ok(())
}

#[test]
fn a_write_that_races_with_close_arrives_or_fails() -> Result<(), Error> {
    let witness = builder("race").id("witness").start()?;
    for turn in 0..12 {
        let mut writer = builder("race").id(format!("writer-{turn}"));
        if turn % 3 == 2 {
            writer = writer.path(new_path(&format!("race-{turn}")));
        }
        let writer = writer.start()?;
        writer.wait_joined(TIMEOUT)?;
        let host = writer.host().clone();
        let writing = std::thread::spawn(move || {
            let results =
                (0_u64..).map(|at| (at, host.shared().set("flag", format!("{turn}.{at}"))));
            results.take_while(|(_, result)| result.is_ok()).last().map(|(at, _)| at)
        });
        let flag = || witness.host().shared().get("flag").expect("a host").unwrap_or_default();
        wait_until(|| flag().starts_with(format!("{turn}.").as_bytes()));
        if turn % 3 == 1 { writer.leave(TIMEOUT) } else { writer.close() }?;
        let last = format!("{turn}.{}", writing.join().expect("a thread").expect("a write"));
        wait_until(|| has_shared(&witness, "flag", &last));
    }
    Ok(())
}

#[test]
fn a_node_with_a_file_keeps_its_id_and_until_it_leaves_also_its_map() -> Result<(), Error> {
    let path = new_path("file");
    let open = || builder("file").path(&path).start();
    let other = builder("file").id("other").start()?;
    let node = open()?;
    let id = node.host().read(|host| host.id().to_vec())?;
    node.host().set("color", "red")?;
    node.wait_joined(TIMEOUT)?;
    drop(node);
    assert_eq!(other.host().get_from(&id, "color")?.as_deref(), Some(&b"red"[..]));

    // Occupy the freed port, so that the reopened node's default id differs from its stored id.
    let _port = builder("else").start()?;
    let node = open()?;
    assert_eq!(node.host().read(|host| host.id().to_vec())?, id);
    assert_eq!(node.host().get("color")?.as_deref(), Some(&b"red"[..]));
    node.wait_joined(TIMEOUT)?;
    node.leave(TIMEOUT)?;
    drop(node);

    let node = builder("file").id(&id).path(&path).start()?;
    assert_eq!(node.host().get("color")?, None);
    node.host().set("size", "9")?;
    wait_until(|| matches!(other.host().get_from(&id, "size"), Ok(Some(_))));
    Ok(())
}

/// Returns a free loopback address outside the port range for local discovery.
fn free_port() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.local_addr().expect("an address")
}

/// Starts a node that listens outside the port range for local discovery.
fn undiscoverable(test: &str, secret: Option<&str>, seeds: &[&str]) -> Result<Node, Error> {
    let secret = secret.map(Secret::new).transpose()?;
    builder(test).listen("127.0.0.1:0").seeds(seeds.iter().copied()).secrets(secret).start()
}

/// Waits until `wait_joined` fails with a specific reason, and returns that reason.
fn reason(node: &Node) -> String {
    let start = Instant::now();
    loop {
        match node.wait_joined(Duration::from_millis(10)) {
            Err(Error::TimedOut(text)) if !text.starts_with("no other node was found") => {
                return text;
            }
            Err(Error::TimedOut(_)) if start.elapsed() < TIMEOUT => {}
            result => panic!("no reason: {result:?}"),
        }
    }
}

fn has_event(node: &Node, text: &str) -> bool {
    node.events(0, Duration::ZERO).iter().any(|event| event.text == text)
}

#[test]
fn a_node_reports_why_a_seed_does_not_answer() -> Result<(), Error> {
    let secret = new_secret()?;
    let seed = undiscoverable("seeds", Some(&secret), &[])?;
    let address = seed.addresses()[0].to_string();
    let closed = format!(
        "{address} has closed the connection: give both nodes the same cluster name and the same \
         secrets, but different ids. Without a secret, also run them as one user"
    );
    let other = undiscoverable("others", Some(&secret), &[&address])?;
    assert_eq!(reason(&other), closed);
    assert!(has_event(&other, &closed));
    assert!(other.report()?.contains(&closed));

    let free = free_port().to_string();
    let alone = undiscoverable("seeds", Some(&secret), &[&free])?;
    let refused = format!("{free} refuses connections: check that a node listens there");
    assert_eq!(reason(&alone), refused);

    let server = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = server.local_addr().expect("an address").to_string();
    let lost = undiscoverable("seeds", Some(&secret), &[&address])?;
    let (mut client, _) = server.accept().expect("a connection");
    client.read_exact(&mut [0]).expect("a Syn");
    let answer = b"HTTP/1.1 400 Bad Request\r\n\r\n".repeat(3);
    client.write_all(&answer).expect("the client reads the answer");
    assert_eq!(reason(&lost), format!("{address} does not answer like a node: check the port"));
    Ok(())
}

/// Only the refusing node has the exact reason. It is not sent to the client, which may be a
/// stranger.
#[test]
fn a_node_reports_why_it_refuses_a_connection() -> Result<(), Error> {
    let (secret, other) = (new_secret()?, new_secret()?);
    let sealed = undiscoverable("called", Some(&secret), &[])?;
    let open = undiscoverable("called", None, &[])?;
    let foreign = "a node on this machine connected, but it belongs to another cluster: if it \
                   should join, give it the cluster name of this node";
    let missing = "a node on this machine connected, but it has no secret: if it should join, \
                   give it the secret of this node";
    let unknown = "a node on this machine connected, but with a secret that this node does not \
                   have: if it should join, give both the same secret";
    for (server, cluster, secret, text) in [
        (&sealed, "others", Some(&secret), foreign),
        (&sealed, "called", None, missing),
        (&sealed, "called", Some(&other), unknown),
        (&open, "called", Some(&secret), unknown),
    ] {
        let address = server.addresses()[0].to_string();
        let _client = undiscoverable(cluster, secret.map(String::as_str), &[&address])?;
        wait_until(|| has_event(server, text));
        assert!(server.report()?.contains(text));
        assert!(reason(server).contains(text));
    }
    Ok(())
}

#[test]
fn a_node_reports_invalid_seeds() -> Result<(), Error> {
    let closed = builder("names").seeds(["loclahost.invalid"]).start().map(drop);
    let is_clear =
        |text: &str| text.contains("is not localhost") && text.contains("correct the name");
    assert!(matches!(&closed, Err(Error::Address(text)) if is_clear(text)), "{closed:?}");
    let open = undiscoverable("names", None, &["loclahost.invalid"])?;
    let text = "the name of the seed loclahost.invalid:7527 was not found: correct it, or check \
                the DNS of this machine";
    assert_eq!(reason(&open), text);
    for seed in ["", "localhost:", "localhost:0", "localhost:70000", "::1:7527", "[::1]:x"] {
        let error = open.join(&[seed]);
        let is_clear = |text: &str| text.contains("is not an address: write it as 10.0.0.7:7527");
        assert!(matches!(error, Err(Error::Address(text)) if is_clear(&text)), "{seed}");
    }
    Ok(())
}

#[test]
fn nodes_with_the_same_id_report_the_conflict() -> Result<(), Error> {
    let text = "another process on this machine has the id a, too: give each node an id of its own";
    let pair = [builder("pair").id("a").start()?, builder("pair").id("a").start()?];
    for node in &pair {
        wait_until(|| has_event(node, text));
        assert_eq!(reason(node), text);
    }

    // These two nodes do not listen, so they detect the conflict only through a third node.
    let text = "another process has the id a, too: give each node an id of its own";
    let _witness = builder("hidden").id("witness").start()?;
    let hidden = || builder("hidden").id("a").listen("").start();
    let pair = [hidden()?, hidden()?];
    wait_until(|| pair.iter().any(|node| has_event(node, text)));
    Ok(())
}

#[test]
fn address_errors_suggest_a_fix() {
    let text = |options| match Node::start("wrong", options) {
        Err(Error::Address(text)) => text,
        other => panic!("no error: {other:?}"),
    };
    let seeds = vec!["10.0.0.7".to_owned()];
    let error = text(NodeOptions { seeds, ..NodeOptions::default() });
    assert!(error.contains("secret") && error.contains("listen"), "{error}");
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = taken.local_addr().expect("an address").to_string();
    let error = text(NodeOptions { listen: Some(address), ..NodeOptions::default() });
    assert!(error.contains("another program uses the port"), "{error}");
    let error = text(NodeOptions { listen: Some("here".into()), ..NodeOptions::default() });
    assert!(error.contains("0.0.0.0"), "{error}");
}

#[test]
fn a_node_changes_its_default_id_after_a_conflict() -> Result<(), Error> {
    let id = |node: &Node| node.host().read(|host| String::from_utf8_lossy(host.id()).into_owned());
    let witness = builder("twins").id("witness").start()?;
    // The default id contains the port, so reusing the port gives the same id.
    let port = free_port().to_string();
    let unnamed = || builder("twins").listen(&port).start();
    let taken = id(&unnamed()?)?;
    let owner = builder("twins").id(&taken).start()?;
    owner.wait_joined(TIMEOUT)?;
    let twin = unnamed()?;
    twin.host().set("color", "red")?;
    wait_until(|| id(&twin).is_ok_and(|id| id != taken));
    let new = id(&twin)?;
    assert!(new.starts_with(&taken), "{new}");
    wait_until(|| matches!(witness.host().get_from(&new, "color"), Ok(Some(_))));
    owner.host().set("color", "blue")?;
    wait_until(|| matches!(witness.host().get_from(&taken, "color"), Ok(Some(_))));
    assert_eq!(id(&owner)?, taken);
    Ok(())
}

#[test]
fn a_node_that_accepts_unsealed_messages_stays_on_loopback() -> Result<(), Error> {
    let mut options = NodeOptions::default();
    options.config.secrets = vec![Secret::new(new_secret()?).expect("a secret")];
    options.config.accept_unsealed = true;
    let node = Node::start("unsealed", options)?;
    assert!(matches!(node.addresses()[..], [address] if address.ip().is_loopback()));
    assert!(matches!(node.join(&["192.0.2.1"]), Err(Error::Address(_))));
    Ok(())
}
