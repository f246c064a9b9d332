//! The rules for messages between members. The oracle is the list of all that the programs have
//! sent and read. It knows nothing of envelopes.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Host, Message, MessageKind, ReaderId};

use crate::world::host::own;
use crate::world::messages::{LABEL_LEN, LABEL_START};
use crate::world::{Call, Checker, Event, Packet, Source, World};

/// A message counts as in flight for this long: for a tick of its sender, and the error of a clock.
const IN_FLIGHT_MS: u64 = 4_000;

/// A reader cannot tell a sender whose clock is up to this far ahead from a late tick of its own.
/// Nor can it tell a larger error from a longer pause of any host, or from its restart.
const MAX_AHEAD_MS: u64 = 2_500;

/// A new process gets the messages from two seconds before its start. The age of a message counts
/// from the next tick of its sender, which can be [`MAX_AHEAD_MS`] later without being a pause.
const MAX_FETCHED_AGE_MS: u64 = 2_000 + MAX_AHEAD_MS;

/// Checks these rules for the messages that come from the [steps](crate::world::messages):
///
/// * A reader gets only messages for it, unchanged, at most once, and in their sender's order.
/// * A reader gets no message from before its start, unless that was on its way to the process
///   or to its predecessor.
/// * Each loss is followed by a gap that names the sender or nobody, before its next message. That
///   needs a trace: a running process has had the message, or the reader has seen its sender,
///   which has not left. It also needs ticks: the sender and the receivers must not both be
///   late by more than [`MAX_AHEAD_MS`].
/// * A process downloads at most 4 KiB of the messages of a sender that had spread before its
///   start, unless they come from a sender that is leaving.
/// * A cluster that has been idle for a minute holds no messages.
#[derive(Default)]
pub struct Deliveries {
    forbids_gaps: bool,
    /// All messages in the order of sending. A message is identified by its index here.
    posts: Vec<Post>,
    processes: Vec<Process>,
    /// The index of the current process of each machine.
    running: BTreeMap<usize, usize>,
    readers: BTreeMap<(usize, ReaderId), Reader>,
    /// The time at which the hosts have first settled after the last message.
    idle_since_ms: Option<u64>,
    /// The number of messages at the time when the hosts have last settled.
    spread: usize,
    /// The time at which each datagram was sent, and the process that has sent it.
    datagrams: BTreeMap<Vec<u8>, (u64, usize)>,
    /// For each datagram that answers another, the process that has asked. A gossiper answers the
    /// process whose datagram it has got last from that machine.
    askers: BTreeMap<Vec<u8>, usize>,
    /// The process whose datagram the next one answers.
    asking: Option<usize>,
    /// The error of the clock of each machine.
    skews: BTreeMap<usize, i64>,
}

#[derive(Default)]
struct Process {
    /// Its ids so far.
    ids: Vec<Vec<u8>>,
    started_ms: u64,
    has_left: bool,
    /// The number of messages that had spread by then.
    backlog: usize,
    /// The true time of its last tick.
    ticked_ms: u64,
    /// The highest version that it has had of each id and generation.
    seen: BTreeMap<(Vec<u8>, u64), u64>,
    /// The messages that it has got in an answer to another process. They were on their way.
    inherited: BTreeSet<usize>,
    /// For each machine, the process from which its gossiper has last got a datagram.
    heard: BTreeMap<usize, usize>,
}

struct Post {
    process: usize,
    sender: Vec<u8>,
    /// That id, and those to which renames have moved its map.
    owners: Vec<Vec<u8>>,
    /// The generation and the version of the sender's map after the call.
    position: (u64, u64),
    member: Option<Vec<u8>>,
    topic: &'static str,
    value: Vec<u8>,
    sent_ms: u64,
    /// The error of the sender's clock.
    skew_ms: i64,
    /// The longest time since then that a host could not measure: bytes were under way, or a
    /// host has not ticked, or its clock has jumped.
    unseen_ms: u64,
    /// Whether a host has since then paused for more than [`MAX_AHEAD_MS`], or has been restored.
    has_met_pause: bool,
    /// The time since the last tick of the sender.
    sent_late_ms: u64,
    /// The sum of those times at the hosts that have received the message.
    received_late_ms: u64,
}

#[derive(Default)]
struct Reader {
    prefix: Vec<u8>,
    opened_ms: u64,
    /// The messages that were no longer on their way when the reader began.
    old: BTreeSet<usize>,
    taken: BTreeSet<usize>,
    /// The messages for this reader, until it takes them or a later gap.
    owed: BTreeSet<usize>,
}

