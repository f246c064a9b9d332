//! The steps of random schedules. Each acts on the host `at`, or on a random datagram or stream.
//! A step does nothing if there is nothing to act on.

use std::mem;
use std::time::Duration;

use plasmid_core::{MemberState, Mode, Rounds};

use super::checkers::{Budgets, Refusals};
use super::host::own;
use super::workload::flip_bit;
use super::{Call, Event, Machine, Source, Spec, Step, World, gossipers, pick, random_config};
use crate::disk::Faults;

// Calls by the program.

/// Sets a key.
pub fn set(world: &mut World, at: usize) {
    let (key, value, _) = random_entry(world);
    world.call(at, Call::Set(key, value, None));
}

/// Sets a key with a TTL.
pub fn set_expiring(world: &mut World, at: usize) {
    let (key, value, ttl) = random_entry(world);
    world.call(at, Call::Set(key, value, Some(ttl)));
}

/// Sets a shared key. One write in four has a TTL.
pub fn set_shared(world: &mut World, at: usize) {
    let (key, value, ttl) = random_entry(world);
    let ttl = (world.rng.u8(..4) == 0).then_some(ttl);
    world.call(at, Call::SetShared(key, value, ttl));
}

fn random_entry(World { workload, rng, .. }: &mut World) -> (Vec<u8>, Vec<u8>, Duration) {
    (workload.key(rng), workload.value(rng), Duration::from_millis(rng.u64(..workload.max_ttl_ms)))
}

/// Sets up to 39 consecutive keys to small values.
pub fn set_many(world: &mut World, at: usize) {
    let first = world.rng.u8(..20);
    for n in first..first + world.rng.u8(1..40) {
        let value = world.rng.u32(..).to_le_bytes().into();
        world.call(at, Call::Set(world.workload.nth_key(n), value, None));
    }
}

/// Deletes a key.
pub fn delete(world: &mut World, at: usize) {
    let key = world.workload.key(&mut world.rng);
    world.call(at, Call::Delete(key));
}

/// Deletes a shared key.
pub fn delete_shared(world: &mut World, at: usize) {
    let key = world.workload.key(&mut world.rng);
    world.call(at, Call::DeleteShared(key));
}

/// Commits a batch.
pub fn commit(world: &mut World, at: usize) {
    let batch = world.workload.batch(&mut world.rng);
    world.call(at, batch);
}

/// Compacts the map entirely, or up to a random version.
pub fn compact(world: &mut World, at: usize) {
    let newest = own(&world.view(at)).max_version();
    let up_to = world.rng.bool().then(|| world.rng.u64(..=newest));
    world.call(at, Call::Compact(up_to));
}

/// Leaves the cluster.
pub fn leave(world: &mut World, at: usize) {
    world.call(at, Call::Leave);
}

/// Takes a new generation.
pub fn renew(world: &mut World, at: usize) {
    world.call(at, Call::Renew);
}

/// Tries to evict a known participant, which can be the host itself.
pub fn evict(world: &mut World, at: usize) {
    let id = random_participant(world, at);
    world.call(at, Call::Evict(id));
}

/// Marks a participant as alive, suspect or failed.
pub fn mark(world: &mut World, at: usize) {
    let states = [MemberState::Alive, MemberState::Suspect, MemberState::Failed];
    let call = Call::Mark(random_participant(world, at), pick(&mut world.rng, &states));
    world.call(at, call);
}

fn random_participant(world: &mut World, at: usize) -> Vec<u8> {
    let view = world.view(at);
    pick(&mut world.rng, &view.participants()).id().to_vec()
}

/// Advances the time, and ticks only this host.
pub fn tick(world: &mut World, at: usize) {
    world.now_ms += world.rng.u64(..world.workload.max_tick_ms);
    world.tick(at);
}

/// Reads one page of the change feed, usually a short one.
pub fn read_page(world: &mut World, at: usize) {
    let Machine { host, reader, .. } = &mut world.machines[at];
    let max = pick(&mut world.rng, &[8, 8, 256]);
    host.change(|host| reader.page(host, world.rng.usize(..max)));
    world.report(at, Event::PageRead);
}

// Datagrams.

/// Returns a peer or, one time in 16, the host itself.
fn random_receiver(world: &mut World, at: usize) -> usize {
    if world.rng.u8(..16) == 0 { at } else { world.random_peer(at) }
}

/// Runs a fault-free round.
pub fn round(world: &mut World, at: usize) {
    let (to, budget) = (random_receiver(world, at), world.random_budget());
    world.round(at, to, budget);
}

/// Runs a round in which one datagram in eight is lost.
pub fn lossy_round(world: &mut World, at: usize) {
    let (to, budget) = (random_receiver(world, at), world.random_budget());
    world.round_with(at, to, budget, |world, _| world.rng.u8(..8) > 0);
}

/// Puts a Syn in flight.
pub fn send(world: &mut World, at: usize) {
    let (to, budget) = (random_receiver(world, at), world.random_budget());
    if let Some(syn) = world.initiate(at, to, budget) {
        world.post(syn);
    }
}

