//! The rules for messages between members. The oracle is the list of all that the programs have
//! sent and read. It knows nothing of envelopes.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Host, Message, MessageKind, ReaderId};

use crate::world::host::own;
use crate::world::messages::{LABEL_LEN, LABEL_START};
use crate::world::{Call, Checker, Event, World};

/// A rule for messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryRule {
    /// A reader gets only messages for it, unchanged, at most once, and in their sender's order.
    Once,
    /// A reader gets no message from before its start, unless that was on its way to the process.
    Fresh,
    /// Each loss is followed by a gap that names the sender, before its next message.
    LossesAreGaps,
    /// There is no gap. This applies while faults are short, and no process breaks off.
    NoGaps,
    /// A process downloads no message from before its start.
    NoBacklog,
    /// A cluster that has been idle for a minute holds no messages.
    Freed,
}

/// Checks some rules for messages. They must come from the [steps](crate::world::messages).
#[derive(Default)]
pub struct Deliveries {
    rules: Vec<DeliveryRule>,
    /// All messages in the order of sending. A message is identified by its index here.
    posts: Vec<Post>,
    processes: Vec<Process>,
    /// The index of the current process of each machine.
    running: BTreeMap<usize, usize>,
    readers: BTreeMap<(usize, ReaderId), Reader>,
    /// The time at which the hosts have first settled after the last message.
    idle_since_ms: Option<u64>,
}

struct Process {
    /// Its ids so far.
    ids: Vec<Vec<u8>>,
    /// The first message that was sent after its start.
    first_post: usize,
}

struct Post {
    process: usize,
    sender: Vec<u8>,
    /// The generation and the version of the sender's map after the call.
    position: (u64, u64),
    member: Option<Vec<u8>>,
    topic: &'static str,
    value: Vec<u8>,
}

#[derive(Default)]
struct Reader {
    prefix: Vec<u8>,
    /// The messages that were no longer on their way when the reader began.
    old: BTreeSet<usize>,
    taken: BTreeSet<usize>,
    /// The messages for this reader, until it takes them or a later gap.
    owed: BTreeSet<usize>,
}

impl Post {
    fn is_for(&self, id: &[u8], reader: &Reader) -> bool {
        self.member.as_ref().is_none_or(|member| member == id)
            && self.topic.as_bytes().starts_with(&reader.prefix)
    }

    fn has_reached(&self, host: &Host) -> bool {
        let (copy, (generation, version)) = (host.participant(&self.sender), self.position);
        copy.is_some_and(|it| it.generation() == generation && it.max_version() >= version)
    }
}

impl Checker for Deliveries {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            Event::Started(..) => {
                let ids = vec![world.machines[at].spec.id.clone()];
                self.running.insert(at, self.processes.len());
                self.processes.push(Process { ids, first_post: self.posts.len() });
                self.readers.retain(|(host, _), _| *host != at);
            }
            Event::Called(Call::Rename(id), Ok(_)) => {
                self.processes[self.running[&at]].ids.push(id.clone());
                // The process is no longer the member to which those messages were sent.
                for (_, reader) in self.readers.iter_mut().filter(|(key, _)| key.0 == at) {
                    reader.owed.retain(|post| self.posts[*post].member.is_none());
                }
            }
            Event::Called(Call::Post(member, topic, value), Ok(_)) => {
                let (view, process) = (world.view(at), self.running[&at]);
                let position = (view.generation(), own(&view).max_version());
                let (sender, member, value) = (view.id().into(), member.clone(), value.clone());
                self.on_post(world, Post { process, sender, position, member, topic, value });
            }
            Event::ReaderOpened(id, prefix) => {
                let is_old = |post: &usize| {
                    *post < self.process(at).first_post
                        || world.machines[at].host.read(|host| self.posts[*post].has_reached(host))
                };
                let old = (0..self.posts.len()).filter(is_old).collect();
                let reader = Reader { prefix: prefix.into(), old, ..Reader::default() };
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
                    self.on_message(at, &mut reader, message);
                }
                self.readers.insert((at, id), reader);
            }
            Event::Sent(packet, _) => {
                self.check_backlog(packet.to, &packet.bytes);
                self.check_freed(world, || packet.bytes.clone());
            }
            Event::Settled => {
                let readers = self.readers.iter().filter(|(key, _)| key.0 == at);
                self.check_no_loss(at, readers.flat_map(|(_, reader)| &reader.owed).next());
                self.idle_since_ms.get_or_insert(world.now_ms);
                self.check_freed(world, || world.machines[at].host.read(Host::snapshot));
            }
            _ => {}
        }
    }
}

