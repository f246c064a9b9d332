//! What pushes carry, and how they share a stream with rounds.

use plasmid_core::{Batch, Config, Secret, Status};
use plasmid_tests::craft::frames;
use plasmid_tests::kit::{A, B, DIRECTIONS, Link, fill, host, pull, set, set_shared};
use plasmid_tests::{memory, seal};

use crate::push::is_push;

const SECRET: [u8; 32] = [7; 32];

fn sealing() -> Config {
    Config { secrets: vec![Secret::new(SECRET).expect("32 bytes")], ..Config::default() }
}

#[test]
fn each_kind_of_write_takes_one_message() {
    let mut link = Link::agreed();
    for from in [A, B] {
        link.assert_pushes(from);
        link.hosts[from].delete(b"probe").expect("a present host");
        link.assert_one_push(from);
        link.hosts[from].set_card(b"card").expect("a small card");
        link.assert_one_push(from);
        set_shared(&mut link.hosts[from], "flag", "on");
        link.assert_one_push(from);
        link.hosts[from].delete_shared(b"flag").expect("a present host");
        link.assert_one_push(from);
    }
    assert_eq!((link.stream.rounds(), link.exchange.rounds()), (1, 1));
}

#[test]
fn a_leave_is_pushed() {
    for (from, to) in DIRECTIONS {
        let mut link = Link::agreed();
        link.assert_pushes(from);
        link.hosts[from].leave().expect("a present host");
        link.assert_one_push(from);
        let copy = link.hosts[to].participant(link.hosts[from].id()).expect("a copy");
        assert_eq!(copy.status(), Status::Left);
    }
}

#[test]
fn a_backlog_takes_several_pushes_and_splits_no_batch() {
    for (from, to) in DIRECTIONS {
        let mut link = Link::agreed();
        for n in 0..300 {
            let mut batch = Batch::new();
            for key in ["x", "y", "z"] {
                batch.set(format!("{key}{n}"), [0; 500]);
            }
            link.hosts[from].commit(&batch).expect("within the limits");
        }
        let mut pushes = 0;
        while let [frame] = &link.send(from)[..] {
            let copy = link.hosts[to].participant(link.hosts[from].id()).expect("a copy");
            assert!(is_push(frame) && copy.entries().len().is_multiple_of(3));
            pushes += 1;
        }
        assert_eq!((pushes, link.has_arrived(from), link.settle_rounds()), (4, true, 0));
    }
}

/// The receiver refuses a message of more than 256 KiB.
#[test]
fn the_fullest_push_fits_into_a_message() {
    let mut link = Link::agreed_with([sealing(), sealing()]);
    fill(&mut link.hosts[A], 5_000, 100);
    (0..5_000).for_each(|n| set_shared(&mut link.hosts[A], n.to_string(), [0; 100]));
    link.stream.end().pusher_mut().expect("enabled").ask_to_forward(Some((0..2_000).collect()));
    let frames = link.settle();
    assert!(frames[0].len() > 247 << 10, "{} bytes", frames[0].len());
    assert!(link.has_arrived(A) && link.stream.rounds() == 1);
}

#[test]
fn a_compaction_between_pushes_removes_deleted_keys() {
    for (from, to) in DIRECTIONS {
        let mut link = Link::agreed();
        fill(&mut link.hosts[from], 10, 1);
        link.assert_one_push(from);
        // No push carries this tombstone.
        link.hosts[from].delete(&3_u32.to_be_bytes()).expect("a present host");
        link.hosts[from].compact(None).expect("a present host");
        link.assert_one_push(from);
        link.assert_pushes(from);
        assert_eq!(link.hosts[to].skipped(), 0);
    }
}

