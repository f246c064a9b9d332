//! Read access to the writes of shared keys, for tools that need more than the values.

use crate::shared::key::SharedKey;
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

pub(crate) fn write_of(copy: SharedKey<'_>) -> Option<SharedWrite<'_>> {
    let write @ SharedValue { writer, value, .. } = copy.write()?;
    let (version, end_ms) = (copy.version, Some(write.expiry_ms()).filter(|end_ms| *end_ms > 0));
    Some(SharedWrite { key: copy.key, value, writer, version, time_ms: time_of(version), end_ms })
}
