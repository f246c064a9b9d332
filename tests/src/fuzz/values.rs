//! Interleaves the calls for messages and totals with hostile envelopes, shares and packs.

use std::time::Duration;

use plasmid_core::{Config, Host, Limits, MemberState, MessageKind, Process, ReaderId};

use crate::fuzz::choices::Choices;
use crate::fuzz::grammar::Grammar;
use crate::fuzz::grammar::values::{TOPICS, TOTALS};
use crate::fuzz::{checks, host};
use crate::reader::Reader;
use crate::seeds::Coverage;

/// A total that no hostile share names, and that never ends.
const HONEST: &[u8] = b"the honest total";

/// The host under test, and its program.
struct Program {
    host: Host,
    now: Duration,
    /// A reader of all topics, and one of a prefix.
    all: ReaderId,
    chat: ReaderId,
    honest_adds: i64,
    coverage: Coverage,
}

/// Runs up to `max_steps` steps. Each step delivers a message, and may call the host.
pub fn run(pick: &mut Choices, max_steps: usize) -> Coverage {
    let (mut program, mut feed) = (Program::new(pick), Reader::default());
    for _ in 0..max_steps {
        if pick.is_exhausted() {
            break;
        }
        program.receive(pick);
        program.call(pick);
        program.check_state();
        if pick.u8(..16) == 0 {
            program.host.mark(&program.participant(pick), MemberState::Failed);
        } else if pick.u8(..4) == 0 {
            feed.catch_up(&mut program.host, pick.usize(1..100));
        }
    }
    program.coverage
}

impl Program {
    fn new(pick: &mut Choices) -> Program {
        let mut host = host::with_limits(
            pick,
            Limits {
                key_bytes: 40,
                value_bytes: 400,
                keys_per_participant: 16,
                participant_bytes: 4_000,
                state_bytes: 30_000,
                ..host::LIMITS
            },
        );
        let (all, chat) = (host.subscribe(b""), host.subscribe(b"chat/"));
        Program { host, now: host::NOW, all, chat, honest_adds: 0, coverage: Coverage::new() }
    }

    fn count(&mut self, situation: &'static str, times: usize) {
        *self.coverage.entry(situation).or_default() += times as u64;
    }

    fn receive(&mut self, pick: &mut Choices) {
        let is_next = pick.u8(..4) < 3;
        let mut grammar = Grammar::with_values(pick, &self.host);
        let message = if is_next { grammar.next_updates() } else { grammar.any() }.finish();
        checks::well_formed(&message);
        let totals = |host: &Host| TOTALS.map(|name| host.total(b"", name));
        let before = totals(&self.host);
        checks::datagram(&mut self.host, &message, [0, 512, 4096][pick.usize(..3)]);
        let (after, read) = (totals(&self.host), self.read().len());
        self.count("messages of peers", read);
        self.count("totals changed by peers", usize::from(before != after));
        if is_next && pick.u8(..4) == 0 {
            checks::datagram(&mut self.host, &message, 0);
            assert!(self.read().is_empty(), "a repeated datagram repeats a message");
            assert_eq!(totals(&self.host), after, "a repeated datagram changes a total");
        }
    }

    /// Empties both readers, which must agree. Returns the values of the messages.
    fn read(&mut self) -> Vec<Vec<u8>> {
        let [all, chat] = [self.all, self.chat].map(|it| self.host.take_messages(it, usize::MAX));
        let wanted = all
            .iter()
            .filter(|it| it.kind() == MessageKind::Gap || it.topic().starts_with(b"chat/"));
        // A reader gets equal gaps in a row only once.
        let mut wanted = Vec::from_iter(wanted.cloned());
        wanted.dedup_by(|a, b| a == b && a.kind() == MessageKind::Gap);
        assert!(wanted == chat, "two readers disagree: {all:?} and {chat:?}");
        let messages = all.iter().filter(|it| it.kind() == MessageKind::Message);
        messages.map(|it| it.value().to_vec()).collect()
    }

    fn participant(&self, pick: &mut Choices) -> Vec<u8> {
        let participants = self.host.view().participants();
        participants[pick.usize(..participants.len())].id().to_vec()
    }

