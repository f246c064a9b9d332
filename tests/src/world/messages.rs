//! The steps that send and read messages between members.

use plasmid_core::ReaderId;

use super::{Call, Event, World, pick};

const TOPICS: [&str; 4] = ["chat/1", "chat/2", "jobs", ""];
const PREFIXES: [&str; 4] = ["", "chat/", "chat/1", "jobs"];

/// Each value starts with a *label*: these bytes, and a number of its own.
pub(super) const LABEL_START: &[u8] = b"post#";
pub(super) const LABEL_LEN: usize = LABEL_START.len() + 6;

/// Sends a message to all members.
pub fn broadcast(world: &mut World, at: usize) {
    post(world, at, None);
}

/// Sends a message to one member, which can be the host itself.
pub fn send(world: &mut World, at: usize) {
    let to = world.random_host();
    post(world, at, Some(world.machines[to].spec.id.clone()));
}

fn post(world: &mut World, at: usize, member: Option<Vec<u8>>) {
    world.posts += 1;
    let (number, rest) = (format!("{:06}", world.posts), world.workload.value(&mut world.rng));
    let topic = pick(&mut world.rng, &TOPICS);
    world.call(at, Call::Post(member, topic, [LABEL_START, number.as_bytes(), &rest].concat()));
}

/// Starts a reader of all topics.
pub fn listen(world: &mut World, at: usize) {
    open(world, at, b"");
}

/// Starts a reader with a random prefix.
pub fn open_reader(world: &mut World, at: usize) {
    let prefix = pick(&mut world.rng, &PREFIXES);
    open(world, at, prefix.as_bytes());
}

fn open(world: &mut World, at: usize, prefix: &[u8]) {
    let reader = world.machines[at].host.change(|host| host.subscribe(prefix));
    world.machines[at].subscriptions.push(reader);
    world.report(at, Event::ReaderOpened(reader, prefix));
}

/// Ends a reader, and then tries to read from it.
pub fn close_reader(world: &mut World, at: usize) {
    let machine = &mut world.machines[at];
    let Some(index) = world.rng.choice(0..machine.subscriptions.len()) else { return };
    let reader = machine.subscriptions.remove(index);
    machine.host.change(|host| host.unsubscribe(reader));
    world.report(at, Event::ReaderClosed(reader));
    take(world, at, reader, usize::MAX);
}

/// Ends all readers of the host.
pub fn close_readers(world: &mut World, at: usize) {
    (0..world.machines[at].subscriptions.len()).for_each(|_| close_reader(world, at));
}

/// Lets one reader take up to three messages.
pub fn read_some(world: &mut World, at: usize) {
    let Some(&reader) = world.rng.choice(&world.machines[at].subscriptions) else { return };
    let limit = world.rng.usize(..4);
    take(world, at, reader, limit);
}

/// Lets each reader of the host take everything.
pub fn read_all(world: &mut World, at: usize) {
    for reader in world.machines[at].subscriptions.clone() {
        take(world, at, reader, usize::MAX);
    }
}

fn take(world: &mut World, at: usize, reader: ReaderId, limit: usize) {
    let page = world.machines[at].host.change(|host| host.take_messages(reader, limit));
    assert!(page.len() <= limit, "a page exceeds its limit");
    page.iter().for_each(|message| world.report(at, Event::Taken(reader, message)));
}
