//! Peers that violate the stream protocol or try to prolong a round forever. A host sends at most
//! one message for each that it receives, buffers at most one unread message, and only moves
//! forward on the ring of short ids.

use plasmid_core::wire::Message;
use plasmid_core::{Digests, Error, Host, Mode, Rounds, Stream};
use plasmid_tests::craft::{ParticipantDelta, digest, frames, more, prefixed, set, tag, updates};
use plasmid_tests::dump::Dump;
use plasmid_tests::kit::{self, answering_host, from, ids, process, short, version};

use crate::hostile::cost::assert_linear;
use crate::hostile::sketches::knowing;

/// The maximum size of a message on a stream.
const MAX_MESSAGE: usize = 256 << 10;

const HELLO: [u8; 2] = [1, 0];

/// The highest short id.
const LAST: u64 = !15;

fn syn() -> Vec<u8> {
    prefixed(&from(b"x", 1).section(tag::DIGEST, &digest(&[])).finish())
}

fn ack(sections: &[(u64, &[u8])]) -> Vec<u8> {
    let ack = sections.iter().fold(from(b"x", 3), |ack, (tag, body)| ack.section(*tag, body));
    prefixed(&ack.finish())
}

/// Creates a host with a key and 100 copies.
fn victim() -> Host {
    let mut victim = knowing("me", Digests::Smallest, 100);
    kit::set(&mut victim, "k", "v");
    victim
}

/// Asserts that `bytes` have exactly one message, within the limit. Returns it.
fn only_answer(bytes: &[u8]) -> &[u8] {
    let [answer] = frames(bytes)[..] else { panic!("{} answers", frames(bytes).len()) };
    assert!(answer.len() <= MAX_MESSAGE, "{} bytes", answer.len());
    answer
}

/// A host refuses any Syn with its own id, but counts a conflict only if another process sent it.
#[test]
fn a_syn_with_the_id_of_the_host_ends_the_stream() {
    let mut victim = victim();
    let before = Dump::of(&victim);
    let call = |syn: &[u8], victim: &mut Host| {
        let refused = Err(Error::Malformed("the peer has the same id as this host"));
        assert_eq!(victim.exchange(Rounds::One).receive(victim, syn), refused);
    };
    let mut own = victim.create_stream(Rounds::One, Mode::Pull);
    call(&own.transmit(&mut victim, usize::MAX), &mut victim);
    assert_eq!(Dump::of(&victim), before);

    let mut twin = kit::start("me", process(1, 2), victim.config().clone());
    let mut stream = twin.create_stream(Rounds::One, Mode::Pull);
    call(&stream.transmit(&mut twin, usize::MAX), &mut victim);
    assert_eq!(victim.conflicts(), 1);
    assert!(victim.generation() > before.generation, "its peers replace their copies");
}

/// The host buffers one answer, and refuses the next request until that answer has been read.
#[test]
fn a_peer_that_never_reads_gets_one_answer() {
    let mut victim = victim();
    let mut exchange = victim.exchange(Rounds::Many);
    let requests = [HELLO.to_vec(), syn().repeat(1_000)].concat();
    let result = exchange.receive(&mut victim, &requests);
    assert_eq!(result, Err(Error::Malformed("a message arrived out of turn")));
    assert_eq!(exchange.transmit(usize::MAX), b"");

    // Reading only a part of the answer is not enough.
    let mut exchange = victim.exchange(Rounds::Many);
    exchange.receive(&mut victim, &[HELLO.to_vec(), syn()].concat()).expect("a Syn");
    assert_eq!(exchange.transmit(10).len(), 10);
    assert!(exchange.receive(&mut victim, &syn()).is_err());
}

/// A host that has started a round with an attacker.
struct Attacked {
    victim: Host,
    stream: Stream,
    /// The range of short ids in the victim's last request.
    asked: Option<(u64, u64)>,
}

impl Attacked {
    fn new(mode: Mode) -> Attacked {
        let mut victim = knowing("me", Digests::Smallest, 5_000);
        let mut stream = victim.create_stream(Rounds::One, mode);
        assert!(!stream.transmit(&mut victim, usize::MAX).is_empty());
        stream.receive(&mut victim, &HELLO).expect("a hello");
        Attacked { victim, stream, asked: None }
    }

    /// Delivers a message to the victim. Returns whether the victim requests more.
    fn send(&mut self, message: &[u8]) -> bool {
        self.stream.receive(&mut self.victim, message).expect("a message in turn");
        let bytes = self.stream.transmit(&mut self.victim, usize::MAX);
        let digest = Message::decode(only_answer(&bytes)).expect("a valid message").digest;
        self.asked = digest.map(|digest| digest.range().unwrap_or((0, u64::MAX)));
        assert_eq!(self.stream.is_finished(), digest.is_none(), "a host asks, or the round ends");
        digest.is_some()
    }
}