    fn call(&mut self, pick: &mut Choices) {
        let id = self.participant(pick);
        let name = TOTALS[pick.usize(..TOTALS.len())];
        match pick.u8(..32) {
            0..4 => {
                self.now += Duration::from_millis([0, 1, 1_000, 5_000, 45_000][pick.usize(..5)]);
                self.host.tick(self.now);
            }
            4 => self.host.tick(self.now - Duration::from_secs(pick.u64(..100))),
            5..7 => self.post(pick, None),
            7..9 => self.post(pick, Some(&id)),
            9..13 => self.add(pick, name),
            13 => {
                let result = self.host.add_to_total(b"", HONEST, 1, Duration::MAX);
                self.honest_adds += i64::from(result.is_ok());
            }
            14 => self.clear(name),
            15 => {
                // What a reader gets depends on its start.
                [self.all, self.chat].into_iter().for_each(|it| self.host.unsubscribe(it));
                (self.all, self.chat) = (self.host.subscribe(b""), self.host.subscribe(b"chat/"));
            }
            16 => self.check_snapshot(),
            17 if pick.u8(..4) == 0 => drop(self.host.evict(&id)),
            18 if pick.u8(..4) == 0 => drop(self.host.leave()),
            19 | 20 => drop(self.host.renew()),
            21 => drop(self.host.compact(None)),
            _ => {}
        }
    }

    fn post(&mut self, pick: &mut Choices, member: Option<&[u8]>) {
        let (topic, value) = (TOPICS[pick.usize(..TOPICS.len())], vec![7; pick.usize(..256)]);
        let result = match member {
            Some(member) => self.host.send(member, topic, &value),
            None => self.host.broadcast(topic, &value),
        };
        let arrives = result.is_ok() && member.is_none_or(|member| member == self.host.id());
        assert_eq!(self.read(), Vec::from_iter(arrives.then_some(value)), "after {result:?}");
        self.count("own messages", arrives.into());
    }

    fn add(&mut self, pick: &mut Choices, name: &[u8]) {
        let (prefix, name) = name.split_at(pick.usize(..=name.len()));
        let amount = [1, 1, 0, -1, i64::MAX, i64::MIN][pick.usize(..6)];
        let ttl = Duration::from_millis([60_000, 5_000, 1, 0, u64::MAX][pick.usize(..5)]);
        let before = self.host.total(prefix, name);
        match self.host.add_to_total(prefix, name, amount, ttl) {
            Ok(sum) => {
                assert_eq!(sum.checked_sub(amount), before.ok(), "an add has a wrong sum");
                self.count("adds", 1);
            }
            Err(_) => assert_eq!(self.host.total(prefix, name), before, "a refused add counts"),
        }
    }

    fn clear(&mut self, name: &[u8]) {
        let before = self.host.total(b"", name);
        let expected = if self.host.clear_total(b"", name).is_ok() { Ok(0) } else { before };
        assert_eq!(self.host.total(b"", name), expected, "after a clear");
    }

    /// Checks that a successor can start from all that the host has accepted.
    fn check_snapshot(&self) {
        let config = Config { limits: Limits::default(), ..self.host.config().clone() };
        let process = Process { generation: 1, nonce: 2, seed: 1 };
        let mut successor =
            Host::restore(&self.host.snapshot(), process, config).expect("a valid snapshot");
        let reader = successor.subscribe(b"");
        successor.tick(self.now);
        let read = successor.take_messages(reader, usize::MAX);
        assert!(read.iter().all(|it| it.kind() == MessageKind::Gap), "a snapshot has {read:?}");
    }

    fn check_state(&self) {
        let host = &self.host;
        assert_eq!(host.total(b"", HONEST), Ok(self.honest_adds), "another total has changed");
        for name in TOTALS {
            let exists = host.total_ttl(b"", name).is_some();
            assert_eq!(host.total_names(b"").contains(&name), exists);
            assert!(exists || host.total(b"", name) == Ok(0), "a total has no end");
        }
        for copy in host.view().participants() {
            let is_hidden = copy.updates().all(|it| !it.key.starts_with(b"\0plasmid"));
            assert!(is_hidden, "a message shows as a key");
        }
    }
}
