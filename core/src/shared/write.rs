//! Read access to the writes of shared keys, for tools that need more than the values.

use crate::shared::key::SharedKey;
use crate::state::view::View;
use crate::wire::shared::{SharedValue, time_of};

/// The newest write of a shared key. It can be a delete, and its value can have expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SharedWrite<'a> {
    /// The key.
    pub key: &'a [u8],
    /// The value, or `None` for a delete and for an expired value that the host has freed.
    pub value: Option<&'a [u8]>,
    /// The id of the host that made the write.
    pub writer: &'a [u8],
    /// The version of the write.
    pub version: u64,
    /// The time of the write, in milliseconds since 1970.
    pub time_ms: u64,
    /// The time at which the value expires, if it has a TTL.
    pub end_ms: Option<u64>,
}

fn write_of(copy: SharedKey<'_>) -> Option<SharedWrite<'_>> {
    let write @ SharedValue { writer, value, .. } = copy.write()?;
    let (version, end_ms) = (copy.version, Some(write.expiry_ms()).filter(|end_ms| *end_ms > 0));
    Some(SharedWrite { key: copy.key, value, writer, version, time_ms: time_of(version), end_ms })
}

impl View {
    /// Returns the newest write of a shared key.
    #[doc(hidden)]
    pub fn shared_write(&self, key: &[u8]) -> Option<SharedWrite<'_>> {
        write_of(self.shared_key(key).filter(|copy| !copy.is_set_aside())?)
    }

    /// Returns the milliseconds until the value of a shared key expires. The inner `None` is for a
    /// value without a TTL.
    #[doc(hidden)]
    pub fn shared_ttl_ms(&self, key: &[u8]) -> Option<Option<u64>> {
        let end_ms = self.get_shared(key).and(self.shared_write(key))?.end_ms;
        Some(end_ms.map(|end_ms| end_ms.saturating_sub(self.shared_now())))
    }

    /// Returns the newest write of each shared key, in no particular order.
    #[doc(hidden)]
    pub fn shared_writes(&self) -> impl Iterator<Item = SharedWrite<'_>> {
        self.shared_keys()
            .filter(|(_, copy)| !copy.is_set_aside())
            .filter_map(|(_, copy)| write_of(copy))
    }

    /// Returns the values that are set aside, in no particular order.
    #[doc(hidden)]
    pub fn set_aside_writes(&self) -> impl Iterator<Item = SharedWrite<'_>> {
        self.shared_keys()
            .filter(|(_, copy)| copy.is_set_aside())
            .filter_map(|(_, copy)| write_of(copy))
    }
}
