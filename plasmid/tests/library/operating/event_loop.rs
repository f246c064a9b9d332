//! A loop that blocks only on its `News` can wait for everything that a node offers.

use std::time::Duration;

use plasmid::{Error, News};

use crate::helpers::{TIMEOUT, new_path};
use crate::operating::helpers::{builder, has_shared, ready};

/// Repeats a call that does not block after each signal, until it no longer times out.
fn poll<T>(news: &News, call: impl Fn() -> Result<T, Error>) -> Result<T, Error> {
    loop {
        match call() {
            Err(Error::TimedOut(text)) => assert!(news.wait(Some(TIMEOUT))?, "{text}"),
            result => return result,
        }
    }
}

#[test]
fn every_wait_of_a_node_ends_without_a_blocking_call() -> Result<(), Error> {
    // Shared memory would deliver a write before anybody waits for it.
    let peer = ready(builder("loop").id("peer").shared_memory(false))?;
    let node = builder("loop").id("node").path(new_path("loop")).start()?;
    let host = node.host();
    let news = host.news()?;
    poll(&news, || node.wait_ready(Duration::ZERO))?;
    poll(&news, || node.wait_joined(Duration::ZERO))?;

    host.shared().set("sale", "on")?;
    poll(&news, || host.wait_seen(None, None, Duration::ZERO))?;
    assert!(has_shared(&peer, "sale", "on"));

    host.leave()?;
    let departure = host.begin_wait_seen(None, None)?;
    while !departure.wait_or_signal(Some(Duration::ZERO))? {
        assert!(news.wait(Some(TIMEOUT))?);
    }
    assert_eq!(peer.members()?.len(), 1, "the node has left");

    node.begin_close();
    match poll(&news, || node.wait_closed(Duration::ZERO)) {
        // The host closes a moment before its node ends.
        Err(Error::Closed) => node.wait_closed(TIMEOUT),
        result => result,
    }
}
