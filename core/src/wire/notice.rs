//! The message sections in which a node tells a peer where it stands in the *layout*: the tree
//! along which nodes forward *pushes* (messages with new changes). This crate only encodes and
//! decodes the sections.
//!
//! ```text
//! notice     := <flags (Byte)> <ShortId>*
//! invitation := <ring (8 bytes)> <door (8 bytes)> <password (8 bytes)>
//! ```
//!
//! The path is not on the card, because cards spread along the tree, and so could not repair it.
//! Nor is the invitation: a node in the ring needs a connection anyway, for the rounds that bring
//! what the ring lacks.

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::short::ShortId;

/// What a node tells one peer about the layout. It holds until the next notice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Notice {
    /// The sender's parent, the parent of that one, and so on.
    pub path: Vec<ShortId>,
    /// Whether the receiver should keep pinging the sender's parent.
    pub wants_guard: bool,
    /// Whether the receiver's parent does not answer the sender.
    pub is_warning: bool,
    /// Whether the sender closes the connection, because it has too many connections.
    pub is_full: bool,
    /// Whether the sender closes the connection, because no pushes use that connection.
    pub is_spare: bool,
    /// The shared memory that the sender reads, if the receiver is on its machine.
    pub invitation: Option<Invitation>,
}

/// Three random numbers, with which a node gets the shared memory of another node on its machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Invitation {
    /// Identifies the memory.
    pub ring: u64,
    /// Names the Unix socket at which the inviting node hands over the shared memory.
    pub door: u64,
    /// The invited node sends this to the socket `door`, to prove that it is a cluster member.
    pub password: u64,
}

impl Invitation {
    /// Returns the invitation with these fields.
    pub const fn new(ring: u64, door: u64, password: u64) -> Self {
        Invitation { ring, door, password }
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.extend([self.ring, self.door, self.password].map(u64::to_be_bytes).as_flattened());
    }

    pub(super) fn read(mut reader: Reader<'_>) -> Option<Self> {
        Some(Invitation::new(reader.u64().ok()?, reader.u64().ok()?, reader.u64().ok()?))
    }
}

impl Notice {
    /// The maximum length of a path.
    pub const MAX_PATH: usize = 32;

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let flags = [self.wants_guard, self.is_warning, self.is_full, self.is_spare];
        out.push(flags.into_iter().rfold(0, |byte, is_set| byte << 1 | u8::from(is_set)));
        out.extend(self.path.iter().take(Self::MAX_PATH).flat_map(|it| it.to_be_bytes()));
    }

    /// Reads the section of a push. Ignores unknown flags, and all bytes after the path.
    pub(super) fn read(mut reader: Reader<'_>, invitation: Option<Invitation>) -> Option<Self> {
        let flags = reader.byte().ok()?;
        let [wants_guard, is_warning, is_full, is_spare] =
            [1, 2, 4, 8].map(|flag| flags & flag > 0);
        let path = core::iter::from_fn(|| reader.u64().ok()).take(Self::MAX_PATH).collect();
        Some(Notice { path, wants_guard, is_warning, is_full, is_spare, invitation })
    }
}
