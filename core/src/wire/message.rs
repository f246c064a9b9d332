//! `Message := <wire version> <kind> <cluster> <Sender> <Section>* <crc>`: one message from a host
//! to another.

use alloc::vec::Vec;

use super::checksum::crc32c;
use super::delta::{Delta, ParticipantDelta};
use super::digest::{Digest, Range};
use super::lines::{self, Acked, CatchUpLine, FragmentLine, HeardLine, Line, Lines, Refused};
use super::reader::{Reader, TRUNCATED};
use super::short::{ShortId, short_id};
use super::sketch::Sketch;
use super::varint;
use super::want::{self, Want};
use crate::error::Error;

/// The version of the wire format, which is the first byte of every message.
const WIRE_VERSION: u8 = 1;

/// The tags of sections. A receiver refuses a message with an unknown odd tag, and skips a section
/// with an unknown even tag. Reserved for later versions: 2, 6 and 14.
pub(super) mod tag {
    pub(crate) const PULL: u64 = 1;
    pub(crate) const DELTA: u64 = 3;
    pub(crate) const MORE: u64 = 4;
    pub(crate) const WANT: u64 = 5;
    pub(crate) const DIGEST: u64 = 7;
    pub(crate) const SKETCH: u64 = 9;
    pub(crate) const CATCH_UP: u64 = 11;
    pub(crate) const FRAGMENTS: u64 = 13;
    pub(crate) const HEARD: u64 = 16;
    pub(crate) const ACKED: u64 = 18;
    pub(crate) const REFUSED: u64 = 20;

    // The decoder skips all further sections. They are the `Extensions`.
    pub(crate) const PADDING: u64 = 22;
    pub(crate) const FEATURES: u64 = 24;
    pub(crate) const PUSH: u64 = 26;
    pub(crate) const TIME: u64 = 28;
    pub(crate) const QUESTION: u64 = 30;
    pub(crate) const RECEIPT: u64 = 32;
    pub(crate) const LEDGER: u64 = 34;
    pub(crate) const OBJECTIONS: u64 = 36;
    pub(crate) const DOUBTS: u64 = 38;
    pub(crate) const NOTICE: u64 = 40;
    pub(crate) const INVITATION: u64 = 42;
    pub(crate) const SCOPE: u64 = 44;
    pub(crate) const RATES: u64 = 46;
    pub(crate) const LASTING: u64 = 48;
    pub(crate) const UNHEARD: u64 = 50;
    pub(crate) const SWEPT: u64 = 52;
    pub(crate) const CALL: u64 = 54;
    pub(crate) const AGES: u64 = 56;
    pub(crate) const STAGE: u64 = 60;
    pub(crate) const FAILED: u64 = 62;
    pub(crate) const CHANNELS: u64 = 64;
    pub(crate) const SKIPPED: u64 = 66;
    pub(crate) const BEHIND: u64 = 68;
    pub(crate) const DEADLINES: u64 = 70;
    pub(crate) const FLOW: u64 = 72;
    pub(crate) const DECLINED: u64 = 74;
}

/// The maximum number of sections in a message. It bounds the memory that decoding uses.
const MAX_SECTIONS: usize = 32;

pub(crate) const CRC_LEN: usize = 4;

/// The initial capacity of a message buffer, in bytes. Most messages fit without reallocation.
pub(crate) const INITIAL_CAPACITY: usize = 256;

/// The role of a message in a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The initiator's first message, with a digest or sketch of its state.
    Syn = 1,
    /// The responder's answer, with the updates that the initiator lacks and a request for the
    /// updates that the responder lacks.
    SynAck = 2,
    /// Any later message. It contains the updates that the previous SynAck or Ack requested.
    Ack = 3,
}

/// The host that sent a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sender<'a> {
    /// The id of the host's own participant.
    pub id: &'a [u8],
    /// The short id derived from `id`.
    pub short: ShortId,
    /// The sender's current generation.
    pub generation: u64,
    /// A random number that identifies the sender's process.
    pub nonce: u64,
}

