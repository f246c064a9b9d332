//! Compact storage for participant ids. Most ids are short enough to need no heap allocation.

use alloc::boxed::Box;
use core::ops::Deref;

/// The maximum length of an inline id, chosen so that an `Id` occupies 24 bytes.
const MAX_INLINE_LEN: usize = 22;

/// A participant id, stored inline if it is short. Dereferences to its bytes.
#[derive(Clone, Debug)]
pub(crate) enum Id {
    Inline { len: u8, bytes: [u8; MAX_INLINE_LEN] },
    Heap(Box<[u8]>),
}

impl From<&[u8]> for Id {
    fn from(id: &[u8]) -> Self {
        let mut bytes = [0; MAX_INLINE_LEN];
        match bytes.get_mut(..id.len()) {
            Some(prefix) => prefix.copy_from_slice(id),
            None => return Id::Heap(id.into()),
        }
        Id::Inline { len: id.len() as u8, bytes }
    }
}

impl Deref for Id {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Id::Inline { len, bytes } => &bytes[..usize::from(*len)],
            Id::Heap(bytes) => bytes,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_of_any_length_is_its_bytes() {
        let all = [7; 128];
        for len in 0..=all.len() {
            assert_eq!(*Id::from(&all[..len]), all[..len]);
        }
        assert_eq!(size_of::<Id>(), 8 + size_of::<Box<[u8]>>());
    }
}