impl Post {
    fn is_before(&self, time_ms: u64, margin_ms: u64, world: &World) -> bool {
        // Each host on its way can miss some time.
        self.sent_ms + margin_ms + self.unseen_ms * world.machines.len() as u64 <= time_ms
    }

    fn is_owned_by(&self, ids: &[Vec<u8>]) -> bool {
        self.owners.iter().any(|id| ids.contains(id))
    }

    fn is_for(&self, id: &[u8], reader: &Reader) -> bool {
        self.member.as_ref().is_none_or(|member| member == id)
            && self.topic.as_bytes().starts_with(&reader.prefix)
    }

    /// Whether late ticks at both ends can make the message look older than the reader.
    /// Excuse: Wrong clocks.
    fn looks_old_to(&self, reader: &Reader) -> bool {
        let ticked_ms = self.sent_ms - self.sent_late_ms;
        ticked_ms + MAX_AHEAD_MS < reader.opened_ms && self.received_late_ms > MAX_AHEAD_MS
    }

    fn has_reached(&self, host: &Host) -> bool {
        let (copy, (generation, version)) = (host.participant(&self.sender), self.position);
        copy.is_some_and(|it| it.generation() == generation && it.max_version() >= version)
    }
}

impl Checker for Deliveries {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        self.follow(world, at, event);
        match event {
            Event::Started(..) => {
                let (ids, started_ms) = (vec![world.machines[at].spec.id.clone()], world.now_ms);
                self.running.insert(at, self.processes.len());
                self.processes.push(Process {
                    ids,
                    started_ms,
                    ticked_ms: started_ms,
                    backlog: self.spread,
                    ..Process::default()
                });
                self.readers.retain(|(host, _), _| *host != at);
            }
            Event::Called(Call::Rename(id), Ok(_)) => {
                let ids = &mut self.processes[self.running[&at]].ids;
                for post in self.posts.iter_mut().filter(|post| post.is_owned_by(ids)) {
                    post.owners.push(id.clone());
                }
                ids.push(id.clone());
                // The process is no longer the member to which those messages were sent.
                for (_, reader) in self.readers.iter_mut().filter(|(key, _)| key.0 == at) {
                    reader.owed.retain(|post| self.posts[*post].member.is_none());
                }
            }
            Event::Called(Call::Post(member, topic, value), Ok(_)) => {
                let view = world.view(at);
                let post = Post {
                    process: self.running[&at],
                    sender: view.id().into(),
                    owners: vec![view.id().into()],
                    position: (view.generation(), own(&view).max_version()),
                    member: member.clone(),
                    topic,
                    value: value.clone(),
                    sent_ms: world.now_ms,
                    skew_ms: world.machines[at].spec.clock_skew_ms.unwrap_or(0),
                    unseen_ms: 0,
                    has_met_pause: false,
                    sent_late_ms: world.now_ms - self.process(at).ticked_ms,
                    received_late_ms: 0,
                };
                for ((at, _), reader) in &mut self.readers {
                    if post.is_for(&world.machines[*at].spec.id, reader) {
                        reader.owed.insert(self.posts.len());
                    }
                }
                self.posts.push(post);
                self.idle_since_ms = None;
            }
            Event::ReaderOpened(id, prefix) => {
                let is_old = |post: &usize| {
                    world.machines[at].host.read(|host| self.posts[*post].has_reached(host))
                };
                let old = (0..self.posts.len()).filter(is_old).collect();
                let opened_ms = world.now_ms;
                let reader = Reader { prefix: prefix.into(), opened_ms, old, ..Reader::default() };
                assert!(self.readers.insert((at, id), reader).is_none(), "two readers have one id");
            }
            Event::ReaderClosed(id) => drop(self.readers.remove(&(at, id))),
            Event::Taken(id, message) => {
                let mut reader = self.readers.remove(&(at, id)).expect("the reader is open");
                if message.kind() == MessageKind::Gap {
                    world.count("gaps");
                    self.on_gap(&mut reader, message);
                } else {
                    world.count("messages");
                    self.on_message(world, at, &mut reader, message);
                }
                self.readers.insert((at, id), reader);
            }
            Event::Sent(packet, _) => {
                self.check_backlog(world, packet);
                self.check_freed(world, || packet.bytes.clone());
            }
            Event::Settled => {
                let readers = self.readers.iter().filter(|(key, _)| key.0 == at);
                let owed = Vec::from_iter(readers.flat_map(|(_, reader)| self.due(reader)));
                let lost = owed.into_iter().find(|post| self.has_trace(at, **post));
                assert_eq!(lost, None, "{at} has lost a message without a gap");
                self.spread = self.posts.len();
                self.idle_since_ms.get_or_insert(world.now_ms);
                self.check_freed(world, || world.machines[at].host.read(Host::snapshot));
            }
            _ => {}
        }
    }
}

