//! The message sections of gossipers. `call` matches an answer with its request, the *call*.
//!
//! ```text
//! call     := <0 (Byte)> <token (U64)> <1 (Varint)>
//!           | <1 (Byte)> <token (U64)> (<lacks (Varint)> <slow source (ShortId)>?)?
//!           | <2 (Byte)> <token (U64)> <member (ShortId)>
//!           | <3 (Byte)> <token (U64)> <age (Varint)>
//! stage    := <0 (Byte)> | <1 (Byte)> | <2 (Byte)>
//! ```

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallSection {
    /// Asks for an answer.
    Ask { token: u64 },
    /// Answers an `Ask`. `lacks` is the number of maps and keys in which the sender is behind, or
    /// `u16::MAX` if it cannot tell. It is `None` if the sender has left the cluster.
    /// `slow_source` is the host whose changes have long been waiting for the link to the sender.
    Answer { token: u64, lacks: Option<u16>, slow_source: Option<ShortId> },
    /// Asks the receiver to ping a member that the sender cannot reach.
    Probe { token: u64, member: ShortId },
    /// Answers a `Probe`: the probed member last answered the sender `age_ms` milliseconds ago.
    Witness { token: u64, age_ms: u64 },
}

impl CallSection {
    /// The maximum size of the section in a round, in bytes.
    pub(super) const fn max_len(self) -> usize {
        if let CallSection::Answer { slow_source: Some(_), .. } = self { 22 } else { 14 }
    }

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        let role = body.byte().ok()?;
        let token = body.u64().ok()?;
        Some(match role {
            0 => {
                // This number means nothing, but 0.1.5 ignores a call without it.
                body.varint().ok()?;
                CallSection::Ask { token }
            }
            1 => {
                let lacks = body.varint().ok().and_then(|it| it.try_into().ok());
                CallSection::Answer { token, lacks, slow_source: body.u64().ok() }
            }
            2 => CallSection::Probe { token, member: body.u64().ok()? },
            3 => CallSection::Witness { token, age_ms: body.varint().ok()? },
            _ => return None,
        })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let (role, token) = match *self {
            CallSection::Ask { token } => (0, token),
            CallSection::Answer { token, .. } => (1, token),
            CallSection::Probe { token, .. } => (2, token),
            CallSection::Witness { token, .. } => (3, token),
        };
        out.push(role);
        out.extend(token.to_be_bytes());
        match *self {
            CallSection::Ask { .. } => varint::put(out, 1),
            CallSection::Answer { lacks: Some(lacks), slow_source, .. } => {
                varint::put(out, lacks.into());
                out.extend(slow_source.into_iter().flat_map(u64::to_be_bytes));
            }
            CallSection::Answer { lacks: None, .. } => {}
            CallSection::Probe { member, .. } => out.extend(member.to_be_bytes()),
            CallSection::Witness { age_ms, .. } => varint::put(out, age_ms),
        }
    }
}

/// How far a gossiper has got since its start. A message without the section says `Ready`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StartStage {
    /// It waits for its seeds.
    Starting,
    /// It waits for the state of a ready peer.
    Loading,
    /// Its seeds have led to no ready host, so the cluster may be new.
    Searched,
    /// It has the members and the keys of its cluster.
    #[default]
    Ready,
}

impl StartStage {
    /// The size of the section, in bytes.
    pub(super) const fn len(self) -> usize {
        if matches!(self, StartStage::Ready) { 0 } else { 3 }
    }

    pub(super) fn read(mut body: Reader<'_>) -> Self {
        match body.byte() {
            Ok(1) => StartStage::Searched,
            Ok(2) => StartStage::Loading,
            _ => StartStage::Starting,
        }
    }

    /// The body of the section. `Ready` has no section.
    pub(super) const fn byte(self) -> Option<u8> {
        match self {
            StartStage::Starting => Some(0),
            StartStage::Searched => Some(1),
            StartStage::Loading => Some(2),
            StartStage::Ready => None,
        }
    }
}
