//! The error type of the core, and the limits that an error can refer to.

use core::fmt;

/// The reason why a call failed. A failed call leaves the host unchanged.
///
/// There are two exceptions. A call that processes several messages, such as
/// [`Stream::receive`](crate::Stream::receive), keeps the effects of the messages before the
/// invalid one. And when [`Exchange::receive`](crate::Exchange::receive) refuses another process
/// with the host's id, it still records the conflict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The bytes are not a valid message, snapshot or record. The text describes the defect.
    Malformed(&'static str),
    /// The message or snapshot is well-formed, but belongs to another cluster. Check the cluster
    /// names.
    Foreign,
    /// The message is not sealed (encrypted), but this host has secrets. If the sender belongs to
    /// this cluster, it needs them too.
    Unsealed,
    /// The message is sealed with a secret that this host does not have. If the sender belongs to
    /// this cluster, compare the secrets of both.
    UnknownSecret,
    /// The bytes are not a valid [`Secret`](crate::Secret).
    /// [`Secret::parse`](crate::Secret::parse) tells why.
    InvalidSecret,
    /// The new list of secrets is empty. A running host must keep at least one secret, because
    /// strangers could otherwise read its maps.
    NoSecret,
    /// An argument, an option or a received message violates a limit of this host.
    Limit {
        /// The limit that was violated.
        limit: Limit,
        /// The offending value, in the unit of the limit.
        value: u64,
        /// The nearest allowed value: the maximum, or the minimum if `value` is too small.
        max: u64,
    },
    /// Another process uses this host's id, so this host has stopped writing. It resumes when the
    /// other process has been silent for a minute, or immediately after
    /// [`Host::renew`](crate::Host::renew).
    Conflict,
    /// The host has left. It does not write until [`Host::renew`](crate::Host::renew) is called.
    Left,
    /// The host no longer writes, because its file failed or was closed. Reading still works.
    Store,
    /// This host knows no participant with the given id.
    UnknownParticipant,
    /// The host tried to evict itself. Use [`Host::leave`](crate::Host::leave) instead.
    OwnParticipant,
    /// The budget (the maximum size of a message) is above 0, but too small for any message.
    BudgetTooSmall {
        /// The minimum budget: [`MIN_BUDGET`](crate::MIN_BUDGET), plus 33 bytes if the host has
        /// secrets.
        needed: usize,
    },
    /// A total (a cluster-wide sum), or one process's share of it, does not fit into an `i64`.
    Overflow,
    /// A total needs the time, but this process has not called [`Host::tick`](crate::Host::tick).
    Untimed,
    /// The call needs the state of the cluster, but the host's node or gossiper is not ready.
    NotReady,
}

/// The limit that an [`Error::Limit`] refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Limit {
    /// The length of a participant's id: 1 to 128 bytes. This limit is fixed.
    IdBytes,
    /// [`Limits::key_bytes`](crate::Limits::key_bytes). A key has at least 1 byte.
    KeyBytes,
    /// [`Limits::value_bytes`](crate::Limits::value_bytes).
    ValueBytes,
    /// [`Limits::message_bytes`](crate::Limits::message_bytes).
    MessageBytes,
    /// [`Limits::participants`](crate::Limits::participants).
    Participants,
    /// [`Limits::keys_per_participant`](crate::Limits::keys_per_participant).
    KeysPerParticipant,
    /// [`Limits::participant_bytes`](crate::Limits::participant_bytes).
    ParticipantBytes,
    /// [`Limits::state_bytes`](crate::Limits::state_bytes).
    StateBytes,
    /// [`Limits::departed`](crate::Limits::departed).
    Departed,
    /// [`Limits::shared_keys`](crate::Limits::shared_keys).
    SharedKeys,
    /// [`Limits::ttl_keys`](crate::Limits::ttl_keys).
    TtlKeys,
    /// [`Limits::change_records`](crate::Limits::change_records).
    ChangeRecords,
    /// The length of a participant's card (its metadata): at most 4,096 bytes. This limit is fixed.
    CardBytes,
    /// Generations are below 2⁶³.
    Generation,
    /// Versions are below 2⁶⁰, which lasts for 36 years at 10⁹ writes per second. Also reported if
    /// [`Host::compact`](crate::Host::compact) is given a version that the host has not reached.
    Version,
    /// The TTL of a total is at least a millisecond.
    Ttl,
    /// A host creates a new total only while its number of totals is below 7/8 of
    /// [`Limits::keys_per_participant`](crate::Limits::keys_per_participant).
    Totals,
    /// A host creates a new total only while it holds fewer than one share (a process's part of a
    /// total) for each 512 bytes of [`Limits::state_bytes`](crate::Limits::state_bytes).
    Shares,
    /// The length of an address of a [`Gossiper`](crate::Gossiper): 1 to 255 bytes.
    AddressBytes,
    /// The number of seed addresses of a gossiper: at most 1,024.
    Seeds,
    /// The interval of a gossiper's rounds: 10 ms to a day.
    Interval,
    /// The failure timeout of a gossiper: from two intervals to 30 days.
    FailureTimeout,
}

