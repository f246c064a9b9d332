//! Runs the ring in the interleavings and reorderings that the memory model allows.

#[path = "../../plasmid/src/node/ring.rs"]
#[expect(dead_code, reason = "some methods have no ordering to check")]
mod ring;

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use loom::sync::atomic::AtomicU64;
use loom::thread;

use crate::ring::Ring;

/// Returns three ends of a ring with room for this many records of one word.
fn ends(records: usize) -> [Ring<Arc<[AtomicU64]>>; 3] {
    let memory: Arc<[AtomicU64]> = (0..4 + 4 * records).map(|_| AtomicU64::new(0)).collect();
    [1, 2, 3].map(|writer| Ring::new(memory.clone(), writer))
}

/// Adds the new messages to `all`. Returns whether some are lost.
fn read(ring: &mut Ring<Arc<[AtomicU64]>>, all: &mut Vec<Vec<u8>>) -> bool {
    let batch = ring.read().unwrap_or_default();
    all.extend(batch.messages().map(<[u8]>::to_vec));
    batch.has_loss
}

#[test]
fn the_messages_of_two_writers_arrive_whole_and_once() {
    loom::model(|| {
        let ([a, b, mut reader], mut all) = (ends(2), Vec::new());
        let first = thread::spawn(move || a.write(b"a"));
        let reading = thread::spawn(move || (read(&mut reader, &mut all), reader, all));
        b.write(b"bb");
        first.join().expect("a writer");
        let (has_loss, mut reader, mut all) = reading.join().expect("a reader");
        assert!(!has_loss && !read(&mut reader, &mut all));
        all.sort();
        assert_eq!(all, [&b"a"[..], b"bb"]);
    });
}

#[test]
fn an_overtaken_reader_notices_and_never_gets_a_torn_message() {
    loom::model(|| {
        let ([writer, _, mut reader], mut all) = (ends(1), Vec::new());
        writer.write(b"a");
        let reading = thread::spawn(move || (read(&mut reader, &mut all), reader, all));
        writer.write(b"bb");
        let (has_loss, mut reader, mut all) = reading.join().expect("a reader");
        let has_loss = has_loss | read(&mut reader, &mut all);
        assert_eq!(all, [&b"a"[..], b"bb"][usize::from(has_loss)..]);
    });
}

#[test]
fn a_writer_that_is_overtaken_damages_no_newer_record() {
    let mut model = loom::model::Builder::new();
    model.preemption_bound = Some(1);
    model.check(|| {
        let ([slow, fast, mut reader], mut all) = (ends(3), Vec::new());
        let overtaking = thread::spawn(move || {
            for message in [b"b", b"c"] {
                fast.write(message);
                assert!(!read(&mut reader, &mut all));
            }
            fast.write(b"dd");
            (reader, all)
        });
        slow.write(b"a");
        let (mut reader, mut all) = overtaking.join().expect("a writer");
        assert!(!read(&mut reader, &mut all));
        all.sort();
        assert_eq!(all, [&b"a"[..], b"b", b"c", b"dd"]);
    });
}

/// Writes, and rings as a node does. A writer that dies rings nothing.
fn write_and_ring(ring: &Ring<Arc<[AtomicU64]>>, bell: &AtomicU64, dies: bool) {
    ring.write(b"a");
    if let Some(requests) = ring.requests()
        && !dies
    {
        bell.fetch_add(1, Relaxed);
        ring.on_woken(requests);
    }
}

#[test]
fn a_reader_that_asks_for_a_wakeup_has_the_news_or_gets_the_bell() {
    for dies in [false, true] {
        loom::model(move || {
            let ([a, b, mut reader], bell) = (ends(2), Arc::new(AtomicU64::new(0)));
            let ringing = bell.clone();
            let writing = thread::spawn(move || {
                write_and_ring(&a, &ringing, dies);
                write_and_ring(&b, &ringing, false);
            });
            reader.request_wakeup();
            // The reader wakes up, reads, and forgets the rings so far.
            let (rings, batch) = (bell.load(Relaxed), reader.read().unwrap_or_default());
            let has_news = reader.request_wakeup();
            writing.join().expect("the writers");
            assert!(batch.messages().count() == 2 || has_news || bell.load(Relaxed) > rings);
        });
    }
}

#[test]
fn a_thread_that_finds_no_news_sees_what_another_one_has_applied() {
    loom::model(|| {
        let ([writer, _, own], applied) = (ends(2), Arc::new(AtomicU64::new(0)));
        writer.write(b"a");
        let own = Arc::new(own);
        let (ring, count) = (own.clone(), applied.clone());
        let pulling = thread::spawn(move || {
            let batch = ring.peek().expect("a message");
            count.store(1, Relaxed);
            ring.advance(&batch);
        });
        own.write(b"b");
        assert!(own.has_news() || applied.load(Relaxed) == 1);
        pulling.join().expect("a reader");
    });
}