/// Delivers a datagram of any age, and puts the answer in flight.
pub fn deliver(world: &mut World, _: usize) {
    let Some(index) = world.rng.choice(0..world.packets.len()) else { return };
    let (packet, budget) = (world.packets.swap_remove(index), world.random_budget());
    if world.can_reach(packet.from, packet.to) {
        if world.machines[packet.to].spec.gossiper_budget.is_some() {
            gossipers::receive(world, &packet);
        } else if let Some(answer) = world.deliver(&packet, budget) {
            world.post(answer);
        }
    }
    world.flush(packet.to);
}

/// Delivers up to four datagrams, which the host handles concurrently while the program writes.
/// Checkers do not observe these writes.
pub fn deliver_concurrently(world: &mut World, at: usize) {
    if world.rng.bool() {
        let (from, budget) = (world.random_peer(at), world.random_budget());
        let syn = world.initiate(from, at, budget);
        world.packets.extend(syn);
    }
    world.rng.shuffle(&mut world.packets);
    let packets: Vec<_> = world.packets.extract_if(.., |packet| packet.to == at).take(4).collect();
    world.interleave(at, &packets);
}

/// Duplicates a datagram.
pub fn duplicate(world: &mut World, _: usize) {
    world.packets.extend(world.rng.choice(&world.packets).cloned());
}

/// Drops a datagram.
pub fn lose(world: &mut World, _: usize) {
    let Some(index) = world.rng.choice(0..world.packets.len()) else { return };
    world.packets.swap_remove(index);
}

/// Redirects a datagram to this host, which can be its sender.
pub fn misdirect(world: &mut World, at: usize) {
    let Some(packet) = world.rng.choice(&mut world.packets) else { return };
    packet.to = at;
}

/// Flips a bit of a datagram, truncates it, inserts a byte, or removes one. Repeated
/// corruptions of a datagram accumulate.
pub fn corrupt(World { rng, packets, .. }: &mut World, _: usize) {
    let Some(packet) = rng.choice(packets) else { return };
    let bytes = packet.corrupted.get_or_insert_with(|| packet.bytes.clone());
    let Some(index) = rng.choice(0..bytes.len()) else { return };
    match rng.u8(..4) {
        0 => flip_bit(rng, bytes),
        1 => bytes.truncate(index),
        2 => bytes.insert(index, rng.u8(..)),
        _ => drop(bytes.remove(index)),
    }
    // One corruption can undo another.
    packet.corrupted.take_if(|bytes| *bytes == packet.bytes);
}

/// Isolates only this host or, one time in four, no host.
pub fn isolate(world: &mut World, at: usize) {
    let host = (world.rng.u8(..4) > 0).then_some(at);
    world.isolate(host);
}

// Streams.

/// Opens a stream. Each end enables pushes half of the time.
pub fn connect(world: &mut World, at: usize) {
    let to = random_receiver(world, at);
    let rounds = pick(&mut world.rng, &[Rounds::One, Rounds::Many]);
    let mode = pick(&mut world.rng, &[Mode::Pull, Mode::PushPull]);
    let mut connection = world.connect(at, to, rounds, mode);
    let ends = [world.rng.bool(), world.rng.bool()];
    world.enable_pushes(&mut connection, ends);
    world.connections.push(connection);
}

/// Opens a stream in either direction on which both ends enable pushes, and runs its first round.
/// Closes another stream if there are many.
pub fn connect_with_pushes(world: &mut World, at: usize) {
    let mut hosts = [at, world.random_peer(at)];
    world.rng.shuffle(&mut hosts);
    let mode = pick(&mut world.rng, &[Mode::Pull, Mode::PushPull, Mode::PushPull]);
    let mut connection = world.connect(hosts[0], hosts[1], Rounds::Many, mode);
    world.enable_pushes(&mut connection, [true; 2]);
    connection.stream.gossip();
    if world.connections.len() > world.machines.len() {
        world.connections.remove(0);
    }
    if world.drain(&mut connection) {
        world.connections.push(connection);
    }
}

/// Opens a stream with pushes, and writes a few times before any fault can close it.
fn connect_and_push(world: &mut World, at: usize) {
    connect_with_pushes(world, at);
    for _ in 0..world.rng.u8(2..5) {
        set(world, at);
        drain_streams(world, at);
    }
}

/// Moves bytes on each stream until its ends are silent.
pub fn drain_streams(world: &mut World, _: usize) {
    let mut connections = mem::take(&mut world.connections);
    connections.retain_mut(|connection| world.drain(connection));
    world.connections = connections;
}

/// Adds steps for streams with pushes to `weights`. They make up about a third of the result.
pub fn with_pushes(weights: &[(u32, Step)]) -> Vec<(u32, Step)> {
    let unit = weights.iter().map(|(weight, _)| weight).sum::<u32>().div_ceil(24);
    let added: [(u32, Step); 5] = [
        (1, connect_with_pushes),
        (2, connect_and_push),
        (1, request_round),
        (6, transfer),
        (3, drain_streams),
    ];
    weights.iter().copied().chain(added.map(|(weight, step)| (weight * unit, step))).collect()
}

