//! Runs the ring in the interleavings and reorderings that the memory model allows.

#[path = "../../plasmid/src/node/ring.rs"]
#[expect(dead_code, reason = "`unread` is only an estimate, and has no ordering to check")]
mod ring;

use std::sync::Arc;

use loom::sync::atomic::AtomicU64;
use loom::thread;

use crate::ring::Ring;

/// Returns three ends of a ring with room for this many records of one word.
fn ends(records: usize) -> [Ring<Arc<[AtomicU64]>>; 3] {
    let memory: Arc<[AtomicU64]> = (0..2 + 4 * records).map(|_| AtomicU64::new(0)).collect();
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
