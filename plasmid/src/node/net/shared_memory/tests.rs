//! Tests of the hand-over, with two ends in one process.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use mio::{Events, Poll};

use super::*;
use crate::sys::Bell;

struct Process(SharedMemory, Poll);

impl Process {
    fn new() -> Self {
        Process(SharedMemory::default(), Poll::new().expect("a poll"))
    }

    fn step(&mut self, step: RingStep) -> Option<(Memory, Invitation)> {
        mapped(self.0.perform(step, self.1.registry()))
    }

    fn serve(&mut self) -> Option<(Memory, Invitation)> {
        mapped(self.0.serve_door(self.1.registry()).into_iter().next())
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

fn mapped(event: Option<EngineEvent<'_>>) -> Option<(Memory, Invitation)> {
    let EngineEvent::RingMapped(memory, invitation) = event? else { return None };
    Some((memory, invitation))
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux shares memory")]
fn siblings_share_the_words_and_the_bells_until_they_leave() {
    let mut owner = Process::new();
    let mut guest = Process::new();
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
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux shares memory")]
fn both_ends_need_the_numbers_of_the_invitation() {
    let mut owner = Process::new();
    let mut guest = Process::new();
    let Invitation { ring, door, password, .. } =
        owner.step(RingStep::Create { is_forced: true }).expect("memory").1;
    assert!(guest.join(&mut owner, Invitation::new(ring, door, !password)).is_none());
    assert!(guest.join(&mut owner, Invitation::new(!ring, door, password)).is_none());
    assert!(guest.join(&mut owner, Invitation::new(ring, door, password)).is_some());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux shares memory")]
fn a_machine_gets_a_second_ring_of_a_cluster_only_by_force_or_after_the_last_user() {
    let start =
        || Process(SharedMemory::new(std::process::id().into()), Poll::new().expect("a poll"));
    let [mut owner, mut guest, mut other] = [start(), start(), start()];
    let create = |is_forced| RingStep::Create { is_forced };
    let invitation = owner.step(create(false)).expect("memory").1;
    assert!(guest.join(&mut owner, invitation).is_some());
    drop(owner);
    assert!(other.step(create(false)).is_none() && other.step(create(true)).is_some());
    drop(guest);
    assert!(start().step(create(false)).is_some());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux shares memory")]
fn a_full_door_and_an_answer_without_memory_are_reported() {
    let mut owner = Process::new();
    let mut guest = Process::new();
    let invitation = owner.step(RingStep::Create { is_forced: true }).expect("memory").1;
    let event =
        (0..100_000).find_map(|_| guest.0.perform(RingStep::Join(invitation), guest.1.registry()));
    let Some(EngineEvent::RingFailed(Setback::Lost, error)) = event else { panic!("no loss") };
    assert!(error.to_string().contains("sendmsg"), "{error}");

    let [(door, _), (_, name)] = [&owner, &guest].map(|it| it.0.door.as_ref().expect("a door"));
    door.send(*name, [invitation.ring, invitation.door], None).expect("an empty door");
    let events = guest.0.serve_door(guest.1.registry());
    assert!(matches!(events[..], [EngineEvent::RingFailed(Setback::Shortage, _)]));
    assert!(guest.join(&mut owner, invitation).is_some());
}
