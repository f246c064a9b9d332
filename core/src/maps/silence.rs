//! Evicts the participants that have been silent for `Config::evict_after`.

use alloc::vec::Vec;

use crate::config::millis;
use crate::maps::alive::set_evidence;
use crate::maps::evidence::Evidence;
use crate::maps::member_state::MemberState;
use crate::maps::own::OwnWriter;
use crate::maps::status::Status;
use crate::state::clock::Clock;
use crate::state::sink::Sink;
use crate::wire::short::{ShortId, short_id};

/// The factor by which `evict_after` is extended for a participant that was stopped on purpose,
/// because it is expected to return.
const STOPPED_FACTOR: u64 = 24;

#[derive(Debug, Default)]
pub(crate) struct Silence {
    /// The time of the first tick after the last long pause. Silence before it does not count.
    awake_since: u64,
    /// The time at which the host last looked for silent participants.
    checked_at: u64,
}

impl Silence {
    /// Follows a tick. `before` is the clock of the previous one.
    pub(crate) fn tick(
        &mut self,
        writer: &mut OwnWriter<'_, impl Sink>,
        before: Option<Clock>,
        now_ms: u64,
    ) {
        let after = writer.state.config.evict_after.map_or(0, millis);
        // A process that was paused could not receive anything.
        if before.is_none_or(|before| now_ms - before.now_ms > after / 4) {
            self.awake_since = now_ms;
        }
        if after > 0 && now_ms - self.checked_at >= after / 16 {
            self.checked_at = now_ms;
            self.evict_silent(writer, after, now_ms);
        }
    }

    fn evict_silent(&self, writer: &mut OwnWriter<'_, impl Sink>, after: u64, now_ms: u64) {
        let mut unknown: Vec<ShortId> = Vec::new();
        let mut silent: Vec<(u64, Vec<u8>)> = Vec::new();
        let (mut present, mut quiet) = (0, 0);
        for (short, copy) in writer.state.others() {
            if copy.status != Status::Present {
                continue;
            }
            let evidence = copy.extras.evidence.unwrap_or(Evidence::new(now_ms));
            if copy.extras.evidence.is_none() {
                unknown.push(short);
            }
            let last = evidence.heard_at.unwrap_or(evidence.since).max(self.awake_since);
            let silence = now_ms - last;
            present += 1;
            let is_stopped = copy.extras.member_state == MemberState::Stopped;
            quiet += u64::from(silence > after / 2 && !is_stopped);
            let after = if is_stopped { after.saturating_mul(STOPPED_FACTOR) } else { after };
            // Stagger the timeout across hosts, so that most of them receive the eviction before
            // they would write their own.
            let turn = short_id(writer.state.own_short(), &copy.id) % 8;
            if silence > after.saturating_add(after / 8 * turn) {
                silent.push((silence, copy.id.to_vec()));
            }
        }
        for short in unknown {
            set_evidence(&mut writer.state.view, short, Evidence::new(now_ms));
        }
        // If many participants are quiet, this host is probably the one that is cut off, so wait
        // longer.
        let min_silence = if quiet > 1.max(present / 8) { after.saturating_mul(4) } else { after };
        for (_, id) in silent.into_iter().filter(|(silence, _)| *silence > min_silence) {
            // This fails only if the host cannot write at all.
            let _ = writer.evict(&id);
        }
    }
}