impl Deliveries {
    /// Creates a checker of these rules.
    pub fn new(rules: &[DeliveryRule]) -> Deliveries {
        Deliveries { rules: rules.into(), ..Deliveries::default() }
    }

    fn process(&self, at: usize) -> &Process {
        &self.processes[self.running[&at]]
    }

    fn on_post(&mut self, world: &World, post: Post) {
        for ((at, _), reader) in &mut self.readers {
            if post.is_for(&world.machines[*at].spec.id, reader) {
                reader.owed.insert(self.posts.len());
            }
        }
        self.posts.push(post);
        self.idle_since_ms = None;
    }

    fn on_gap(&self, reader: &mut Reader, gap: &Message) {
        assert!(!self.rules.contains(&DeliveryRule::NoGaps), "a needless gap: {gap:?}");
        let is_named = |process: &Process| process.ids.iter().any(|id| id == gap.sender());
        assert!(self.processes.iter().any(is_named), "a gap names nobody: {gap:?}");
        reader.owed.retain(|post| !is_named(&self.processes[self.posts[*post].process]));
    }

    fn on_message(&self, at: usize, reader: &mut Reader, message: &Message) {
        let number = self.posts.iter().position(|post| post.value == message.value());
        let number = number.unwrap_or_else(|| panic!("nobody has sent {message:?}"));
        let post = &self.posts[number];
        let has_same_sender = |other: &&usize| self.posts[**other].process == post.process;
        if self.rules.contains(&DeliveryRule::Once) {
            assert!(!reader.taken.contains(&number), "{at} gets message {number} twice");
            let later = reader.taken.range(number..).find(has_same_sender);
            assert!(later.is_none(), "{at} gets message {number} out of order");
            let is_for_it = self.process(at).ids.iter().any(|id| post.is_for(id, reader));
            assert!(is_for_it, "{at} gets message {number}, which is for other readers");
            let ids = &self.processes[post.process].ids;
            assert!(ids.iter().any(|id| id == message.sender()), "a wrong sender: {message:?}");
            assert_eq!(message.topic(), post.topic.as_bytes(), "a wrong topic");
        }
        if self.rules.contains(&DeliveryRule::Fresh) {
            assert!(
                !reader.old.contains(&number),
                "{at} gets message {number} from before its reader"
            );
        }
        self.check_no_loss(at, reader.owed.range(..number).find(has_same_sender));
        reader.owed.remove(&number);
        reader.taken.insert(number);
    }

    fn check_no_loss(&self, at: usize, lost: Option<&usize>) {
        if let Some(number) = lost.filter(|_| self.rules.contains(&DeliveryRule::LossesAreGaps)) {
            panic!("{at} has lost message {number} without a gap");
        }
    }

    fn check_backlog(&self, to: usize, datagram: &[u8]) {
        let backlog = &self.posts[..self.process(to).first_post];
        if self.rules.contains(&DeliveryRule::NoBacklog) && !backlog.is_empty() {
            assert!(!has_any(datagram, backlog), "{to} downloads a backlog");
        }
    }

    fn check_freed(&self, world: &World, bytes: impl FnOnce() -> Vec<u8>) {
        let is_idle = self.idle_since_ms.is_some_and(|since| since + 60_000 <= world.now_ms);
        if is_idle && self.rules.contains(&DeliveryRule::Freed) {
            assert!(!has_any(&bytes(), &self.posts), "an idle cluster holds a message");
        }
    }
}

/// Whether `bytes` contain the label of one of the messages.
fn has_any(bytes: &[u8], posts: &[Post]) -> bool {
    let mut labels = bytes.windows(LABEL_LEN).filter(|it| it.starts_with(LABEL_START));
    labels.any(|label| posts.iter().any(|post| post.value.starts_with(label)))
}