/// Requests another round on a stream.
pub fn request_round(world: &mut World, _: usize) {
    let Some(connection) = world.rng.choice(&mut world.connections) else { return };
    connection.stream.gossip();
}

/// Moves bytes on a stream. One transfer in 20 is corrupted, which closes the stream.
pub fn transfer(world: &mut World, _: usize) {
    let Some(index) = world.rng.choice(0..world.connections.len()) else { return };
    let mut connection = world.connections.swap_remove(index);
    let max = if world.rng.bool() { world.rng.usize(1..400) } else { 1 << 16 };
    let corrupts = world.rng.u8(..20) == 0;
    if world.transfer(&mut connection, max, corrupts).is_some() {
        world.connections.push(connection);
    }
}

/// Runs a fault-free round on a new stream.
pub fn stream_round(world: &mut World, at: usize) {
    let peer = world.random_peer(at);
    world.stream_round([at, peer], Mode::PushPull, 1 << 16, |_| ());
}

// Processes and disks.

/// Chooses a random ordering and kind of digests for the host's next process.
pub fn reconfigure(world: &mut World, at: usize) {
    let (config, new) = (&mut world.machines[at].spec.config, random_config(&mut world.rng));
    (config.ordering, config.digests) = (new.ordering, new.digests);
}

/// Calls [`reconfigure`], and restarts the host without its state.
pub fn wipe(world: &mut World, at: usize) {
    reconfigure(world, at);
    world.restart(at, Source::Empty);
}

/// Takes a snapshot.
pub fn snapshot(world: &mut World, at: usize) {
    world.machines[at].snapshot = Some(world.machines[at].host.read(|host| host.snapshot()));
    world.report(at, Event::SnapshotTaken);
}

/// Restarts the host from its last snapshot.
pub fn restore(world: &mut World, at: usize) {
    if world.machines[at].snapshot.is_some() {
        world.restart(at, Source::Snapshot);
    }
}

/// Runs a round with a short-lived twin: a process with the same id and a newer generation.
/// Three times in four, the program then renews the host.
pub fn meet_twin(world: &mut World, at: usize) {
    // Most checkers expect one owner per id, so they must not observe the twin.
    let checkers = mem::take(&mut world.checkers);
    world.check(Budgets).check(Refusals::default());
    let generation = world.view(at).generation() + 1000;
    let twin = world.add(Spec { generation, ..world.machines[at].spec.clone() });
    (0..world.rng.u8(..4)).for_each(|_| set(world, twin));
    world.round(twin, at, 1 << 20);
    world.machines.pop();
    world.checkers = checkers;
    world.machines[at].has_met_twin = true;
    world.report(at, Event::MetTwin);
    if world.rng.u8(..4) > 0 {
        renew(world, at);
    }
}

/// Kills the process, and restarts it from its file.
pub fn kill(world: &mut World, at: usize) {
    world.restart(at, Source::File);
}

/// Like [`kill`], but the power can fail several times while the new process opens the file.
pub fn crash(world: &mut World, at: usize) {
    cut_power_while_opening(world, at);
    kill(world, at);
}

/// Starts zero or more processes, and cuts the power while each one opens the file. Then clears the
/// faults of the disk. The caller must restart the host.
pub fn cut_power_while_opening(world: &mut World, at: usize) {
    while world.rng.u8(..4) == 0 {
        let stop = Some(world.rng.u64(..6));
        world.machines[at].disk.set_faults(Faults { stop, ..Faults::default() });
        // Dropping this host before the power cut would close its file.
        let _host = world.start_successor(at, Source::File);
        world.cut_power(at);
    }
    world.machines[at].disk.set_faults(Faults::default());
}

/// Cuts the power, and restarts the host like [`crash`].
pub fn cut_power(world: &mut World, at: usize) {
    world.cut_power(at);
    crash(world, at);
}

/// Closes the host, and restarts it from its file. Half of the time, the power fails in between.
pub fn close(world: &mut World, at: usize) {
    world.try_call(at, Call::Close).expect("the disk works");
    world.count("clean shutdowns");
    if world.rng.bool() {
        world.cut_power(at);
    }
    kill(world, at);
}

/// Like [`close`], but first waits for the minute during which readers still see evicted
/// participants. A restart would end that delay early, and so change the visible state.
pub fn wait_and_close(world: &mut World, at: usize) {
    world.tick(at);
    world.now_ms += 60_000;
    world.tick(at);
    close(world, at);
}

/// Tries to open the file with one bit flipped. Then restarts the host from the intact file.
pub fn corrupt_file(world: &mut World, at: usize) {
    let disk = world.machines[at].disk.clone();
    let Some(intact) = disk.contents() else { return };
    let mut corrupted = intact.clone();
    flip_bit(&mut world.rng, &mut corrupted);
    disk.put(corrupted);
    world.count("corrupted files");
    if let Ok(host) = world.start_successor(at, Source::File) {
        world.report(at, Event::OpenedCorrupted(&host));
    }
    disk.put(intact);
    crash(world, at);
}
