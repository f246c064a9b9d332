//! Steps in the lives of processes that behave like members of a service. Such a process ticks,
//! writes a card and reads messages from its start.

use plasmid_core::{MemberState, Status};

use super::checkers::in_sync;
use super::{Call, Event, Source, Spec, Storage, World, gossipers, messages, pick, steps};

const BUDGET: usize = 1 << 16;

/// The time that the start of a process takes.
const START_UP_MS: u64 = 10;

/// Adds a machine with a process that has met nobody. Returns its index.
pub fn start(world: &mut World, spec: Spec) -> usize {
    // Real generations come from clocks, so those of two machines differ.
    let generation = (1 + world.machines.len() as u64) << 32;
    let at = world.add(Spec { generation, generation_step: Some(1), ..spec });
    begin(world, at);
    at
}

fn begin(world: &mut World, at: usize) {
    world.now_ms += START_UP_MS;
    world.tick(at);
    match world.machines[at].spec.gossiper_budget {
        None => world.call(at, Call::SetCard(b"card".into())),
        Some(_) => gossipers::transmit(world, at),
    }
    messages::listen(world, at);
}

/// Adds a machine with the settings of this one.
pub fn join(world: &mut World, at: usize) {
    let id = format!("new{}", world.machines.len()).into();
    start(world, Spec { id, ..world.machines[at].spec.clone() });
}

/// Runs rounds in both directions between two hosts.
pub fn meet(world: &mut World, a: usize, b: usize) {
    for (from, to) in [(a, b), (b, a), (a, b)] {
        world.round(from, to, BUDGET);
    }
}

/// Lets the host meet each other host.
pub fn meet_all(world: &mut World, at: usize) {
    world.all().filter(|peer| *peer != at).for_each(|peer| meet(world, at, peer));
}

/// Kills the process, and starts one without state.
pub fn wipe(world: &mut World, at: usize) {
    steps::wipe(world, at);
    begin(world, at);
}

/// Cuts the power, and starts a process with the file, if the machine has one.
pub fn reboot(world: &mut World, at: usize) {
    if world.machines[at].spec.storage == Storage::Memory {
        return wipe(world, at);
    }
    steps::cut_power(world, at);
    begin(world, at);
}

/// Kills the process, and starts one from the last snapshot.
pub fn restore(world: &mut World, at: usize) {
    if world.machines[at].snapshot.is_some() {
        world.restart(at, Source::Snapshot);
        begin(world, at);
    }
}

/// Lets the process leave and tell one peer. Then starts one without state.
pub fn replace(world: &mut World, at: usize) {
    world.advance(0);
    steps::leave(world, at);
    let peer = world.random_peer(at);
    meet(world, at, peer);
    wipe(world, at);
}

/// Kills the process, and starts one with another id, which meets all hosts. They then evict the
/// old id.
pub fn wipe_and_evict(world: &mut World, at: usize) {
    world.machines[at].spec.id.push(b'-');
    wipe(world, at);
    meet_all(world, at);
    world.all().for_each(|at| detect_failures(world, at));
}

/// Gives the host a new id, unless it has a file.
pub fn rename(world: &mut World, at: usize) {
    let id = [&world.machines[at].spec.id[..], b"+"].concat();
    if world.machines[at].spec.storage == Storage::Memory {
        world.try_call(at, Call::Rename(id.clone())).expect("the id is free");
        (world.machines[at].spec.id, world.machines[at].snapshot) = (id, None);
    }
}

/// Sets the clock to the true time, or up to an hour off.
pub fn jump_clock(world: &mut World, at: usize) {
    let seconds = pick(&mut world.rng, &[0, 0, 0, 0, 20, -20, 3_600, -3_600]);
    world.machines[at].spec.clock_skew_ms = Some(seconds * 1000);
    world.tick(at);
}

/// Ends the isolation, and runs rounds for at least two seconds, until all hosts are in sync. Then
/// all readers take everything, and the checkers get [`Event::Settled`].
pub fn settle(world: &mut World, _: usize) {
    let has_totals = !world.adds.is_empty();
    world.isolate(None);
    if world.machines[0].spec.gossiper_budget.is_some() {
        gossipers::converge(world);
    }
    if has_totals {
        finish_upkeep(world);
    }
    for pass in 1.. {
        world.all().for_each(|at| detect_failures(world, at));
        // An evicted host returns after a pause, and readers see evictions after a minute.
        world.advance(if pass < 8 { 500 } else { 10_000 });
        world.all_rounds(BUDGET);
        match in_sync(world) {
            Ok(()) if pass >= 4 => break,
            result => assert!(pass < 60, "the hosts do not converge: {result:?}"),
        }
    }
    world.all().for_each(|at| messages::read_all(world, at));
    world.all().for_each(|at| world.report(at, Event::Settled));
}

/// Runs rounds until the upkeep of totals has nothing more to repair. A host waits for up to 26
/// seconds with that, and the repair of another host makes it wait again.
fn finish_upkeep(world: &mut World) {
    let count = |world: &World| -> u64 {
        world.machines.iter().map(|it| it.host.read(|host| host.shared_change_count())).sum()
    };
    let mut quiet_steps = 0;
    for step in 0..10 * world.machines.len() {
        let before = count(world);
        world.all_rounds(BUDGET);
        world.advance(4_000);
        quiet_steps = if count(world) == before { quiet_steps + 1 } else { 0 };
        if step >= 9 && quiet_steps >= 7 {
            return;
        }
    }
}

/// Acts as a perfect failure detector, which also evicts the ids that no process has.
fn detect_failures(world: &mut World, at: usize) {
    let view = world.view(at);
    for copy in view.participants().iter().filter(|copy| copy.status() == Status::Present) {
        if world.machines.iter().all(|machine| machine.spec.id != copy.id()) {
            world.call(at, Call::Evict(copy.id().into()));
        } else if copy.member_state() != MemberState::Alive {
            world.call(at, Call::Mark(copy.id().into(), MemberState::Alive));
        }
    }
}
