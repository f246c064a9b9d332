//! The options of a gossiper, and the times that follow from them.

use alloc::vec::Vec;
use core::time::Duration;

use crate::config::millis;
use crate::error::{Error, Limit};
use crate::state::view::View;

const DAY_MS: u64 = 24 * 3600 * 1000;

const MIN_INTERVAL_MS: u64 = 10;

/// The intervals that a host waits before it takes its cluster to be new.
const QUIET_INTERVALS: u64 = 3;

/// The highest failure timeout.
pub(super) const MAX_TIMEOUT_MS: u64 = 30 * DAY_MS;

/// The other members together may fill one of this many parts of a member's link with what it has
/// not asked for. The rest is for the answers to its own calls.
pub(super) const LINK_PARTS: u64 = 4;

/// The maximum length of an address of a [`Gossiper`](crate::Gossiper), in bytes.
pub const MAX_ADDRESS_BYTES: usize = 255;

/// The options of a [`Gossiper`](crate::Gossiper).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct GossiperConfig {
    /// The address at which the other members reach this one.
    pub address: Vec<u8>,
    /// Addresses at which members may be found. Give all members the same two or three.
    pub seeds: Vec<Vec<u8>>,
    /// The maximum size of a datagram. It must be the same for all members. Default: 1,200 bytes.
    pub budget: usize,
    /// The time between two rounds that this member starts. Default: zero, which is a second, or a
    /// tenth of a shorter `failure_timeout`.
    pub interval: Duration,
    /// The most that this member sends on average, and about the most that the others send to it.
    /// Default: 0, which is no limit.
    pub bytes_per_second: u64,
    /// For how long this member can be silent before the others show it as failed. By default, that
    /// is the longest of 10 seconds, ten intervals, and the time to send ten full datagrams.
    pub failure_timeout: Option<Duration>,
    /// The time after which a silent member is evicted. It applies only if the host sets no
    /// [`Config::evict_after`](crate::Config::evict_after). Zero evicts nobody. The default is 360
    /// failure timeouts, and at least an hour.
    pub evict_after: Option<Duration>,
}

impl GossiperConfig {
    /// Returns the default options for a member at `address`.
    pub fn new(address: impl AsRef<[u8]>) -> Self {
        GossiperConfig {
            address: address.as_ref().into(),
            seeds: Vec::new(),
            budget: 1200,
            interval: Duration::ZERO,
            bytes_per_second: 0,
            failure_timeout: None,
            evict_after: None,
        }
    }

    /// Adds a seed.
    #[must_use]
    pub fn seed(mut self, address: impl AsRef<[u8]>) -> Self {
        self.seeds.push(address.as_ref().into());
        self
    }

    pub(super) fn pace(&self, view: &View) -> Result<Pace, Error> {
        check_address(&self.address)?;
        let budget = view.syn_terms(self.budget)?.budget + view.env.config.seal_len();
        let usual_interval_ms = if self.interval.is_zero() { 1000 } else { millis(self.interval) };
        Limit::Interval.check(usual_interval_ms, MIN_INTERVAL_MS, DAY_MS)?;
        let datagram_ms = transmission_ms(budget, self.bytes_per_second);
        let usual_ms = (10 * usual_interval_ms.max(datagram_ms)).clamp(10_000, MAX_TIMEOUT_MS);
        let timeout_ms = self.failure_timeout.map_or(usual_ms, millis);
        let interval_ms = if self.interval.is_zero() {
            (timeout_ms / 10).clamp(MIN_INTERVAL_MS, usual_interval_ms)
        } else {
            usual_interval_ms
        };
        Limit::FailureTimeout.check(timeout_ms, 2 * interval_ms, MAX_TIMEOUT_MS)?;
        Ok(Pace {
            budget,
            interval_ms,
            timeout_ms,
            quiet_ms: QUIET_INTERVALS * usual_interval_ms,
            bytes_per_second: self.bytes_per_second,
        })
    }

    pub(super) fn eviction(&self, pace: &Pace) -> Option<Duration> {
        let usual = Duration::from_millis(360 * pace.timeout_ms.max(10_000));
        Some(self.evict_after.unwrap_or(usual)).filter(|time| !time.is_zero())
    }
}

pub(super) fn check_address(address: &[u8]) -> Result<(), Error> {
    Limit::AddressBytes.check(address.len() as u64, 1, MAX_ADDRESS_BYTES as u64)
}

/// The time that a link needs for `len` bytes. A speed of 0 is no limit.
pub(super) fn transmission_ms(len: usize, bytes_per_second: u64) -> u64 {
    (len as u64 * 1000).checked_div(bytes_per_second).unwrap_or(0)
}

/// The checked options that the parts of a gossiper need.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    pub(super) budget: usize,
    pub(super) interval_ms: u64,
    pub(super) timeout_ms: u64,
    /// How long a host waits for the calls of a running cluster before it founds a new one. A short
    /// failure timeout does not shorten this, because the running members may not have it yet.
    pub(super) quiet_ms: u64,
    pub(super) bytes_per_second: u64,
}

impl Pace {
    /// The time after which to ask again, if no round trip has been measured.
    pub(super) const fn retry_ms(&self) -> u64 {
        self.interval_ms / 4
    }
}
