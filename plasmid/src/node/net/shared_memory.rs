//! Creates, requests and hands out the memory of a *ring*: the shared buffer through which the
//! nodes of one machine (*siblings*) send each other their changes.
//!
//! A node takes such requests at its *door*, a datagram socket that any process of the machine can
//! reach. Only members of the cluster see its [invitation](Invitation), which has the door's name,
//! a password and the ring's random number. To prove membership, a request contains that password,
//! and the answer contains that number.
//!
//! ```text
//! request := <password (U64)> <the sender's door (U64)>
//! answer  := <ring (U64)> <the sender's door (U64)>
//! ```
//!
//! The numbers are big-endian. A door is a Unix socket with the abstract name `plasmid-` and 16
//! hexadecimal digits. A node repeats its request until it has an answer. The answer also carries
//! four descriptors, unless its sender cannot pass them:
//!
//! 1. the memory: a `memfd` that is sealed against shrinking;
//! 2. the [bell](BELL), an `eventfd`;
//! 3. the [alarm](ALARM), another one. A writer rings it if its record changes a member, or
//!    completes a quarter of the ring;
//! 4. the *claim*: a stream socket, named like a door after the cluster hash. While that name is
//!    taken, a node waits for an invitation before it creates a ring.
//!
//! A node takes the ring of its parent. Without a ring, it takes that of any sibling. If there is
//! none, the sibling with the lowest generation creates one, unless its card says `mapped failed`.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use mio::{Registry, Token};
use plasmid_core::internal::Invitation;

use crate::node::engine::io::{EngineEvent, RingStep, Setback};
use crate::node::memory::{Memory, RING_BYTES};
use crate::sys::memory::{Door, Segment};

/// The poll tokens of the ring's two eventfds, and of the door. The *bell* signals a write to the
/// readers that have asked for a wakeup. The *alarm* wakes all nodes.
pub(super) const BELL: Token = Token(usize::MAX - 2);
pub(super) const ALARM: Token = Token(usize::MAX - 1);
pub(super) const DOOR: Token = Token(usize::MAX - 3);

/// The maximum number of datagrams read at a time, so that a stranger cannot starve the
/// connections.
const MAX_DATAGRAMS: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct SharedMemory {
    /// The hash of the cluster's name.
    cluster: u64,
    /// This node's door, and its name.
    door: Option<(Door, u64)>,
    /// The memory in use, and this node's invitation to it.
    current: Option<(Arc<Segment>, Invitation)>,
    /// The ring for which this node has asked.
    wanted: Option<u64>,
    /// Whether the bell is registered with the poll. The alarm of `current` always is.
    is_listening: bool,
}

impl SharedMemory {
    pub(super) fn new(cluster: u64) -> Self {
        SharedMemory { cluster, ..SharedMemory::default() }
    }