impl Limit {
    /// The name of the limit, spelled as in the configuration.
    pub const fn name(self) -> &'static str {
        match self {
            Limit::IdBytes => "id_bytes",
            Limit::KeyBytes => "key_bytes",
            Limit::ValueBytes => "value_bytes",
            Limit::MessageBytes => "message_bytes",
            Limit::Participants => "participants",
            Limit::KeysPerParticipant => "keys_per_participant",
            Limit::ParticipantBytes => "participant_bytes",
            Limit::StateBytes => "state_bytes",
            Limit::Departed => "departed",
            Limit::SharedKeys => "shared_keys",
            Limit::TtlKeys => "ttl_keys",
            Limit::ChangeRecords => "change_records",
            Limit::CardBytes => "card_bytes",
            Limit::Generation => "generation",
            Limit::Version => "version",
            Limit::Ttl => "ttl_ms",
            Limit::Totals => "totals",
            Limit::Shares => "shares",
            Limit::AddressBytes => "address_bytes",
            Limit::Seeds => "seeds",
            Limit::Interval => "interval_ms",
            Limit::FailureTimeout => "failure_timeout_ms",
        }
    }

    /// The highest value to which the option for this limit can be set. `u64::MAX` if the option is
    /// unbounded, or if there is no such option.
    pub(crate) const fn ceiling(self) -> u64 {
        match self {
            Limit::KeyBytes => 65_535,
            Limit::ValueBytes | Limit::MessageBytes => 256 << 20,
            Limit::ParticipantBytes => 1 << 30,
            Limit::KeysPerParticipant => i32::MAX as u64,
            Limit::Participants | Limit::Departed | Limit::ChangeRecords => u32::MAX as u64,
            _ => u64::MAX,
        }
    }

    /// Returns the part of the error text that explains how to fix a value above `max`.
    const fn advice(self, max: u64) -> &'static str {
        const FIXED: &str = "stay within this limit, which cannot be raised";
        match self {
            _ if max == self.ceiling() => FIXED,
            Limit::Participants | Limit::Departed | Limit::ChangeRecords | Limit::Ttl => FIXED,
            Limit::Seeds | Limit::Interval | Limit::FailureTimeout => FIXED,
            Limit::AddressBytes => "use a shorter address",
            Limit::IdBytes => "use a shorter id",
            // Shared keys have a fixed limit of 128 bytes, so raising the option may not help.
            Limit::KeyBytes if max == 128 => "use a shorter key",
            Limit::KeyBytes => "use a shorter key, or raise the limit on all hosts",
            Limit::ValueBytes => "use a smaller value, or raise the limit on all hosts",
            Limit::MessageBytes => "send less at once, and use the same limit on all hosts",
            Limit::KeysPerParticipant => "delete keys, or raise the limit on all hosts",
            Limit::ParticipantBytes => "delete keys and compact, or raise the limit on all hosts",
            Limit::StateBytes | Limit::SharedKeys => {
                "delete shared keys, or raise the limit on all hosts"
            }
            Limit::TtlKeys => {
                "use shorter TTLs, or raise the limit on all hosts. A deleted key counts until its \
                 TTL ends"
            }
            Limit::Totals => "clear totals, or raise keys_per_participant on all hosts",
            Limit::Shares => "clear totals, or raise state_bytes on all hosts",
            Limit::CardBytes => "use a shorter card",
            Limit::Generation => "start the host with a lower generation",
            // Such a large `max` is a bound of the wire format, not the host's current version.
            Limit::Version if max >= 1 << 41 => "check the clock, or start with an empty state",
            Limit::Version => "use a version that the host has reached",
        }
    }

    /// Returns an error for this limit unless `value` is in `min..=max`.
    pub(crate) fn check(self, value: u64, min: u64, max: u64) -> Result<(), Error> {
        if value < min {
            return Err(Error::Limit { limit: self, value, max: min });
        }
        if value > max {
            return Err(Error::Limit { limit: self, value, max });
        }
        Ok(())
    }
}

