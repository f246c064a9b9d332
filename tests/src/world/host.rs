//! One interface for hosts in memory and hosts with a file.

use plasmid_core::internal::Terms;
use plasmid_core::wire::Message;
use plasmid_core::{Answer, Error, Host, Participant, Status, View};

use super::Call;
use crate::craft::EVICTED;

/// A host in memory or with a file.
#[derive(Debug)]
pub enum AnyHost {
    /// A host in memory.
    Memory(Box<Host>),
    /// A host with a file on a simulated disk.
    Stored(plasmid::Host),
}

impl AnyHost {
    /// Reads the host. This also works after its process was killed.
    pub fn read<R>(&self, work: impl FnOnce(&Host) -> R) -> R {
        match self {
            AnyHost::Memory(host) => work(host),
            AnyHost::Stored(host) => host.read(work).expect("the host is not poisoned"),
        }
    }

    pub(super) fn in_memory(&mut self) -> &mut Host {
        let AnyHost::Memory(host) = self else { panic!("the host has a file") };
        host
    }

    pub(super) fn view(&self) -> View {
        self.read(|host| host.view().clone())
    }

    /// Changes the host, and stores the changes. Panics if the disk fails.
    pub(super) fn change<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> R {
        match self {
            AnyHost::Memory(host) => work(host),
            AnyHost::Stored(host) => host.change(work).expect("the disk works"),
        }
    }

    pub(super) fn call(&mut self, call: &Call) -> Result<u64, plasmid::Error> {
        match (self, call) {
            (AnyHost::Memory(host), _) => Ok(call.apply(host)?),
            (AnyHost::Stored(host), Call::Tick(now)) => host.tick_at(*now).map(|()| 0),
            (AnyHost::Stored(host), Call::Close) => host.close().map(|()| 0),
            (AnyHost::Stored(host), _) => Ok(host.change(|host| call.apply(host))??),
        }
    }

    pub(super) fn initiate(&mut self, budget: usize, is_staged: bool) -> Result<Vec<u8>, Error> {
        match self {
            AnyHost::Stored(host) => host.initiate(budget).map_err(core_error),
            AnyHost::Memory(host) if is_staged => staged_syn(host.view().syn_terms(budget)?, host),
            AnyHost::Memory(host) => host.initiate(budget),
        }
    }

    pub(super) fn receive(
        &mut self,
        bytes: &[u8],
        budget: usize,
        is_staged: bool,
    ) -> Result<Answer, Error> {
        match self {
            AnyHost::Stored(host) => host.receive(bytes, budget).map_err(core_error),
            AnyHost::Memory(host) if !is_staged => host.receive(bytes, budget),
            AnyHost::Memory(host) => {
                let mut terms = host.view().datagram_terms(budget)?;
                let bytes = terms.unpack(bytes)?;
                Ok(staged_answer(&terms, host, &terms.decode(&bytes)?))
            }
        }
    }
}

fn core_error(error: plasmid::Error) -> Error {
    let plasmid::Error::Host(error) = error else { panic!("the host cannot gossip: {error}") };
    error
}

/// Creates a Syn from a clone of the view, like a host that is shared between threads.
pub(super) fn staged_syn(terms: Terms, host: &mut Host) -> Result<Vec<u8>, Error> {
    let opening = host.begin(&terms);
    Ok(host.view().clone().syn(&opening, &terms))
}

/// Handles a message in three separate calls, like a host that is shared between threads.
pub(super) fn staged_answer(terms: &Terms, host: &mut Host, message: &Message<'_>) -> Answer {
    let applied = host.apply(message);
    let view = host.view().clone();
    let answer = view.answer(message, applied, terms);
    host.learn(message, &answer);
    answer
}

/// Returns the host's own participant.
pub(super) fn own(view: &View) -> Participant<'_> {
    view.participant(view.id()).expect("a host knows itself")
}

/// Returns the (generation, version) of a copy. The version of an evicted copy is [`EVICTED`].
pub(super) fn position(copy: Participant<'_>) -> (u64, u64) {
    let is_evicted = copy.status() == Status::Evicted;
    (copy.generation(), if is_evicted { EVICTED } else { copy.max_version() })
}
