//! Tests of the hand-over, with two ends in one process.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use mio::{Events, Poll};

use super::*;
use crate::skip::skip;
use crate::sys::Bell;
use crate::sys::memory::IS_AVAILABLE;

struct Process(SharedMemory, Poll);

impl Process {
    fn new() -> Self {
        Process(SharedMemory::default(), Poll::new().expect("a poll"))
    }

    fn step(&mut self, step: RingStep) -> Option<(Memory, Invitation)> {
        mapped(self.0.perform(step, self.1.registry()))
    }

    fn serve(&mut self) -> Option<(Memory, Invitation)> {
        mapped(self.0.serve_door(self.1.registry()))
    }

    fn join(&mut self, owner: &mut Process, invitation: Invitation) -> Option<Memory> {
        self.step(RingStep::Join(invitation));
        owner.serve();
        self.serve().map(|(memory, _)| memory)
    }

    /// Rings both bells, and returns whether `other` hears each.
    fn ring(&self, other: &mut Process) -> [bool; 2] {
        let (segment, _) = self.0.current.as_ref().expect("a ring");
        let mut events = Events::with_capacity(4);
        other.1.poll(&mut events, Some(Duration::ZERO)).expect("a poll");
        [(Bell::Waiters(0), BELL), (Bell::Alarm, ALARM)].map(|(bell, token)| {
            segment.ring(bell);
            other.1.poll(&mut events, Some(Duration::ZERO)).expect("a poll");
            events.iter().any(|event| event.token() == token)
        })
    }
}

fn mapped(event: Option<Event<'_>>) -> Option<(Memory, Invitation)> {
    let Event::RingMapped(memory, invitation) = event? else { return None };
    Some((memory, invitation))
}

#[test]
fn siblings_share_the_words_and_the_bells_until_they_leave() {
    if !IS_AVAILABLE {
        return skip("this system shares no memory");
    }
    let (mut owner, mut guest) = (Process::new(), Process::new());
    let (memory, invitation) = owner.step(RingStep::Create { is_forced: true }).expect("memory");
    let copy = guest.join(&mut owner, invitation).expect("the same memory");
    memory[RING_BYTES / 8 - 1].store(7, Relaxed);
    assert_eq!(copy[RING_BYTES / 8 - 1].load(Relaxed), 7);
    for is_listening in [false, true, true, false, true] {
        assert!(guest.0.listen(is_listening, guest.1.registry()).is_none());
        assert_eq!(owner.ring(&mut guest), [is_listening, true]);
    }
    guest.step(RingStep::Leave);
    assert_eq!(owner.ring(&mut guest), [false, false]);
}

#[test]
fn both_ends_need_the_numbers_of_the_invitation() {
    if !IS_AVAILABLE {
        return skip("this system shares no memory");
    }
    let (mut owner, mut guest) = (Process::new(), Process::new());
    let Invitation { ring, door, password, .. } =
        owner.step(RingStep::Create { is_forced: true }).expect("memory").1;
    assert!(guest.join(&mut owner, Invitation::new(ring, door, !password)).is_none());
    assert!(guest.join(&mut owner, Invitation::new(!ring, door, password)).is_none());
    assert!(guest.join(&mut owner, Invitation::new(ring, door, password)).is_some());
}

#[test]
fn a_machine_gets_a_second_ring_of_a_cluster_only_by_force_or_after_the_last_user() {
    if !IS_AVAILABLE {
        return skip("this system shares no memory");
    }
    let start =
        || Process(SharedMemory::new(std::process::id().into()), Poll::new().expect("a poll"));
    let ([mut owner, mut guest, mut other], create) =
        ([start(), start(), start()], |is_forced| RingStep::Create { is_forced });
    let invitation = owner.step(create(false)).expect("memory").1;
    assert!(guest.join(&mut owner, invitation).is_some());
    drop(owner);
    assert!(other.step(create(false)).is_none() && other.step(create(true)).is_some());
    drop(guest);
    assert!(start().step(create(false)).is_some());
}
