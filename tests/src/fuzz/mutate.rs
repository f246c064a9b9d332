//! The mutator of messages, sections and files. Small mutations get further into a decoder than
//! random bytes do.

use crate::fuzz::choices::Choices;

/// Boundary values for length fields and varints.
const EDGES: [u8; 10] = [0, 1, 2, 0x0f, 0x7e, 0x7f, 0x80, 0x81, 0xfe, 0xff];

/// Returns a mutated input from `corpus`, or occasionally random bytes.
pub fn input(pick: &mut Choices, corpus: &[Vec<u8>]) -> Vec<u8> {
    if pick.u8(..) >= 240 {
        let len = pick.usize(..200);
        return (0..len).map(|_| pick.u8(..)).collect();
    }
    let mut bytes = any(pick, corpus).clone();
    for _ in 0..=pick.usize(..3) {
        mutate(pick, &mut bytes, corpus);
    }
    bytes
}

fn any<'a>(pick: &mut Choices, corpus: &'a [Vec<u8>]) -> &'a Vec<u8> {
    &corpus[pick.usize(..corpus.len())]
}

fn mutate(pick: &mut Choices, bytes: &mut Vec<u8>, corpus: &[Vec<u8>]) {
    if bytes.is_empty() {
        bytes.push(pick.u8(..));
    }
    let at = pick.usize(..bytes.len());
    let end = (at + 1 + pick.usize(..12)).min(bytes.len());
    match pick.u8(..9) {
        0 | 1 => bytes[at] ^= 1 << pick.u8(..8),
        2 => bytes[at] = EDGES[pick.usize(..EDGES.len())],
        3 => bytes[at] = bytes[at].wrapping_add(if pick.bool() { 1 } else { 255 }),
        4 => bytes.truncate(at),
        5 => {
            // Join the start of this message and the end of another one.
            let other = any(pick, corpus);
            let from = pick.usize(..=other.len());
            bytes.truncate(at);
            bytes.extend_from_slice(&other[from..]);
        }
        6 => {
            let insert: Vec<u8> = (at..end).map(|_| EDGES[pick.usize(..EDGES.len())]).collect();
            bytes.splice(at..at, insert);
        }
        7 => {
            bytes.drain(at..end);
        }
        _ => {
            // Duplicate a range, which may happen to be a whole section, participant or entry.
            let part = bytes[at..end].to_vec();
            bytes.splice(end..end, part);
        }
    }
}
