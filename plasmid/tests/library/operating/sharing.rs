//! The shared memory of a Linux machine.
#![cfg(target_os = "linux")]

use std::fs;
use std::os::fd::AsFd as _;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags, poll};
use plasmid::{Error, Filter, Node, Secret, new_secret};

use crate::helpers::TIMEOUT;
use crate::operating::helpers::{builder, ready, wait_until};

fn has_ring(node: &Node) -> bool {
    node.report().expect("a report").contains(r#""shared_memory":true"#)
}

/// Whether any ring of this process has the text.
fn is_in_memory(text: &str) -> bool {
    let paths = fs::read_dir("/proc/self/fd").expect("descriptors").flatten().map(|it| it.path());
    let is_ring = |target: std::path::PathBuf| target.to_string_lossy().contains("memfd:plasmid");
    let mut rings = paths.filter(|path| fs::read_link(path).is_ok_and(is_ring)).flat_map(fs::read);
    rings.any(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

#[test]
fn siblings_share_memory_which_a_secret_seals() -> Result<(), Error> {
    for (name, secret) in [("plain-ring", None), ("sealed-ring", Some(Secret::new(new_secret()?)?))]
    {
        let start = |is_on| ready(builder(name).secrets(secret.clone()).shared_memory(is_on));
        let [without, a, b] = [start(false)?, start(true)?, start(true)?];
        wait_until(|| has_ring(&a) && has_ring(&b));
        b.host().shared().set("key", name)?;
        for node in [&a, &without] {
            wait_until(|| node.host().shared().get("key") == Ok(Some(name.into())));
        }
        wait_until(|| is_in_memory(name) == secret.is_none());
        assert!(!has_ring(&without));
        a.close()?;
        wait_until(|| !has_ring(&b));
    }
    Ok(())
}

/// Starts two nodes, and waits until each has the writes of the other one at once.
fn siblings(name: &str) -> Result<[Node; 2], Error> {
    let nodes = [ready(builder(name).id("a"))?, ready(builder(name).id("b"))?];
    // A starved node can stop waiting for its ring.
    wait_until(|| nodes.iter().all(has_ring));
    nodes.iter().try_for_each(|node| node.host().wait_seen(None, None, TIMEOUT))?;
    Ok(nodes)
}

#[test]
fn each_kind_of_read_has_the_last_write_of_a_sibling() -> Result<(), Error> {
    let [a, b] = siblings("fresh-reads")?;
    let (writer, reader) = (a.host(), b.host());
    let view = reader.shared().live("key")?;
    let mut cursor = reader.changes(None, usize::MAX, Filter::default())?.cursor;
    for number in 0..400 {
        let value = Some(number.to_string().into_bytes());
        writer.set("key", number.to_string())?;
        writer.shared().set("key", number.to_string())?;
        match number % 3 {
            0 => assert_eq!(reader.get_from("a", "key")?, value),
            1 => assert_eq!(reader.shared().get("key")?, value),
            _ => assert_eq!(view.get("key")?, value),
        }
        writer.shared().delete("key")?;
        let page = reader.changes(Some(&cursor), usize::MAX, Filter::default())?;
        assert!(page.iter().any(|change| matches!(change, plasmid::Change::Delete { .. })));
        cursor = page.cursor;
    }
    Ok(())
}

/// A node also pulls once a second. So without the bell, the exchange would exceed its timeout.
#[test]
fn a_write_wakes_a_sibling_that_waits_in_a_thread_or_polls_a_descriptor() -> Result<(), Error> {
    let [a, b] = siblings("woken-readers")?;
    let end = std::time::Instant::now() + TIMEOUT;
    let answer = |node: &Node, peer: &str, is_polling: bool| -> Result<(), Error> {
        let (host, news) = (node.host(), node.host().news()?);
        for number in (0..1000).map(|number| format!("{number:04}")) {
            host.set("number", &number)?;
            loop {
                host.changes(None, usize::MAX, Filter::default())?;
                if host.get_from(peer, "number")? >= Some(number.clone().into()) {
                    break;
                }
                assert!(std::time::Instant::now() < end, "no wakeup at {number}");
                if is_polling {
                    let _ = poll(&mut [PollFd::new(news.as_fd(), PollFlags::POLLIN)], 5000_u16);
                }
                news.wait(Some(if is_polling { Duration::ZERO } else { TIMEOUT }))?;
            }
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        let polling = scope.spawn(|| answer(&a, "b", true));
        answer(&b, "a", false).and(polling.join().expect("no panic"))
    })
}
