//! Finds the participants that give no sign of life, and evicts them after `Config::evict_after`.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::config::millis;
use crate::ground::clock::Clock;
use crate::ground::env::Env;
use crate::ground::membership::{MemberState, Status};
use crate::maps::copies::Copies;
use crate::maps::evidence::{Evidence, SILENCE_MS};
use crate::maps::own::{OwnSink, OwnWriter};
use crate::random;
use crate::wire::short::{ShortId, short_id};

/// The factor by which `evict_after` is extended for a participant that was stopped on purpose,
/// because it is expected to return.
const STOPPED_FACTOR: u64 = 24;

/// The number of random participants among which the longest silent one is chosen. A full scan
/// would be too slow.
const SAMPLE_SIZE: usize = 16;

#[derive(Debug, Default)]
pub(crate) struct Silence {
    /// The time of the first tick after the last long pause. Silence before it does not count.
    awake_since: u64,
    /// The time at which the host last looked for silent participants.
    checked_at: u64,
    needs_signs: bool,
}

impl Silence {
    /// Whether some participant that counts as alive has been silent for an eighth of
    /// `evict_after`. Peers may have later signs of life.
    pub(crate) const fn needs_signs(&self) -> bool {
        self.needs_signs
    }

    /// Evicts silent participants if a check is due. `before` is the clock at the previous tick.
    pub(crate) fn tick(
        &mut self,
        writer: &mut OwnWriter<'_, impl OwnSink>,
        before: Option<Clock>,
        now_ms: u64,
    ) {
        let after = writer.env().config.evict_after.map_or(0, millis);
        // A paused process could not receive anything, so count silence only from now on.
        if before.is_none_or(|before| now_ms - before.now_ms > after / 4) {
            self.awake_since = now_ms;
        }
        if after > 0 && now_ms - self.checked_at >= after / 16 {
            self.checked_at = now_ms;
            self.evict_silent(writer, after, now_ms);
        }
    }

    fn evict_silent(&mut self, writer: &mut OwnWriter<'_, impl OwnSink>, after: u64, now_ms: u64) {
        let mut unknown: Vec<ShortId> = Vec::new();
        let mut silent: Vec<(u64, Vec<u8>)> = Vec::new();
        let mut present = 0;
        let mut quiet = 0;
        self.needs_signs = false;
        for (short, copy) in writer.copies.others() {
            if copy.status != Status::Present {
                continue;
            }
            let evidence = copy.extras.evidence.unwrap_or(Evidence::new(now_ms));
            if copy.extras.evidence.is_none() {
                unknown.push(short);
            }
            let heard_at = evidence.heard_at.unwrap_or(evidence.since).max(self.awake_since);
            let silence = now_ms - heard_at.max(evidence.since);
            present += 1;
            let is_alive = copy.extras.member_state == MemberState::Alive;
            self.needs_signs |= is_alive && now_ms - heard_at > after / 8;
            let is_stopped = copy.extras.member_state == MemberState::Stopped;
            quiet += u64::from(silence > after / 2 && !is_stopped);
            let after = if is_stopped { after.saturating_mul(STOPPED_FACTOR) } else { after };
            // Stagger the timeout across hosts, so that most of them receive the eviction before
            // they would write their own.
            let delay = short_id(writer.copies.own_short(), &copy.id) % 8;
            if silence > after.saturating_add(after / 8 * delay) {
                silent.push((silence, copy.id.to_vec()));
            }
        }
        for short in unknown {
            writer.copies.set_evidence(short, Evidence::new(now_ms));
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

/// Picks a participant without a sign of life in the last minute, if a random sample contains
/// one.
///
/// A host stores a limited number of participants, and a peer can forge ids. If forged participants
/// were never removed, they could keep real ones out forever. So at the limit, a participant that
/// contacts the host directly replaces a silent one.
pub(crate) fn pick_silent(copies: &Copies, env: &Env, rng: &mut Rng) -> Option<ShortId> {
    let mut sample = Vec::new();
    for _ in 0..SAMPLE_SIZE {
        if let Some(short) = copies.nth(random::below(rng, copies.count()))
            && let Some(copy) = copies.other(short)
            && copy.status == Status::Present
        {
            sample.push((copy.extras.evidence.and_then(|evidence| evidence.heard_at), short));
        }
    }
    // Ties go to the first candidate, which is random because the sample is.
    let (heard_at, short) = sample.into_iter().min_by_key(|(heard_at, _)| *heard_at)?;
    let since = env.now_ms().map_or(0, |now| now.saturating_sub(SILENCE_MS));
    heard_at.is_none_or(|at| at < since).then_some(short)
}
