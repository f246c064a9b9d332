//! The rules for the values that a host interprets: envelopes, shares and packs. Some are damaged.

use plasmid_core::Host;

use super::{Grammar, MAX_VARINT, MAX_VERSION, cluster};
use crate::craft::{self, Craft, tag};
use crate::fuzz::choices::Choices;
use crate::fuzz::{host, mutate, seeds};
use crate::values;

/// The topics of hostile messages.
pub const TOPICS: [&[u8]; 3] = [b"chat/1", b"", b"\xff"];

/// The names of the totals that hostile shares belong to, with their prefix.
pub const TOTALS: [&[u8]; 3] = [b"hits/a", b"hits/b", b"hits/\" ,%\xff"];

/// Numbers at the limits of a share and beyond them, and words that are no numbers.
const EDGES: [&str; 9] = [
    "0",
    "9223372036854775807",
    "9223372036854775808",
    "9999999999999999999",
    "18446744073709551615",
    "-9223372036854775808",
    "-1",
    "-",
    "",
];

impl<'a, 'b> Grammar<'a, 'b> {
    /// Prepares a message for a host without peers. Most of its entries have envelopes, shares or
    /// packs.
    pub fn with_values(pick: &'a mut Choices<'b>, receiver: &'a Host) -> Self {
        Grammar { has_values: true, ..Grammar::new(pick, receiver, &[]) }
    }

    /// Generates an Ack with a pack, or with the next updates of one map.
    pub fn next_updates(&mut self) -> Craft {
        let id = self.victim;
        let known = self.receiver.participant(id).map(|it| (it.generation(), it.max_version()));
        let (generation, from) = known.unwrap_or((seeds::GENERATION, 0));
        let to = from + self.pick.u64(1..5);
        let delta = if to > MAX_VERSION || self.chance(4) {
            self.pack()
        } else {
            let entries = Vec::from_iter((from + 1..=to).flat_map(|at| self.entry_with_value(at)));
            craft::updates(id, generation, from, to, &entries)
        };
        Craft::new(3, cluster()).section(tag::DELTA, &delta)
    }

    pub(super) fn entry_with_value(&mut self, version: u64) -> Vec<u8> {
        let (key, value) = match self.pick.u8(..16) {
            0..6 => (values::slot(self.pick.u8(..3)), self.envelope(version)),
            6..9 => (values::MARKER.into(), self.stamp(version)),
            9..15 => (self.share_key(), values::share(&self.share_numbers())),
            _ => return self.batch_with_values(version),
        };
        match self.chance(8) {
            true => craft::delete(version, &key),
            false => craft::set(version, &key, &self.maybe_damaged(value)),
        }
    }

    /// Only batches have these keys. [`KEYS`](super::KEYS) has the reason.
    fn batch_with_values(&mut self, version: u64) -> Vec<u8> {
        let (envelope, share) = (self.envelope(version), values::share(&self.share_numbers()));
        let (slot, key) = (values::slot(9), values::share_key(TOTALS[0], 9));
        craft::batch(version, &[(&slot, Some(&envelope)), (&key, Some(&share))])
    }

    pub(super) fn pack(&mut self) -> Vec<u8> {
        let shares = (0..self.pick.u8(..4)).map(|_| (self.share_key(), self.share_numbers()));
        let mut value = values::pack(&Vec::from_iter(shares));
        if self.pick.bool() {
            value = values::records(&Vec::from_iter((0..self.pick.u8(..4)).map(|_| self.record())));
        }
        let key = values::share_key(b"hits/", self.pick.u64(..3));
        let version = self.number(self.now_ms() << 18, MAX_VERSION).max(1);
        let end_ms = self.number(self.now_ms() + 60_000, MAX_VARINT);
        craft::shared_write(&key, version, end_ms, Some(&self.maybe_damaged(value)))
    }

    fn record(&mut self) -> String {
        let start = self.now_ms() / 8_000 * 8_000 + self.one_of(&[0, 0, 1, 100_000]);
        let end = start + self.one_of(&[60_000, 60_000, 0, 10_000]);
        let [slot, ordinal, count, until, more] = [2, 4, 4, 3, 2].map(|end| self.pick.u64(..end));
        let (kind, numbers) = match self.one_of(&["s", "s", "s", "s", "c", "p"]) {
            "s" => {
                ("s", vec![slot, start, end, ordinal, count, count, until, count, 7, more, more])
            }
            kind => (kind, vec![start + 1, end]),
        };
        let name = self.one_of(&TOTALS).strip_prefix(b"hits/").unwrap_or_default().escape_ascii();
        format!("{name} {kind} {}", self.words(&numbers))
    }

    fn maybe_damaged(&mut self, bytes: Vec<u8>) -> Vec<u8> {
        if self.chance(6) { mutate::input(self.pick, &[bytes]) } else { bytes }
    }

    fn now_ms(&self) -> u64 {
        self.receiver.view().now().unwrap_or(host::NOW).as_millis() as u64
    }

    fn stamp(&mut self, version: u64) -> Vec<u8> {
        let (generation, number) = (self.generation(self.victim), self.number(version, MAX_VARINT));
        values::stamp(generation, number, self.number(self.now_ms() * 1000, MAX_VARINT))
    }

    fn envelope(&mut self, version: u64) -> Vec<u8> {
        let member = self.one_of(&[b"", b"", self.receiver.id(), self.victim]);
        values::envelope(&self.stamp(version), member, self.one_of(&TOPICS), &self.value(version))
    }

    /// Returns the key of an invented writer, or one from the receiver's own map.
    fn share_key(&mut self) -> Vec<u8> {
        let (name, receiver) = (self.one_of(&TOTALS), self.receiver);
        let own = receiver.participant(receiver.id()).map(|it| it.entries()).unwrap_or_default();
        let own = own.iter().map(|it| it.key.to_vec()).filter(|key| key.starts_with(name));
        let own = own.filter(|key| *key != values::share_key(name, 9));
        let invented = [0, 1, u64::MAX].map(|writer| values::share_key(name, writer));
        self.one_of(&Vec::from_iter(own.chain(invented)))
    }

    fn share_numbers(&mut self) -> String {
        let start =
            (self.now_ms() + self.one_of(&[5_000, 5_001, 0, 100_000])).saturating_sub(5_000);
        let keep = start + self.one_of(&[60_000, 0, 1, 10_000]);
        let early = self.one_of(&[0, 0, 1, 5_000, keep]);
        let numbers =
            [self.pick.u64(..8), start, self.pick.u64(..8), self.pick.u64(..100), keep, early];
        self.words(&numbers)
    }

    fn words(&mut self, numbers: &[u64]) -> String {
        let word = |number: &u64| match self.chance(12) {
            true => self.one_of(&EDGES).to_owned(),
            false => number.to_string(),
        };
        Vec::from_iter(numbers.iter().map(word)).join(" ")
    }
}