impl Deliveries {
    /// Also checks that there is no gap. That holds if faults are short, and no process breaks off.
    pub fn without_gaps() -> Deliveries {
        Deliveries { forbids_gaps: true, ..Deliveries::default() }
    }

    fn process(&self, at: usize) -> &Process {
        &self.processes[self.running[&at]]
    }

    /// Keeps track of what each process has seen, and of the time that it could not see.
    fn follow(&mut self, world: &World, at: usize, event: Event<'_>) {
        let Some(&number) = self.running.get(&at) else { return };
        let (process, now_ms) = (&mut self.processes[number], world.now_ms);
        let mut unseen_ms = now_ms - process.ticked_ms;
        match event {
            Event::Calling(Call::Tick(_)) | Event::Gossiped(_) => {
                let skew_ms = world.machines[at].spec.clock_skew_ms.unwrap_or(0);
                for post in &mut self.posts {
                    post.has_met_pause |= now_ms - process.ticked_ms > MAX_AHEAD_MS;
                }
                process.ticked_ms = now_ms;
                self.asking = None;
                unseen_ms = self.skews.insert(at, skew_ms).map_or(0, |it| it.abs_diff(skew_ms));
                let under_way = world.packets.iter().filter_map(|it| self.datagrams.get(&it.bytes));
                let delay_ms = under_way.map(|(sent_ms, _)| now_ms - sent_ms).max().unwrap_or(0);
                unseen_ms += delay_ms.max(world.stream_delay_ms());
            }
            // Only the wall clock can tell how old the messages in a file are.
            Event::Started(Source::File | Source::Snapshot, _) => {
                unseen_ms = 2 * self.skews.values().map(|it| it.unsigned_abs()).max().unwrap_or(0);
                self.posts.iter_mut().for_each(|post| post.has_met_pause = true);
            }
            Event::Sent(packet, _) => {
                self.datagrams.insert(packet.bytes.clone(), (now_ms, number));
                let asker = self.asking.or(process.heard.get(&packet.to).copied());
                self.askers.extend(asker.map(|asker| (packet.bytes.clone(), asker)));
            }
            Event::Received(packet, .., result) => {
                let (sent_ms, sender) = self.datagrams[&packet.bytes];
                self.asking =
                    result.as_ref().is_ok_and(|it| it.message.is_some()).then_some(sender);
                unseen_ms += now_ms - sent_ms;
            }
            _ => {}
        }
        if let Event::Gossiped(Some(packet)) = event {
            process.heard.insert(packet.from, self.datagrams[&packet.bytes].1);
        }
        if let Event::Received(packet, ..) | Event::Gossiped(Some(packet)) = event
            && self.askers.get(&packet.bytes).is_some_and(|asker| *asker != number)
        {
            let is_in = |at: &usize| has_any(&packet.bytes, &self.posts[*at..=*at]);
            process.inherited.extend((0..self.posts.len()).filter(is_in));
        }
        self.posts.iter_mut().for_each(|post| post.unseen_ms = post.unseen_ms.max(unseen_ms));
        process.has_left |= matches!(event, Event::Called(Call::Leave, Ok(_)));
        if event.may_change_state() && !matches!(event, Event::Started(..)) {
            for post in self.posts.iter_mut().filter(|post| post.process != number) {
                let (generation, version) = post.position;
                let is_new = process.seen.get(&(post.sender.clone(), generation)) < Some(&version);
                if is_new && world.machines[at].host.read(|host| post.has_reached(host)) {
                    post.received_late_ms += now_ms - process.ticked_ms;
                }
            }
            for copy in world.view(at).participants().iter().filter(|it| it.max_version() > 0) {
                process.seen.insert((copy.id().into(), copy.generation()), copy.max_version());
            }
        }
    }

    /// The messages for which a reader must still get the message itself or a gap.
    fn due<'a>(&'a self, reader: &'a Reader) -> impl Iterator<Item = &'a usize> {
        reader.owed.iter().filter(|post| !self.posts[**post].looks_old_to(reader))
    }

    /// Whether the process at `at` can find out that it may lack a message.
    /// Excuse: The last copy.
    fn has_trace(&self, at: usize, number: usize) -> bool {
        let post = &self.posts[number];
        let (generation, version) = post.position;
        let seen =
            |process: &Process| process.seen.get(&(post.sender.clone(), generation)).copied();
        // A file keeps only the departure of a process that has left.
        if self.processes[post.process].has_left {
            return self.readers.values().any(|reader| reader.taken.contains(&number));
        }
        seen(self.process(at)).is_some()
            || self.running.values().any(|it| seen(&self.processes[*it]) >= Some(version))
    }

