//! One node's end of a [ring](crate::node::ring): its pushes, and those that it cannot apply yet.

use plasmid_core::{Broadcast, Invitation, Source};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Memory, RING_BYTES};
use crate::node::ring::Ring;

pub(super) struct RingLink {
    ring: Ring<Memory>,
    broadcast: Broadcast,
    invitation: Invitation,
    /// The pushes that follow a gap, and their size. A round closes the gap, but ends before the
    /// latest of them. Without them, a busy writer's next push would follow a gap again.
    held: (Vec<Vec<u8>>, usize),
}

/// The result of a push.
pub(super) struct Pushed {
    pub(super) bytes: usize,
    pub(super) has_more: bool,
    /// Whether some change fits into no push.
    pub(super) needs_rounds: bool,
}

/// The result of reading pushes.
#[derive(Default)]
pub(super) struct Read {
    pub(super) bytes: usize,
    pub(super) has_shared_change: bool,
    pub(super) needs_round: bool,
}

impl RingLink {
    pub(super) fn new(host: &Host, memory: Memory, invitation: Invitation) -> Result<Self, Error> {
        let broadcast = host.lock().write(Broadcast::new)?;
        let ring = Ring::new(memory, invitation.door);
        Ok(RingLink { ring, broadcast, invitation, held: Default::default() })
    }

    pub(super) const fn invitation(&self) -> Invitation {
        self.invitation
    }

    /// Writes the next changes from the sources that `wants` accepts.
    pub(super) fn push(
        &mut self,
        host: &Host,
        wants: impl Fn(Source) -> bool,
    ) -> Result<Pushed, Error> {
        let own = &mut self.broadcast;
        let (push, needs_rounds, has_more) = host.lock().write(|host| {
            (own.next(host, wants), own.take_need_for_rounds(host), own.has_changes(host))
        })?;
        push.iter().for_each(|push| self.ring.write(push));
        Ok(Pushed { bytes: push.map_or(0, |push| push.len()), has_more, needs_rounds })
    }

    /// Whether a [`read`](RingLink::read) would take long.
    pub(super) fn has_backlog(&self) -> bool {
        self.ring.unread() > RING_BYTES as u64 / 32
    }

    /// Applies the new pushes of the other nodes.
    pub(super) fn read(&mut self, host: &Host) -> Result<Read, Error> {
        let Some(batch) = self.ring.read() else { return Ok(Read::default()) };
        let mut read = Read { needs_round: batch.has_loss, ..Read::default() };
        for push in apply(host, batch.messages(), &mut read)? {
            if self.held.1 > RING_BYTES {
                self.held = Default::default();
            }
            read.needs_round |= self.held.0.is_empty();
            self.held.0.push(push.to_vec());
            self.held.1 += push.len() + size_of::<Vec<u8>>();
        }
        Ok(read)
    }

    /// Tries the held pushes for the last time, because a round is complete.
    pub(super) fn retry(&mut self, host: &Host) -> Result<Read, Error> {
        let ((held, _), mut read) = (std::mem::take(&mut self.held), Read::default());
        read.needs_round = !apply(host, held.iter().map(Vec::as_slice), &mut read)?.is_empty();
        Ok(read)
    }
}

/// Validates and applies pushes. Returns those for which that has failed.
fn apply<'a>(
    host: &Host,
    pushes: impl Iterator<Item = &'a [u8]>,
    read: &mut Read,
) -> Result<Vec<&'a [u8]>, Error> {
    host.check_open()?;
    let (mut terms, mut failed) = (host.read(Broadcast::terms)?, Vec::new());
    for push in pushes {
        read.bytes += push.len();
        let plain = terms.unpack(push).unwrap_or_default();
        let Ok(message) = terms.decode(&plain) else {
            failed.push(push);
            continue;
        };
        host.lock().write(|core| {
            let before = core.shared_change_count();
            if !Broadcast::apply(core, &message) {
                failed.push(push);
            }
            if core.shared_change_count() != before {
                host.receipts().note_source(core, message.sender.id);
                read.has_shared_change = true;
            }
        })?;
    }
    Ok(failed)
}
