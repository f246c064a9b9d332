//! Tests of a writer that is frozen in the middle of a write.

use std::cell::{Cell, RefCell};

use super::*;

const CAPACITY: usize = 64;

/// Memory that lets other processes run before each access.
struct Interrupted<'a>(&'a [AtomicU64], &'a dyn Fn());

impl Deref for Interrupted<'_> {
    type Target = [AtomicU64];

    fn deref(&self) -> &[AtomicU64] {
        self.1();
        self.0
    }
}

fn memory() -> Vec<AtomicU64> {
    (0..RECORDS + CAPACITY).map(|_| AtomicU64::new(0)).collect()
}

#[test]
fn a_writer_that_thaws_at_any_step_hides_no_message() {
    for (step, count) in (1..30).flat_map(|step| (0..40).map(move |count| (step, count))) {
        let memory = memory();
        let steps = Cell::new(0);
        let got = RefCell::new(Vec::new());
        let [other, reader] = [1, 2].map(|writer| Ring::new(&memory[..], writer));
        let read = || {
            let batch = reader.peek().expect("news");
            assert!(!batch.has_loss, "{count} messages at step {step}");
            got.borrow_mut().extend(batch.messages().map(<[u8]>::to_vec));
            reader.advance(&batch);
        };
        let freeze = || {
            if steps.replace(steps.get() + 1) == step {
                for number in 0..count {
                    other.write(&[number]);
                    read();
                }
                other.write(b"flag");
            }
        };
        Ring::new(Interrupted(&memory, &freeze), 3).write(&[7; 40]);
        while steps.get() <= step {
            freeze();
        }
        other.write(b"later");
        read();
        for message in [&b"flag"[..], &[7; 40], b"later"] {
            let copies = got.borrow().iter().filter(|it| *it == message).count();
            assert_eq!(copies, 1, "{count} messages at step {step}");
        }
    }
}

#[test]
fn a_message_that_finds_no_room_leaves_an_empty_one() {
    let memory = memory();
    let [writer, mut reader] = [1, 2].map(|writer| Ring::new(&memory[..], writer));
    assert!(writer.append(&[7; 8 * CAPACITY], None));
    assert_eq!(Vec::from_iter(reader.read().expect("news").messages()), [b""]);
}