    fn on_gap(&self, reader: &mut Reader, gap: &Message) {
        assert!(!self.forbids_gaps, "a needless gap: {gap:?}");
        let is_named = |process: &Process| {
            gap.sender().is_empty() || process.ids.iter().any(|id| id == gap.sender())
        };
        assert!(self.processes.iter().any(is_named), "a gap names nobody: {gap:?}");
        reader.owed.retain(|post| !is_named(&self.processes[self.posts[*post].process]));
    }

    fn on_message(&self, world: &World, at: usize, reader: &mut Reader, message: &Message) {
        let number = self.posts.iter().position(|post| post.value == message.value());
        let number = number.unwrap_or_else(|| panic!("nobody has sent {message:?}"));
        let post = &self.posts[number];
        let has_same_sender = |other: &&usize| self.posts[**other].process == post.process;
        assert!(!reader.taken.contains(&number), "{at} gets message {number} twice");
        let later = reader.taken.range(number..).find(has_same_sender);
        assert!(later.is_none(), "{at} gets message {number} out of order");
        let is_for_it = self.process(at).ids.iter().any(|id| post.is_for(id, reader));
        assert!(is_for_it, "{at} gets message {number}, which is for other readers");
        let ids = &self.processes[post.process].ids;
        assert!(ids.iter().any(|id| id == message.sender()), "a wrong sender: {message:?}");
        assert_eq!(message.topic(), post.topic.as_bytes(), "a wrong topic");
        let ahead_ms = post.skew_ms - world.machines[at].spec.clock_skew_ms.unwrap_or(0);
        let ahead_ms = ahead_ms.max(0).unsigned_abs();
        let ahead_ms = if post.has_met_pause { ahead_ms } else { ahead_ms.min(MAX_AHEAD_MS) };
        let started_ms = self.process(at).started_ms.saturating_sub(ahead_ms);
        let is_inherited = self.process(at).inherited.contains(&number);
        let is_before_start = post.is_before(started_ms, IN_FLIGHT_MS, world) && !is_inherited;
        // A file can have the version of a message that its writer has dropped. Only clocks then
        // tell a successor that the message is old.
        // Excuse: Wrong clocks.
        let is_hidden = ahead_ms > MAX_AHEAD_MS && post.sent_ms < self.process(at).started_ms;
        let is_old = reader.old.contains(&number) && !is_hidden || is_before_start;
        assert!(!is_old, "{at} gets message {number} from before its reader");
        let lost = self.due(reader).filter(|other| **other < number).find(has_same_sender);
        assert_eq!(lost, None, "{at} has lost a message without a gap");
        reader.owed.remove(&number);
        reader.taken.insert(number);
    }

    fn check_backlog(&mut self, world: &World, Packet { from, to, bytes, .. }: &Packet) {
        if self.asking.take() != Some(self.running[to]) {
            return;
        }
        // A sender needs the new process as a carrier if it has no acknowledgement. So does one
        // that has left, because the peers that have acknowledged may have left too.
        let is_unacked = |post: &Post| {
            let mut others =
                world.all().filter(|it| it != to).map(|it| &world.machines[it].spec.id);
            world.machines[*from].host.read(|host| {
                post.is_owned_by(&self.process(*from).ids)
                    && (self.process(*from).has_left
                        || others.all(|id| host.acked_version(id) < Some(post.position.1)))
            })
        };
        let Process { backlog, started_ms, .. } = *self.process(*to);
        let mut lens = BTreeMap::<usize, usize>::new();
        let is_old = |post: &&Post| post.is_before(started_ms, MAX_FETCHED_AGE_MS, world);
        for post in self.posts[..backlog].iter().filter(is_old) {
            if has_any(bytes, std::slice::from_ref(post)) && !is_unacked(post) {
                *lens.entry(post.process).or_default() += post.value.len();
            }
        }
        assert!(lens.values().all(|len| *len <= 4096), "{to} downloads a backlog");
    }

    fn check_freed(&self, world: &World, bytes: impl FnOnce() -> Vec<u8>) {
        if self.idle_since_ms.is_some_and(|since| since + 60_000 <= world.now_ms) {
            assert!(!has_any(&bytes(), &self.posts), "an idle cluster holds a message");
        }
    }
}

/// Whether `bytes` contain the label of one of the messages.
fn has_any(bytes: &[u8], posts: &[Post]) -> bool {
    let mut labels = bytes.windows(LABEL_LEN).filter(|it| it.starts_with(LABEL_START));
    labels.any(|label| posts.iter().any(|post| post.value.starts_with(label)))
}