    pub(super) fn perform(
        &mut self,
        step: RingStep,
        poll: &Registry,
    ) -> Option<EngineEvent<'static>> {
        let result = match step {
            RingStep::Create { is_forced } => self.create(is_forced, poll),
            RingStep::Join(invitation) => self.ask(invitation, poll).map(|()| None),
            RingStep::Leave => self.leave(poll).map(|()| None),
        };
        result.unwrap_or_else(|error| Some(failure(error)))
    }

    /// Sets whether the bell makes the poll report [`BELL`].
    pub(super) fn listen(
        &mut self,
        is_wanted: bool,
        poll: &Registry,
    ) -> Option<EngineEvent<'static>> {
        if self.is_listening == is_wanted {
            return None;
        }
        let (segment, _) = self.current.as_ref()?;
        let result = segment.listen(poll, is_wanted.then_some(BELL));
        self.is_listening = is_wanted && result.is_ok();
        result.err().map(failure)
    }

    /// Returns the last failure to signal or await a wakeup. It counts only as a shortage, and the
    /// node keeps its ring, because each read checks the ring even without a wakeup.
    pub(super) fn take_failure(&self) -> Option<EngineEvent<'static>> {
        let (segment, _) = self.current.as_ref()?;
        Some(EngineEvent::RingFailed(Setback::Shortage, segment.take_failure()?))
    }

    /// Answers the requests at the door. Returns the wanted memory if it has come, and then the
    /// failures.
    pub(super) fn serve_door(&mut self, poll: &Registry) -> Vec<EngineEvent<'static>> {
        let Some((door, _)) = &self.door else { return Vec::new() };
        let mut answer = None;
        let mut errors = Vec::new();
        for datagram in std::iter::from_fn(|| door.receive().transpose()).take(MAX_DATAGRAMS) {
            match (datagram, &self.current) {
                (Err(error), _) => {
                    errors.push(error);
                    break;
                }
                // Keep the first answer. A repeated one may have lost the memory's descriptors.
                (Ok(([ring, _], segment)), _) if self.wanted == Some(ring) => {
                    answer.get_or_insert((segment.unwrap_or_else(|| Err(withheld())), ring));
                }
                (Ok(([password, sender], None)), Some((segment, own)))
                    if password == own.password =>
                {
                    let send = |segment| door.send(sender, [own.ring, own.door], segment).err();
                    let error = send(Some(&**segment));
                    // If the memory cannot be sent, answer without it to end the sibling's wait.
                    if error.as_ref().is_some_and(|it| setback(it) == Setback::Shortage) {
                        errors.extend(send(None));
                    }
                    errors.extend(error);
                }
                _ => {}
            }
        }
        let entry = answer.map(|(segment, ring)| self.enter(segment?, ring, poll));
        let results = entry.into_iter().chain(errors.into_iter().map(Err));
        results.map(|result| result.unwrap_or_else(failure)).collect()
    }

    /// Creates a ring. Returns `None` if the cluster has one on this machine already, unless
    /// `is_forced`. With two rings, some nodes must switch, and miss writes meanwhile.
    fn create(
        &mut self,
        is_forced: bool,
        poll: &Registry,
    ) -> io::Result<Option<EngineEvent<'static>>> {
        let segment = match Segment::create(RING_BYTES, self.cluster)? {
            None if is_forced => Segment::create(RING_BYTES, getrandom::u64()?)?,
            segment => segment,
        };
        segment.map(|segment| self.enter(segment, getrandom::u64()?, poll)).transpose()
    }

    fn ask(&mut self, invitation: Invitation, poll: &Registry) -> io::Result<()> {
        self.wanted = Some(invitation.ring);
        let (door, name) = self.door(poll)?;
        door.send(invitation.door, [invitation.password, *name], None)
    }

    fn enter(
        &mut self,
        segment: Segment,
        ring: u64,
        poll: &Registry,
    ) -> io::Result<EngineEvent<'static>> {
        let invitation = Invitation::new(ring, self.door(poll)?.1, getrandom::u64()?);
        let memory = segment.enter(RING_BYTES, poll, ALARM)?;
        self.leave(poll)?;
        let (segment, _) = self.current.insert((Arc::new(segment), invitation));
        Ok(EngineEvent::RingMapped(Memory::Mapped(memory, segment.clone()), invitation))
    }

    fn leave(&mut self, poll: &Registry) -> io::Result<()> {
        self.wanted = None;
        let Some((segment, _)) = self.current.take() else { return Ok(()) };
        if std::mem::take(&mut self.is_listening) {
            segment.listen(poll, None)?;
        }
        segment.leave(poll)
    }

    /// Opens the door when it is first needed.
    fn door(&mut self, poll: &Registry) -> io::Result<&(Door, u64)> {
        match &mut self.door {
            Some(door) => Ok(door),
            none => {
                let name = getrandom::u64()?;
                Ok(none.insert((Door::open(name, poll, DOOR)?, name)))
            }
        }
    }
}

fn withheld() -> io::Error {
    let text = "a sibling could not send the descriptors, and its own log says why";
    io::Error::new(ErrorKind::QuotaExceeded, text)
}

fn setback(error: &io::Error) -> Setback {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::ConnectionRefused => Setback::Lost,
        ErrorKind::QuotaExceeded => Setback::Shortage,
        _ => Setback::Refusal,
    }
}

fn failure(error: io::Error) -> EngineEvent<'static> {
    EngineEvent::RingFailed(setback(&error), error)
}

#[cfg(test)]
mod tests;
