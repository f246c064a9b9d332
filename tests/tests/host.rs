//! Tests single features of a host that transcripts cannot express.

mod cards;
mod expired;
mod feed;
mod flow;
mod marks;
mod messages;
mod node_time;
mod rename;
mod rounds;
mod scope;
mod sealed;
mod totals;
mod ttl_limit;
mod untimed;
mod views;
mod write_order;

use plasmid_core::Host;

/// Runs one round with `a` as the initiator.
fn gossip(a: &mut Host, b: &mut Host, budget: usize) {
    let mut message = Some(a.initiate(budget).expect("a valid budget"));
    let (mut to, mut from) = (b, a);
    while let Some(bytes) = message {
        message = to.receive(&bytes, budget).expect("a valid message").message;
        (to, from) = (from, to);
    }
}