/// Builds a framed message that claims to be truncated at the short id `at`.
fn truncated(kind: u8, at: u64, delta: &[u8]) -> Vec<u8> {
    let message = from(b"x", kind);
    let message = if delta.is_empty() { message } else { message.section(tag::DELTA, delta) };
    prefixed(&message.section(tag::MORE, &more(1, Some(at))).finish())
}

/// The attacker always announces more updates but sends none. The host advances with each message,
/// and ends the round after one pass over the ring of short ids.
#[test]
fn a_round_advances_even_if_announced_updates_never_arrive() {
    for mode in [Mode::Pull, Mode::PushPull] {
        // The claimed truncation point is 0, the start of the request, or just after that start.
        for step in [0, 1, 16, 160] {
            let mut attacked = Attacked::new(mode);
            assert!(attacked.send(&truncated(2, 0, b"")));
            assert_linear("a round that advances", 50_000, || {
                for _ in 0..50 {
                    let (before, _) = attacked.asked.expect("the host has asked");
                    let from = if step == 0 { 0 } else { before + (step - 1) };
                    assert!(attacked.send(&truncated(3, from, b"")));
                    let (after, _) = attacked.asked.expect("the host has asked");
                    assert!(after > before, "asked from {before}, then from {after}");
                }
            });
            assert!(attacked.send(&truncated(3, LAST, b"")), "the host asks for the last one");
            assert!(!attacked.send(&truncated(3, 0, b"")), "the round is over");
        }
    }
}

/// The attacker sends one update per message, and always announces more for the same participant.
/// The host moves on when it reaches the horizon of the first message.
#[test]
fn an_endless_participant_is_read_only_to_its_first_horizon() {
    let mut attacked = Attacked::new(Mode::Pull);
    let endless = short(b"endless");
    let update = |version: u64| {
        let delta = ParticipantDelta::new(b"endless", 1, version - 1, version);
        delta.horizon(version + 20).entries(&set(version, b"k", b"v")).finish()
    };
    assert!(attacked.send(&truncated(2, endless, &update(1))));
    let messages = (2..100).find(|version| {
        assert!(attacked.send(&truncated(3, endless, &update(*version))));
        attacked.asked.is_some_and(|(first, _)| first > endless)
    });
    assert_eq!(messages, Some(21));
    assert_eq!(version(&attacked.victim, b"endless"), Some(21));
}

/// The attacker repeatedly requests all updates. It gets one answer per request, and must read it
/// before the next. The host's state does not change.
#[test]
fn a_peer_that_always_asks_again_gets_one_answer_each_time() {
    let mut victim = knowing("me", Digests::Smallest, 5_000);
    let mut exchange = victim.exchange(Rounds::One);
    exchange.receive(&mut victim, &[HELLO.to_vec(), syn()].concat()).expect("a Syn");
    exchange.transmit(usize::MAX);
    let dump = Dump::of(&victim);
    // The attacker alternates between an empty digest and announcing more updates.
    let requests = [(tag::DIGEST, digest(&[])), (tag::MORE, more(1, Some(0)))];
    assert_linear("answering", 100_000, || {
        for (tag, body) in requests.iter().cycle().take(60) {
            exchange.receive(&mut victim, &ack(&[(*tag, body)])).expect("a message in turn");
            only_answer(&exchange.transmit(usize::MAX));
        }
    });
    assert_eq!(Dump::of(&victim), dump);
}

/// The attacker's digest lists 1,000 participants, but it sends none of the requested updates.
#[test]
fn a_host_does_not_ask_twice_for_what_it_does_not_get() {
    let mut victim = answering_host("me");
    let mut exchange = victim.exchange(Rounds::One);
    let mut lines: Vec<_> = ids(1_000).iter().map(|id| (short(id), 1, 1)).collect();
    lines.sort_unstable();
    let syn = from(b"x", 1).section(tag::DIGEST, &digest(&lines)).finish();
    exchange.receive(&mut victim, &[HELLO.to_vec(), prefixed(&syn)].concat()).expect("a Syn");
    let answer = exchange.transmit(usize::MAX);
    let answer = Message::decode(frames(&answer)[1]).expect("a valid message");
    assert_eq!(answer.want.map(|want| want.lines().count()), Some(1_000));
    exchange.receive(&mut victim, &ack(&[])).expect("an empty Ack");
    assert_eq!(exchange.transmit(usize::MAX), b"");
    assert!(exchange.is_finished());
    let refusal = exchange.receive(&mut victim, &prefixed(&syn));
    assert_eq!(refusal, Err(Error::Malformed("a message arrived out of turn")));

    // An unrequested update is applied, and also ends the round.
    let mut exchange = victim.exchange(Rounds::One);
    exchange.receive(&mut victim, &[HELLO.to_vec(), prefixed(&syn)].concat()).expect("a Syn");
    exchange.transmit(usize::MAX);
    let update = updates(b"other", 1, 0, 1, &set(1, b"k", b"v"));
    exchange.receive(&mut victim, &ack(&[(tag::DELTA, &update)])).expect("an update");
    assert!(exchange.is_finished());
    assert_eq!(version(&victim, b"other"), Some(1));
}