#[test]
fn pushes_cross_the_messages_of_a_long_round() {
    for writes_before in [0, 12_000] {
        let mut link = Link::agreed();
        for (end, id) in [(A, "x"), (B, "y")] {
            // Only a round carries the copy of another participant.
            let mut other = host(id);
            fill(&mut other, 1_000, 1_000);
            pull(&mut link.hosts[end], &mut other, 2 << 20);
            // The round and the pushes both carry these.
            fill(&mut link.hosts[end], writes_before, 1);
        }
        link.stream.gossip();
        let (mut pushes, mut others) = ([0; 2], 0);
        while link.stream.rounds() < 2 || link.exchange.rounds() < 2 {
            let sent = [A, B].map(|from| {
                set(&mut link.hosts[from], "n", others.to_string());
                [link.transmit(from, usize::MAX), link.transmit(from, usize::MAX)].concat()
            });
            for (from, to) in DIRECTIONS {
                link.receive(to, &sent[from]);
                let count = frames(&sent[from]).into_iter().filter(|frame| is_push(frame)).count();
                pushes[from] += count;
                others += frames(&sent[from]).len() - count;
            }
            assert!(pushes[A] < 200, "the round does not end");
        }
        assert!(others > 5 && pushes[A] >= others && pushes[B] >= others, "{others}, {pushes:?}");
        for (end, id, peer) in [(A, b"y", b"b"), (B, b"x", b"a")] {
            let keys = |id| link.hosts[end].participant(id).expect("a copy").entries().len();
            assert_eq!((keys(id), keys(peer)), (1_000, writes_before as usize + 1));
        }
        assert_eq!(link.settle_rounds(), 0);
        assert!(link.has_arrived(A) && link.has_arrived(B));
    }
}

#[test]
fn constant_writers_do_not_starve_rounds() {
    let mut link = Link::agreed();
    for n in 0..2_000 {
        link.stream.gossip();
        for (from, to) in DIRECTIONS {
            set(&mut link.hosts[from], "k", [n as u8]);
            // The writers are faster than the stream, so the next push is always ready.
            let bytes = link.transmit(from, if n < 40 { 7 } else { 30 });
            link.receive(to, &bytes);
        }
    }
    assert!(link.stream.rounds() > 10, "{} rounds", link.stream.rounds());
}

#[test]
fn an_end_that_is_never_drained_needs_no_more_memory() {
    for (from, _) in DIRECTIONS {
        let mut link = Link::agreed();
        let mut write = |count: u32| {
            for n in 0..count {
                set(&mut link.hosts[from], "k", n.to_be_bytes());
                set_shared(&mut link.hosts[from], "k", n.to_be_bytes());
                assert_eq!(link.transmit(from, 0), b"");
            }
        };
        // The first writes fill the outbox and the change feed.
        write(70_000);
        let ((), growth) = memory::measure(|| write(70_000));
        assert!(growth < 100 << 10, "{growth} bytes");
        link.settle();
        assert!(link.has_arrived(from));
    }
}

#[test]
fn pushes_are_sealed_and_compressed() {
    let config = || Config { compression: Some(plasmid::ZSTD), ..sealing() };
    let mut link = Link::agreed_with([config(), config()]);
    for from in [A, B] {
        set(&mut link.hosts[from], "k", "small");
        let small = link.send(from).remove(0);
        assert!(is_push(&seal::open(&SECRET, &small).expect("a sealed message")));
        set(&mut link.hosts[from], "k", [1; 10_000]);
        let large = link.send(from).remove(0);
        let opened = seal::open(&SECRET, &large).expect("a sealed message");
        assert!(opened[0] == 0 && opened.len() < 1_000 && link.has_arrived(from));
        assert_ne!(small[5..17], large[5..17], "a nonce is repeated");
    }
}

#[test]
fn a_peer_without_compression_gets_plain_pushes() {
    let compressing = Config { compression: Some(plasmid::ZSTD), ..Config::default() };
    let mut link = Link::agreed_with([Config::default(), compressing]);
    set(&mut link.hosts[B], "k", [1; 10_000]);
    link.assert_one_push(B);
}

/// This happens while secrets are introduced in a running cluster.
#[test]
fn a_peer_without_a_secret_gets_unsealed_pushes() {
    let lenient = || Config { accept_unsealed: true, ..sealing() };
    let mut link = Link::agreed_with([Config::default(), lenient()]);
    link.assert_pushes(B);
    link.assert_pushes(A);

    let mut link = Link::agreed_with([lenient(), lenient()]);
    for from in [A, B] {
        set(&mut link.hosts[from], "k", "v");
        assert!(seal::open(&SECRET, &link.send(from)[0]).is_some());
    }
}

#[test]
fn a_host_that_gets_a_secret_seals_its_next_push() {
    let mut link = Link::agreed();
    link.hosts[B].set_secrets(sealing().secrets).expect("a valid secret");
    set(&mut link.hosts[B], "k", "v");
    assert!(seal::open(&SECRET, frames(&link.drain(B))[0]).is_some());
}