/// Reports that the sender has more updates than fit into the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct More {
    /// An estimate of the differences that remain after this message. Each generation and each
    /// version in which the receiver is still behind counts as one.
    pub left: u64,
    /// On a stream, the short id at which the delta was truncated. The message is complete for all
    /// lower short ids, and the receiver requests the rest. `None` in a datagram.
    pub from: Option<ShortId>,
}

impl More {
    /// The maximum size of the section, in bytes.
    pub(crate) const LEN: usize = 20;

    fn decode(body: &[u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let left = reader.varint()?;
        let from = if reader.is_empty() { None } else { Some(reader.u64()?) };
        if reader.is_empty() { Ok(More { left, from }) } else { Err(TOO_LONG) }
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.left);
        if let Some(from) = self.from {
            out.extend(from.to_be_bytes());
        }
    }
}

const TOO_LONG: Error = Error::Malformed("a section has extra bytes");

/// A decoded message, borrowed from its bytes.
#[derive(Clone, Debug)]
pub struct Message<'a> {
    /// The role of the message in its round.
    pub kind: Kind,
    /// The sender's cluster, as [`cluster_hash`](super::cluster_hash) of its name.
    pub cluster: u64,
    /// The host that sent the message.
    pub sender: Sender<'a>,
    /// Whether the initiator only receives updates in this round. Only a Syn can set this.
    pub pull: bool,
    /// Updates for the receiver. Those in a Syn are unsolicited, so the receiver may already have
    /// them.
    pub delta: Option<Delta<'a>>,
    /// Present if the sender has more updates than fit into the message.
    pub more: Option<More>,
    /// The participants whose updates the sender requests.
    pub want: Option<Want<'a>>,
    /// The participants that the sender knows, and their versions.
    pub digest: Option<Digest<'a>>,
    /// A compact alternative to the digest, from which the receiver can compute the differences.
    pub sketch: Option<Sketch<'a>>,
    /// The sender's copies that missed a compaction and have not caught up yet.
    pub catch_up: Option<Lines<'a, CatchUpLine>>,
    /// The fragmented updates that the sender has partially received.
    pub fragments: Option<Lines<'a, FragmentLine>>,
    /// A sample of participants, and when each was last known to be alive.
    pub heard: Option<Lines<'a, HeardLine>>,
    /// The version that the sender's copy of the receiver's map has reached.
    pub acked: Option<Acked>,
    /// Present if the sender recently refused a write of a shared key.
    pub refused: Option<Refused<'a>>,
    /// Padding and unknown optional sections, as `(tag, body)`.
    pub skipped: Vec<(u64, &'a [u8])>,
}

