//! Writes to a ring, damages its memory, and reads it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use plasmid::Ring;

use crate::fuzz::choices::Choices;

/// The size of the memory in words, and the longest message in bytes.
const WORDS: usize = 64;
const MAX_LEN: usize = 90;

/// Takes up to `steps` steps, and asserts the invariants:
///
/// * A read copies no more than the memory holds, whatever its contents are.
/// * Without damage, a reader gets the newest messages of the others, and knows if it lacks any.
///   Of those with one subject, it gets only the last.
/// * A wakeup that has begun before a request does not answer it.
/// * After damage and one read, that holds again.
pub fn run(pick: &mut Choices, steps: usize) {
    let memory: Arc<[AtomicU64]> = (0..WORDS).map(|_| AtomicU64::new(0)).collect();
    let [writer, mut reader] = [1 << 8, 2 << 8].map(|number| Ring::new(memory.clone(), number));
    let (mut sent, mut words, mut is_damaged) = (Vec::new(), 0, false);
    for _ in 0..steps {
        match pick.u8(..8) {
            _ if pick.is_exhausted() => return,
            0 => {
                let near = memory[0].load(Ordering::Relaxed).wrapping_sub(pick.u64(..100));
                let word = [pick.u64(..100), near, u64::MAX, pick.u64(..)][pick.usize(..4)];
                let at = if pick.bool() { pick.usize(..4) } else { pick.usize(..WORDS) };
                memory[at].store(word, Ordering::Relaxed);
                is_damaged = true;
            }
            1 | 2 => {
                let batch = reader.read().unwrap_or_default();
                let got = Vec::from_iter(batch.messages().map(<[u8]>::to_vec));
                assert!(got.iter().map(|it| 24 + it.len()).sum::<usize>() <= 8 * WORDS);
                if !is_damaged {
                    let sent = Vec::from_iter(sent.into_iter().map(|(_, message)| message));
                    assert!(sent.ends_with(&got) && (batch.has_loss || got == sent));
                    assert_eq!(batch.has_loss, words > WORDS - 4);
                }
                // A forged position can equal that of a later record, or make the count overflow.
                let [reserved, newest] = [0, 1].map(|at| memory[at].load(Ordering::Relaxed));
                writer.requests().into_iter().for_each(|requests| writer.on_woken(requests));
                (sent, words, is_damaged) =
                    (Vec::new(), 0, newest > reserved || reserved > 1 << 63);
            }
            4 => {
                let earlier = writer.requests();
                let has_news = reader.request_wakeup();
                assert!(is_damaged || has_news != sent.is_empty());
                earlier.into_iter().for_each(|requests| writer.on_woken(requests));
                assert!(is_damaged || writer.requests().is_some());
                writer.requests().into_iter().for_each(|requests| writer.on_woken(requests));
                assert_eq!(writer.requests(), None);
            }
            kind => {
                let (message, subject) = (pick.bytes(MAX_LEN), pick.u64(..4).checked_sub(2));
                words += 3 + usize::from(subject.is_some()) + message.len().div_ceil(8);
                if kind == 3 { &reader } else { &writer }.append(&message, subject);
                sent.retain(|(earlier, _)| kind == 3 || subject.is_none() || *earlier != subject);
                sent.extend((kind != 3).then_some((subject, message)));
                // A node skips its own records, while it has read all others.
                words *= usize::from(!sent.is_empty());
            }
        }
    }
}
