//! Rounds in datagrams, which `a` initiates.

use plasmid_core::{Error, Host};

/// The maximum payload of a UDP datagram.
pub const MAX_DATAGRAM: usize = 65_507;

/// Runs a round.
pub fn gossip(a: &mut Host, b: &mut Host, budget: usize) {
    round(a, b, budget);
}

/// Runs three rounds, so that the acknowledgements arrive too.
pub fn sync(a: &mut Host, b: &mut Host, budget: usize) {
    (0..3).for_each(|_| gossip(a, b, budget));
}

/// Runs a round, and returns its messages.
pub fn round(a: &mut Host, b: &mut Host, budget: usize) -> Vec<Vec<u8>> {
    try_round(a, b, budget).expect("hosts send valid messages")
}

/// Like [`round`], but returns the first error.
pub fn try_round(a: &mut Host, b: &mut Host, budget: usize) -> Result<Vec<Vec<u8>>, Error> {
    finish_round(a.initiate(budget)?, [a, b], budget, usize::MAX)
}

/// Delivers a Syn of the first host, and the answers. All but the first `count` messages are lost.
/// Returns those that have arrived.
pub fn finish_round(
    syn: Vec<u8>,
    mut hosts: [&mut Host; 2],
    budget: usize,
    count: usize,
) -> Result<Vec<Vec<u8>>, Error> {
    let (mut next, mut messages) = (Some(syn), Vec::new());
    while messages.len() < count
        && let Some(bytes) = next
    {
        assert!(bytes.len() <= budget, "{} bytes exceed the budget of {budget}", bytes.len());
        assert!(messages.len() < 4, "a round has at most four messages");
        next = hosts[1].receive(&bytes, budget)?.message;
        messages.push(bytes);
        hosts.reverse();
    }
    Ok(messages)
}

/// Returns the answer of `b` to a Syn, without delivering it.
pub fn answer(a: &mut Host, b: &mut Host, budget: usize) -> Vec<u8> {
    let syn = a.initiate(budget).expect("a valid budget");
    b.receive(&syn, budget).expect("a valid Syn").message.expect("every Syn is answered")
}

/// Runs half a round, in which only `a` gets updates.
pub fn pull(a: &mut Host, b: &mut Host, budget: usize) {
    let answer = answer(a, b, budget);
    a.receive(&answer, 0).expect("a valid answer");
}
