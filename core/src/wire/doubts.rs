//! The section in which a node tells a new one which members have failed or are in doubt. The core
//! only carries it.
//!
//! ```text
//! doubts := (<life (Varint)> <left (Varint)>)+
//! ```

use alloc::vec::Vec;

use crate::wire::message::{Message, Writer, tag};
use crate::wire::reader::Reader;
use crate::wire::varint;

/// The maximum number of lines. They fit into a push without changes.
const MAX_LINES: usize = 12_000;

/// The highest Varint.
const MAX_NUMBER: u64 = u64::MAX >> 1;

/// The tag of one life of a member, and the milliseconds until it counts as failed.
pub(crate) type Line = (u64, u64);

pub(crate) fn put(out: &mut Writer, lines: &[Line]) {
    out.section(tag::DOUBTS, usize::MAX, 8 * lines.len(), |out, _| {
        for (life, left) in lines.iter().take(MAX_LINES) {
            varint::put(out, MAX_NUMBER.min(*life));
            varint::put(out, MAX_NUMBER.min(*left));
        }
    });
}

/// Reads the lines of a push. Ignores an invalid one and all later ones.
pub(crate) fn read(message: &Message<'_>) -> Option<Vec<Line>> {
    let (_, body) = message.skipped.iter().find(|(tag, _)| *tag == tag::DOUBTS)?;
    let mut reader = Reader::new(body);
    let lines = core::iter::from_fn(|| reader.varint().ok().zip(reader.varint().ok()));
    Some(Vec::from_iter(lines.take(MAX_LINES))).filter(|lines| !lines.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Config, Process};
    use crate::host::Host;
    use crate::stream::frame::MAX_STREAM_MESSAGE;
    use crate::wire::message::Kind;

    fn carry(write: impl FnOnce(&mut Writer)) -> Vec<Line> {
        let process = Process { generation: 1, nonce: 1, seed: 1 };
        let host = Host::new(b"a", process, Config::default()).expect("an id");
        let mut out = Writer::new(Kind::Ack, host.view().cluster, host.view().sender(), usize::MAX);
        write(&mut out);
        let bytes = out.finish();
        assert!(bytes.len() < MAX_STREAM_MESSAGE - 1000);
        read(&Message::decode(&bytes).expect("a message")).expect("lines")
    }

    #[test]
    fn the_lines_arrive_up_to_their_limit() {
        let lines = Vec::from_iter((0..20_000).map(|n| (MAX_NUMBER - n, MAX_NUMBER)));
        assert_eq!(carry(|out| put(out, &lines)), lines[..MAX_LINES]);
    }

    #[test]
    fn a_truncated_line_is_ignored() {
        let body = [7, 0, 8, 0x80];
        let lines = carry(|out| out.section(tag::DOUBTS, usize::MAX, 4, |out, _| out.extend(body)));
        assert_eq!(lines, [(7, 0)]);
    }
}
