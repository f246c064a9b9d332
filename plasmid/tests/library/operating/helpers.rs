//! Starts nodes, and waits for them.

use std::time::{Duration, Instant};

use plasmid::{Error, Node, NodeBuilder};

use crate::helpers::TIMEOUT;

/// Returns a builder for a cluster that only this test uses.
pub(crate) fn builder(test: &str) -> NodeBuilder {
    Node::builder(format!("{test}-{}", std::process::id()))
}

/// Starts a node, and waits until it is ready.
pub(crate) fn ready(builder: NodeBuilder) -> Result<Node, Error> {
    let node = builder.start()?;
    node.wait_ready(TIMEOUT)?;
    Ok(node)
}

/// Polls `condition` until it is true. Panics after `TIMEOUT`.
#[track_caller]
pub(crate) fn wait_until(mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "the condition has not become true");
        std::thread::sleep(Duration::from_millis(2));
    }
}

pub(crate) fn counter(node: &Node, name: &str) -> u64 {
    node.counters().into_iter().find(|(known, _)| *known == name).expect(name).1
}

pub(crate) fn has_problem(node: &Node, part: &str) -> bool {
    node.problems().iter().any(|problem| problem.contains(part))
}

pub(crate) fn has_shared(node: &Node, key: &str, value: &str) -> bool {
    node.host().shared().get(key) == Ok(Some(value.into()))
}