impl<'a> Message<'a> {
    /// Decodes a message and validates it against every rule of the format. The memory use does not
    /// depend on the size of the message.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`], with the first rule that the message breaks.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, Error> {
        match bytes.first() {
            None => return Err(TRUNCATED),
            Some(&WIRE_VERSION) => {}
            Some(_) => return Err(Error::Malformed("the wire version is unknown")),
        }
        let (body, crc) = bytes.split_last_chunk::<CRC_LEN>().ok_or(TRUNCATED)?;
        if crc32c(body) != u32::from_le_bytes(*crc) {
            return Err(Error::Malformed(crate::error::BAD_CHECKSUM));
        }
        let mut reader = Reader::new(body);
        reader.byte()?;
        let kind = match reader.byte()? {
            1 => Kind::Syn,
            2 => Kind::SynAck,
            3 => Kind::Ack,
            _ => return Err(Error::Malformed("the kind of message is unknown")),
        };
        let cluster = reader.u64()?;
        let id = reader.id()?;
        let short = short_id(cluster, id);
        let sender = Sender { id, short, generation: reader.generation()?, nonce: reader.u64()? };
        let mut message = Message {
            kind,
            cluster,
            sender,
            pull: false,
            delta: None,
            more: None,
            want: None,
            digest: None,
            sketch: None,
            catch_up: None,
            fragments: None,
            heard: None,
            acked: None,
            refused: None,
            skipped: Vec::new(),
        };
        message.read_sections(reader)?;
        message.check_sections()?;
        Ok(message)
    }

    fn read_sections(&mut self, mut reader: Reader<'a>) -> Result<(), Error> {
        let mut min_tag = 0;
        for _ in 0..MAX_SECTIONS {
            if reader.is_empty() {
                return Ok(());
            }
            let tag = reader.varint()?;
            if tag < min_tag {
                return Err(Error::Malformed("section tags are not in ascending order"));
            }
            min_tag = tag + 1;
            let body = reader.slice()?;
            // Catch-up and fragment lines must be in the digest's range. The digest has a lower
            // tag, so it is decoded before them.
            let range = self.digest.map_or(Range::COMPLETE, |digest| digest.range);
            match tag {
                tag::PULL if body.is_empty() => self.pull = true,
                tag::PULL => return Err(TOO_LONG),
                tag::DELTA => self.delta = Some(Delta::decode(body)?),
                tag::MORE => self.more = Some(More::decode(body)?),
                tag::WANT => self.want = Some(Want::decode(body)?),
                tag::DIGEST => self.digest = Some(Digest::decode(body)?),
                tag::SKETCH => self.sketch = Some(Sketch::decode(body)?),
                tag::CATCH_UP => self.catch_up = Some(lines::decode(body, range)?),
                tag::FRAGMENTS => self.fragments = Some(lines::decode(body, range)?),
                tag::HEARD => self.heard = Some(lines::decode(body, Range::COMPLETE)?),
                tag::ACKED => self.acked = Some(Acked::decode(body)?),
                tag::REFUSED => self.refused = Some(Refused::decode(body)?),
                _ if tag % 2 == 0 => self.skipped.push((tag, body)),
                _ => return Err(Error::Malformed("a section has an unknown odd tag")),
            }
        }
        if reader.is_empty() {
            return Ok(());
        }
        Err(Error::Malformed("there are more than 32 sections"))
    }

    /// Checks that this combination of sections is valid for the kind of message.
    fn check_sections(&self) -> Result<(), Error> {
        let requests = [self.digest.is_some(), self.sketch.is_some(), self.want.is_some()];
        let requests = requests.into_iter().filter(|is_present| *is_present).count();
        if (self.catch_up.is_some() || self.fragments.is_some()) && requests == 0 {
            return Err(Error::Malformed("catch-up or fragment lines come without a request"));
        }
        let is_allowed = match self.kind {
            Kind::Syn => {
                self.has_digest_or_sketch()
                    && self.more.is_none()
                    && !(self.pull && self.delta.is_some())
            }
            Kind::SynAck => !self.pull,
            Kind::Ack => !self.pull && self.sketch.is_none(),
        };
        if is_allowed && requests <= 1 {
            return Ok(());
        }
        Err(Error::Malformed("the sections are invalid for this kind of message"))
    }

    pub(crate) const fn has_digest_or_sketch(&self) -> bool {
        self.digest.is_some() || self.sketch.is_some()
    }

    /// Returns the updates in the message, grouped by participant.
    pub fn updates(&self) -> impl Iterator<Item = ParticipantDelta<'a>> + use<'a> {
        self.delta.into_iter().flat_map(|delta| delta.participants())
    }

    /// Whether the sender waits for an answer.
    pub(crate) fn asks(&self) -> bool {
        let is_truncated = self.more.is_some_and(|more| more.from.is_some());
        self.has_digest_or_sketch() || self.want.is_some() || is_truncated
    }

    /// Encodes the message. The result is identical to the bytes that it was decoded from.
    pub fn encode(&self) -> Vec<u8> {
        fn put_lines<T: Line>(out: &mut Vec<u8>, lines: Lines<'_, T>) {
            lines.for_each(|line| line.put(out));
        }
        let mut sections: Vec<(u64, Vec<u8>)> =
            self.skipped.iter().map(|(tag, body)| (*tag, body.to_vec())).collect();
        let mut add = |tag, body: Option<Vec<u8>>| {
            if let Some(body) = body {
                sections.push((tag, body));
            }
        };
        add(tag::PULL, self.pull.then(Vec::new));
        add(tag::DELTA, self.delta.map(|delta| written(|out| delta.put(out))));
        add(tag::MORE, self.more.map(|more| written(|out| more.put(out))));
        add(tag::WANT, self.want.map(|want| written(|out| put_want(out, want))));
        add(tag::DIGEST, self.digest.map(|digest| written(|out| digest.put(out))));
        add(tag::SKETCH, self.sketch.map(|sketch| written(|out| put_sketch(out, sketch))));
        add(tag::CATCH_UP, self.catch_up.map(|lines| written(|out| put_lines(out, lines))));
        add(tag::FRAGMENTS, self.fragments.map(|lines| written(|out| put_lines(out, lines))));
        add(tag::HEARD, self.heard.map(|lines| written(|out| put_lines(out, lines))));
        add(tag::ACKED, self.acked.map(|acked| written(|out| acked.put(out))));
        add(tag::REFUSED, self.refused.map(|refused| written(|out| refused.put(out))));
        sections.sort_by_key(|(tag, _)| *tag);

        let mut writer = Writer::new(self.kind, self.cluster, self.sender, usize::MAX);
        for (tag, body) in sections {
            varint::put(&mut writer.out, tag);
            varint::put_bytes(&mut writer.out, &body);
        }
        writer.finish()
    }
}

