//! The one way into the shared map for a write that this process has not just made.
//!
//! A write gets the same verdict wherever it comes from. Only the consequence of a bad verdict
//! differs. A peer keeps what the host refuses, but a store may have the last copy.
//!
//! | The write | From a peer | From a store |
//! |---|---|---|
//! | does not win over the host's | is ignored | is ignored |
//! | is [dead](super::set_aside) | gets an objection | is set aside |
//! | is too far ahead of the clock | is refused | is withheld |
//! | is too old to be gossiped, and replaces nothing | is ignored | is withheld while it is live |
//! | exceeds a limit | is refused | is kept |

use core::cmp::Ordering;

use crate::error::{Error, Limit};
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::remembered::{Expiring, Retention};
use crate::state::State;
use crate::wire::entry::Op;
use crate::wire::shared::SharedValue;
use crate::wire::short::{ShortId, shared_short_id};

/// Where a write comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Peer(ShortId),
    /// A state file, a snapshot, or a file of a data directory.
    Store,
}

/// The host lacks the write, perhaps because of this limit.
#[derive(Debug)]
pub(crate) struct Refused(pub(crate) Option<Limit>);

impl State {
    /// Admits a write from a store, which is never refused.
    pub(crate) fn adopt_shared(&mut self, stored: &SharedKey<'_>) {
        // This fails only for a record without an entry, or for a collision of short ids.
        let _ = self.admit(shared_short_id(self.cluster, stored.key), stored, Origin::Store);
    }

    /// Enters a write into the shared map, as far as the rules allow. One that brings nothing new
    /// changes nothing.
    pub(crate) fn admit(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        origin: Origin,
    ) -> Result<(), Refused> {
        let (Some(write), Ok(held)) = (new.write(), self.replaced_by(short, new.key)) else {
            return Err(Refused(None));
        };
        let (held, is_stored) = (held.as_ref(), origin == Origin::Store);
        let objection = self.objection(short, held, new.version, &write);
        let withheld = match objection {
            Some(_) => Some(Withheld::Dead),
            None if new.is_set_aside() => Some(Withheld::Dead),
            None => self.too_far_ahead(new.version).map(|_| Withheld::Ahead),
        };
        let new =
            &SharedKey { withheld, is_early: self.stubs.is_early(new.version, &write), ..*new };
        if let Some(held) = held.filter(|held| !self.replaces(new, held, origin)) {
            let winner = held.write().filter(|_| is_stored && withheld != Some(Withheld::Dead));
            let overruled = winner.and_then(|it| self.overruled(new, held.version, it.writer));
            self.note_overruled(overruled);
            return Ok(());
        }
        let is_newer = held.is_some_and(|held| held.version > 0 && new.cmp_writes(held).is_gt());
        let retention = Retention::new(new.version, &write, None);
        if !is_newer && withheld.is_none() && !self.remembered.would_keep(short, retention) {
            let is_live = write.value.is_some() && self.shared_now() < write.end_ms;
            if !(is_live && is_stored && self.remembered.would_withhold(short, write.end_ms)) {
                let is_missed = is_live && !is_stored && held.is_none_or(|it| it.version == 0);
                self.note_too_old(new.version, is_missed);
                return Ok(());
            }
        }
        if let Origin::Peer(peer) = origin {
            if let Some(objection) = objection {
                self.view_mut().ledger.object(peer, objection);
                return Ok(());
            }
            let fits = self.config.limits.check_op(Op { key: new.key, value: write.value });
            let has_room = self.check_shared_limits(held, new, &write);
            let overruled = held.and_then(|held| self.overruled(held, new.version, write.writer));
            if fits.is_ok() && has_room.is_err() && self.free_expired(0) {
                return self.admit(short, new, origin);
            }
            if let Err(Error::Limit { limit, .. }) = fits.and(has_room) {
                return Err(Refused(Some(limit)));
            }
            if withheld.is_some() && self.refuses(new.version, Some(write.writer)) {
                return Err(Refused(None));
            }
            self.note_overruled(overruled);
            self.shared_changes += 1;
        }
        self.put_shared(short, new, &write);
        self.stubs.note(new.version);
        if !is_stored && write.end_ms > 0 {
            self.note_arrival(Expiring { end_ms: write.expiry_ms(), version: new.version, short });
        }
        Ok(())
    }

    /// Whether `new`, marked as it would be stored, takes the place of `held`.
    fn replaces(&self, new: &SharedKey<'_>, held: &SharedKey<'_>, origin: Origin) -> bool {
        let is_stub = |key: &SharedKey<'_>| key.write().is_some_and(|write| write.is_stub());
        let is_doubted = matches!(new.withheld, Some(Withheld::Ahead | Withheld::Dead));
        let is_absent = match (origin, held.withheld) {
            // Peers take a withheld key for absent, and would send theirs forever.
            (Origin::Peer(_), Some(Withheld::Displaced)) => !is_stub(new),
            (Origin::Peer(_), withheld) => withheld.is_some(),
            // The clock may have been set back since the held write was made.
            (Origin::Store, Some(Withheld::Ahead)) => !is_doubted,
            (Origin::Store, Some(Withheld::Dead)) => false,
            (Origin::Store, _) => self.too_far_ahead(held.version).is_some() && !is_doubted,
        };
        let is_marked = origin == Origin::Store && is_doubted;
        let is_wanted = |write: SharedValue<'_>| {
            write.value.is_some() && !self.has_surely_expired(write.end_ms, new.version)
        };
        is_absent
            || match new.cmp_writes(held) {
                Ordering::Equal if is_marked => new.withheld != held.withheld,
                Ordering::Equal => is_stub(held) && new.write().is_some_and(is_wanted),
                order => order.is_gt(),
            }
    }

    /// Records a write that is forgotten on arrival. If it `is_missed` by the readers, they are
    /// reset. A reset covers all older writes too.
    fn note_too_old(&mut self, version: u64, is_missed: bool) {
        self.note_forgotten(version);
        if is_missed && version > self.losses.newest_missed {
            self.losses.newest_missed = version;
            self.journal.reset_readers();
        }
    }

    /// Records that a write with a TTL has arrived from a peer. Resets all readers if the host may
    /// have missed other such writes for good.
    fn note_arrival(&mut self, key: Expiring) {
        let now_ms = self.shared_now();
        if self.remembered.note_arrival(key, now_ms) {
            self.journal.reset_readers();
        }
    }
}
