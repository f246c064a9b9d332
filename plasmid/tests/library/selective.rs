//! Readers that are woken only for their own changes.

use std::time::Duration;

use plasmid::{Batch, Change, Config, Diffs, Host, Limits, MemberState, Messages, News, Watch};

use crate::helpers::{datagram_round, host};

const AT_ONCE: Option<Duration> = Some(Duration::ZERO);

enum Reader {
    Changes(Watch),
    Diffs(Diffs),
    Messages(Messages),
}

impl Reader {
    fn new(host: &Host, kind: usize, prefix: &str) -> (Reader, News) {
        let mut reader = match kind {
            0 => Reader::Changes(host.watch().prefix(prefix)),
            1 => {
                Reader::Diffs(host.shared().live(prefix).and_then(|it| it.diffs()).expect("a view"))
            }
            _ => Reader::Messages(host.messages(prefix).expect("a reader")),
        };
        let news = match &mut reader {
            Reader::Changes(it) => it.news(),
            Reader::Diffs(it) => it.news(),
            Reader::Messages(it) => it.news(),
        };
        reader.drain();
        let news = news.expect("a handle");
        assert_eq!(news.wait(AT_ONCE), Ok(true), "a new handle is signalled");
        (reader, news)
    }

    /// Reads all items, and returns their number.
    fn drain(&mut self) -> usize {
        let has_next = |reader: &mut Reader| match reader {
            Reader::Changes(it) => it.try_next().map(|it| it.is_some()),
            Reader::Diffs(it) => it.try_next().map(|it| it.is_some()),
            Reader::Messages(it) => it.try_next().map(|it| it.is_some()),
        };
        (0..).take_while(|_| has_next(self).expect("an open host")).count()
    }
}

fn word(rng: &mut fastrand::Rng, len: std::ops::Range<usize>) -> String {
    (0..rng.usize(len)).map(|_| rng.char('a'..='c')).collect()
}

#[test]
fn a_write_or_a_message_signals_exactly_the_readers_of_its_prefixes() {
    let mut rng = fastrand::Rng::with_seed(1);
    let host = host("a");
    host.set("first", "").expect("a write");
    let mut readers = Vec::new();
    for step in 0..3_000 {
        if readers.len() > 40 {
            readers.swap_remove(rng.usize(..40));
        }
        let (kind, prefix) = (rng.usize(..3), word(&mut rng, 0..4));
        readers.push((Reader::new(&host, kind, &prefix), kind == 2, prefix));

        let (key, is_message) = (word(&mut rng, 1..5), rng.bool());
        if is_message {
            host.broadcast(&key, "hello").expect("a message");
        } else {
            host.shared().set(&key, step.to_string()).expect("a write");
        }
        for ((reader, news), reads_messages, prefix) in &mut readers {
            let is_concerned = *reads_messages == is_message && key.starts_with(&**prefix);
            assert_eq!(news.wait(AT_ONCE), Ok(is_concerned), "{key} for {prefix}");
            if is_concerned || rng.u8(..10) == 0 {
                assert_eq!(reader.drain(), usize::from(is_concerned), "{key} for {prefix}");
            }
        }
    }
}

#[test]
fn a_change_of_a_member_and_a_close_signal_all_readers() {
    let (host, peer) = (host("a"), host("b"));
    peer.set("key", "value").expect("a write");
    let syn = host.initiate(1200).expect("a message");
    let answer = peer.receive(&syn, 1200).expect("an answer").message.expect("an answer");
    host.receive(&answer, 1200).expect("a message");
    let mut readers = [0, 0, 2].map(|kind| Reader::new(&host, kind, "other"));
    host.mark("b", MemberState::Failed).expect("a member");
    for (reader, news) in &mut readers[..2] {
        assert_eq!((news.wait(AT_ONCE), reader.drain()), (Ok(true), 1));
    }
    host.close().expect("a host without a file");
    assert!(readers.iter().all(|(_, news)| news.wait(AT_ONCE) == Ok(true)));
}

#[test]
fn a_reader_that_sleeps_through_many_changes_does_not_fall_behind() {
    for is_woken in [false, true] {
        let limits = Limits { change_records: 16, ..Limits::default() };
        let host = Host::new("a", Config { limits, ..Config::default() }).expect("a host");
        host.set("room/old", "1").expect("a write");
        let (Reader::Changes(mut watch), news) = Reader::new(&host, 0, "room/") else { return };
        for key in 0..100 {
            host.commit(Batch::new().set(b"other", key.to_string())).expect("a write");
        }
        if !is_woken {
            assert!(watch.try_next().expect("an open host").is_none());
        }
        host.set("room/new", "2").expect("a write");
        host.set("other", "later").expect("a write");
        assert_eq!(news.wait(AT_ONCE), Ok(true));
        let item = watch.try_next().expect("an open host").expect("the write");
        assert!(matches!(item.change(), Change::Set { key: b"room/new", .. }), "{item:?}");
        assert!(watch.try_next().expect("an open host").is_none());
    }
}

#[test]
fn a_gap_without_a_change_signals_its_reader() {
    let [a, b] = ["a", "b"].map(host);
    let tick = |second: u64| {
        for host in [&a, &b] {
            host.tick_at(Duration::from_secs(1_800_000_000 + second)).expect("a tick");
        }
    };
    let meet = || (0..3).for_each(|_| datagram_round(&a, &b, 60_000).expect("a round"));
    tick(0);
    for host in [&a, &b] {
        host.set("key", "1").expect("a write");
    }
    meet();
    let (mut reader, news) = Reader::new(&a, 2, "");
    (1..1_000).for_each(tick);
    reader.drain();
    news.wait(AT_ONCE).expect("an open host");
    meet();
    assert_eq!((news.wait(AT_ONCE), reader.drain()), (Ok(true), 1));
}