fn written(put: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut out = Vec::new();
    put(&mut out);
    out
}

fn put_want(out: &mut Vec<u8>, want: Want<'_>) {
    let mut codec = want::WantCodec::default();
    want.lines().for_each(|line| codec.put(out, &line));
}

fn put_sketch(out: &mut Vec<u8>, sketch: Sketch<'_>) {
    sketch.cells().for_each(|cell| cell.put(out));
}

/// The three forms in which a message asks for updates.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RequestKind {
    /// A digest of this range.
    Digest(Range),
    Sketch,
    Want,
}

/// Builds a message section by section, without exceeding its *budget* (size limit).
#[derive(Debug)]
pub(crate) struct Writer {
    out: Vec<u8>,
    /// The maximum length of `out`: the budget minus the checksum.
    end: usize,
}

impl Writer {
    /// Starts a message by writing its header. `budget` must be at least `MIN_BUDGET`.
    pub(crate) fn new(kind: Kind, cluster: u64, sender: Sender<'_>, budget: usize) -> Self {
        let mut out = Vec::with_capacity(INITIAL_CAPACITY);
        out.push(WIRE_VERSION);
        out.push(kind as u8);
        out.extend_from_slice(&cluster.to_be_bytes());
        varint::put_bytes(&mut out, sender.id);
        varint::put(&mut out, sender.generation);
        out.extend_from_slice(&sender.nonce.to_be_bytes());
        Writer { out, end: budget - CRC_LEN }
    }

    /// Calls `write` with the remaining space temporarily limited to `space` bytes.
    pub(crate) fn within(&mut self, space: usize, write: impl FnOnce(&mut Self)) {
        let end = core::mem::replace(&mut self.end, self.out.len() + space);
        write(self);
        self.end = end;
    }

    /// Removes and returns the sections from byte offset `start` on.
    pub(crate) fn split_off(&mut self, start: usize) -> Vec<u8> {
        self.out.split_off(start)
    }

    /// The number of bytes that are left for sections.
    pub(crate) fn remaining(&self) -> usize {
        self.end - self.out.len()
    }