/// The text of `Error::Malformed` for a truncated or damaged message.
pub(crate) const BAD_CHECKSUM: &str = "the checksum does not match";

pub(crate) const RESERVED_KEY: &str =
    "keys of 12 bytes that start with a zero byte and `plasmid` carry messages: use another key";

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Malformed(BAD_CHECKSUM) => write!(
                f,
                "malformed message: {BAD_CHECKSUM}, so it is truncated or damaged: the sender's \
                 budget must fit into the receiver's buffer"
            ),
            Error::Malformed(RESERVED_KEY) => f.write_str(RESERVED_KEY),
            Error::Malformed(rule) => write!(f, "malformed message: {rule}"),
            Error::Foreign => f.write_str(
                "the data comes from another cluster: use the same cluster name on both hosts",
            ),
            Error::Unsealed => f.write_str(
                "the message is not sealed: if its sender belongs to this cluster, it needs the \
                 secrets of this host",
            ),
            Error::UnknownSecret => f.write_str(
                "the message is sealed with a secret that is not in the keyring: if its sender \
                 belongs to this cluster, compare the secrets of both hosts. Or it is truncated: \
                 the sender's budget must fit into the receiver's buffer",
            ),
            Error::InvalidSecret => f.write_str(
                "a secret has 32 random bytes, or 64 hexadecimal digits, or 44 characters of \
                 base64: copy the secret of the cluster again, or generate one for a new cluster",
            ),
            Error::NoSecret => {
                f.write_str("the list of secrets is empty, but a running host must keep one")
            }
            Error::Limit { limit: Limit::IdBytes, value: 0, .. } => {
                f.write_str("id_bytes cannot be 0: an id has at least 1 byte, and is never empty")
            }
            Error::Limit { limit: Limit::KeyBytes, value: 0, .. } => {
                f.write_str("key_bytes cannot be 0: a key has at least 1 byte, and is never empty")
            }
            Error::Limit { limit: Limit::AddressBytes, value: 0, .. } => f.write_str(
                "address_bytes cannot be 0: an address has at least 1 byte, and is never empty",
            ),
            Error::Limit { limit: Limit::Ttl, .. } => {
                f.write_str("ttl_ms is 0, but a total lasts for at least 1 ms")
            }
            Error::Limit { limit: Limit::FailureTimeout, value, max } if value < max => write!(
                f,
                "failure_timeout_ms is {value}, the minimum is {max}, which is two intervals: \
                 lower interval_ms, or leave it out, so that it follows the timeout"
            ),
            Error::Limit { limit, value, max } if value < max => {
                write!(f, "{} is {value}, the minimum is {max}: raise this option", limit.name())
            }
            Error::Limit { limit, value, max } => {
                write!(f, "{} is {value}, the limit is {max}: {}", limit.name(), limit.advice(*max))
            }
            Error::Conflict => {
                f.write_str("another process runs under this host's id: stop it, or use another id")
            }
            Error::Left => f.write_str("this host has left: call renew to write again"),
            Error::Store => f.write_str(
                "the host no longer writes because its file failed or was closed: open it again",
            ),
            Error::UnknownParticipant => f.write_str(
                "unknown participant: check the id, or wait until its updates have arrived",
            ),
            Error::OwnParticipant => f.write_str("a host cannot evict itself, but it can leave"),
            Error::BudgetTooSmall { needed } => {
                write!(f, "the budget is too small: use at least {needed} bytes")
            }
            Error::Overflow => f.write_str(
                "total overflow: a total, and each process's share of it, must fit into a signed \
                 64-bit integer",
            ),
            Error::Untimed => f.write_str("a total needs the time: call tick first"),
            Error::NotReady => f.write_str(
                "this member is not ready, so it does not know what to clear: wait until it is",
            ),
        }
    }
}

impl core::error::Error for Error {}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn a_limit_error_suggests_raising_the_limit_only_if_that_is_possible() {
        let text = |max| Error::Limit { limit: Limit::KeyBytes, value: max + 1, max }.to_string();
        assert!(text(1024).ends_with("use a shorter key, or raise the limit on all hosts"));
        assert!(text(128).ends_with("use a shorter key"), "the limit of shared keys is fixed");
        assert!(text(65_535).ends_with("cannot be raised"));
    }
}
