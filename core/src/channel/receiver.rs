//! The receiving half of a channel: puts the segments in order, and acknowledges them.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::mem;

use crate::wire::packet::{Ack, DataPacket};

/// A sender stays within this many segments of the first one that is missing.
pub(super) const MAX_SEGMENTS: u64 = u128::BITS as u64;

/// With large segments, it also stays within about this many bytes.
pub(super) const MAX_BYTES: usize = 256 << 10;

#[derive(Debug, Default)]
pub(super) struct Receiver {
    /// The number of the first segment that has not been taken.
    next: u64,
    waiting: BTreeMap<u64, Vec<u8>>,
    waiting_bytes: usize,
    highest_serial: u64,
    owes_ack: bool,
}

impl Receiver {
    /// Returns whether the transmission is the newest so far. A replay never is.
    pub(super) fn on_data(&mut self, DataPacket { serial, number, bytes }: DataPacket<'_>) -> bool {
        let is_newest = serial > self.highest_serial;
        self.owes_ack = true;
        self.highest_serial = self.highest_serial.max(serial);
        let has_room = number == self.next || self.waiting_bytes < MAX_BYTES;
        let is_expected = (self.next..self.next + MAX_SEGMENTS).contains(&number);
        if !bytes.is_empty() && has_room && is_expected && !self.waiting.contains_key(&number) {
            self.waiting_bytes += bytes.len();
            self.waiting.insert(number, bytes.into());
        }
        is_newest
    }

    /// Takes the bytes up to the first missing segment.
    pub(super) fn take_bytes(&mut self) -> Vec<u8> {
        let mut bytes = Vec::new();
        while let Some(segment) = self.waiting.remove(&self.next) {
            bytes.extend(segment);
            self.next += 1;
        }
        self.waiting_bytes -= bytes.len();
        bytes
    }

    pub(super) const fn owes_ack(&self) -> bool {
        self.owes_ack
    }

    pub(super) fn take_ack(&mut self) -> Option<Ack> {
        if !mem::take(&mut self.owes_ack) {
            return None;
        }
        let mut later = 0;
        for number in self.waiting.keys() {
            later |= 1 << (number - self.next);
        }
        Some(Ack { serial: self.highest_serial, next: self.next, later })
    }

    /// The number of segments that have arrived.
    pub(super) fn count(&self) -> u64 {
        self.next + self.waiting.len() as u64
    }
}