    /// The length of the message so far.
    pub(crate) fn len(&self) -> usize {
        self.out.len()
    }

    pub(crate) fn pull(&mut self) {
        self.flag(tag::PULL);
    }

    /// Appends the delta. The arguments are those of [`section`](Writer::section).
    pub(crate) fn delta<R>(
        &mut self,
        space: usize,
        expected: usize,
        body: impl FnOnce(&mut Vec<u8>, usize) -> R,
    ) -> R {
        self.section(tag::DELTA, space, expected, body)
    }

    pub(crate) fn more(&mut self, more: More) {
        self.section(tag::MORE, More::LEN, 1, |out, _| more.put(out));
    }

    /// Appends a request for updates, and the sections `catch_up` and `fragments` unless empty.
    pub(crate) fn request(
        &mut self,
        kind: RequestKind,
        body: &[u8],
        catch_up: &[u8],
        fragments: &[u8],
    ) {
        let (tag, range) = match kind {
            RequestKind::Digest(range) => (tag::DIGEST, Some(range)),
            RequestKind::Sketch => (tag::SKETCH, None),
            RequestKind::Want => (tag::WANT, None),
        };
        self.section(tag, usize::MAX, body.len(), |out, _| {
            if let Some(range) = range {
                range.put(out);
            }
            out.extend_from_slice(body);
        });
        for (tag, lines) in [(tag::CATCH_UP, catch_up), (tag::FRAGMENTS, fragments)] {
            if !lines.is_empty() {
                self.section(tag, usize::MAX, lines.len(), |out, _| out.extend_from_slice(lines));
            }
        }
    }

    /// Appends the section `heard`. `lines` receives the buffer and the space that is left.
    pub(crate) fn heard(&mut self, lines: impl FnOnce(&mut Vec<u8>, usize)) {
        self.section(tag::HEARD, usize::MAX, 1, lines);
    }

    pub(crate) fn acked(&mut self, acked: Acked) {
        self.section(tag::ACKED, usize::MAX, 1, |out, _| acked.put(out));
    }

    /// Appends the section `refused`, if the longest one would fit.
    pub(crate) fn refused(&mut self, refused: Refused<'_>) {
        self.section(tag::REFUSED, usize::MAX, Refused::MAX_LEN, |out, space| {
            if space >= Refused::MAX_LEN {
                refused.put(out);
            }
        });
    }

    /// Appends a section without a body.
    pub(super) fn flag(&mut self, tag: u64) {
        self.out.extend_from_slice(&[tag as u8, 0]);
    }

    /// Appends a section of at most `space` bytes. Sections must be written in ascending tag order.
    ///
    /// `body` receives the buffer and the maximum number of bytes that it may append. If it appends
    /// nothing, the section is omitted.
    ///
    /// `expected` is the estimated length of the body (see [`varint::put_prefixed`]).
    pub(super) fn section<R>(
        &mut self,
        tag: u64,
        space: usize,
        expected: usize,
        body: impl FnOnce(&mut Vec<u8>, usize) -> R,
    ) -> R {
        let start = self.out.len();
        let space = space.min(self.remaining()).checked_sub(1).and_then(varint::max_body_len);
        self.out.push(tag as u8);
        let mut is_empty = false;
        let result = varint::put_prefixed(&mut self.out, expected, |out| {
            let body_start = out.len();
            let result = body(out, space.unwrap_or(0));
            is_empty = out.len() == body_start;
            result
        });
        if is_empty {
            self.out.truncate(start);
        }
        result
    }

    /// Appends already encoded sections. They must fit into the remaining space.
    pub(crate) fn append(&mut self, sections: &[u8]) {
        self.out.extend_from_slice(sections);
    }

    /// Appends the checksum and returns the encoded message.
    pub(crate) fn finish(mut self) -> Vec<u8> {
        let crc = crc32c(&self.out);
        self.out.extend_from_slice(&crc.to_le_bytes());
        self.out
    }
}
