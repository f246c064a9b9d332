//! The reasons for errors.

use plasmid::FileError;
use plasmid_core::{Error, Host, MIN_BUDGET, Status};

use crate::dump::Dump;
use crate::world::host::own;
use crate::world::{Call, Checker, Event, World};

/// Checks that a host refuses exactly the invalid datagrams, that these change nothing, and that
/// every failed call has a reason.
#[derive(Default)]
pub struct Refusals {
    /// The state of the receiver before the current datagram, if that datagram is invalid.
    before_invalid: Option<Dump>,
}

impl Checker for Refusals {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        let (host, spec) = (&world.machines[at].host, &world.machines[at].spec);
        match event {
            Event::Receiving(packet, budget) => {
                let is_invalid = packet.corrupted.is_some()
                    || !world.is_same_cluster(packet.from, at)
                    || packet.bytes.len() as u64 > spec.config.limits.message_bytes
                    || (1..MIN_BUDGET).contains(&budget);
                self.before_invalid = is_invalid.then(|| host.read(Dump::of));
            }
            Event::Received(packet, _, result) => {
                assert_eq!(
                    result.is_err(),
                    self.before_invalid.is_some(),
                    "{packet:?}: {result:?}"
                );
                if let Some(before) = &self.before_invalid {
                    assert_eq!(host.read(Dump::of), *before, "an error has changed the host");
                }
            }
            Event::Called(call, Err(plasmid::Error::Host(error))) => {
                let has_reason = match (call, error) {
                    (Call::Renew | Call::SetShared(..) | Call::DeleteShared(_), _) => false,
                    (Call::Evict(id), Error::OwnParticipant) => *id == spec.id,
                    (Call::Post(Some(id), ..), Error::UnknownParticipant) => {
                        host.view().participant(id).is_none_or(|it| it.status() != Status::Present)
                    }
                    (Call::Clear(_), Error::NotReady) => host.read(Host::is_searching),
                    (_, Error::Left) => own(&host.view()).status() != Status::Present,
                    (_, Error::Conflict) => host.read(Host::conflicts) > 0,
                    _ => spec.has_low_limits(),
                };
                assert!(has_reason, "{call:?} was refused: {error}");
            }
            Event::Called(call, Err(error)) => {
                let is_io =
                    matches!(error, plasmid::Error::File { error: FileError::Io { .. }, .. });
                let is_injected = is_io && world.machines[at].disk.had_faults();
                assert!(is_injected, "{call:?} has failed without a disk failure: {error}");
            }
            _ => {}
        }
    }
}
