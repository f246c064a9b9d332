//! The rules of one process for one total.

use std::hash::{Hash, Hasher};

pub(super) const HOSTS: usize = 3;
pub(super) const WRITERS: usize = 4;

/// The number of ticks for which a total lasts.
const TTL: u8 = 2;

/// All but the first are wrong.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rule {
    Totals,
    /// Only a process that closes packs its shares.
    SurvivorsNeverPack,
    /// All processes with one id write one share.
    IdIsWriter,
    /// Each share keeps the end that its writer has given it.
    NeverAlign,
    /// A host forgets a share as soon as it counts no longer.
    ForgetAtEnd,
}

/// Each add is one bit of `adds`. The default is an absent share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Share {
    pub(super) start: u8,
    number: u8,
    pub(super) adds: u8,
    pub(super) end: u8,
    keep: u8,
}

/// One write is several times faster than five.
impl Hash for Share {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write(&[self.start, self.number, self.adds, self.end, self.keep]);
    }
}

impl Share {
    const fn counts_at(self, now: u8) -> bool {
        self.start <= now + self.keep.saturating_sub(self.start) && now < self.end
    }

    fn join(self, other: Share) -> Share {
        let newer = if other.number > self.number { other } else { self };
        let is_same = self.start == other.start && self.number.min(other.number) > 0;
        let end = if is_same { self.end.min(other.end) } else { newer.end };
        Share { end, keep: self.keep.max(other.keep), ..newer }
    }
}

/// The map or the pack of one id. A greater `order` replaces a smaller one.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Keys {
    /// The generation and version of a map, or the version and process of a pack.
    order: (u8, u8),
    shares: [Share; WRITERS],
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
enum Carrier {
    #[default]
    Nobody,
    Map(u8, u8),
    Pack(u8, (u8, u8)),
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Host {
    id: u8,
    process: u8,
    adds: u8,
    pub(super) clock: u8,
    pub(super) maps: [Keys; HOSTS],
    pub(super) packs: [Keys; HOSTS],
    index: [(Share, Carrier); WRITERS],
}

impl Host {
    /// Starts a process in a new generation, with the keys of a `file`.
    pub(super) fn start(id: u8, process: u8, clock: u8, file: &Host) -> Host {
        let mut host = Host { id, process, clock, ..Host::default() };
        host.maps[id as usize] = Keys { order: (process, 0), ..file.maps[id as usize] };
        host.read(host.maps[id as usize], host.own());
        for of in 0..HOSTS as u8 {
            host.take_map(of, file);
            host.take_pack(of, file);
        }
        host
    }

    const fn own(&self) -> Carrier {
        Carrier::Map(self.id, self.process)
    }

    pub(super) fn live(&self, now: u8) -> impl Iterator<Item = Share> + use<> {
        self.index.map(|(share, _)| share).into_iter().filter(move |share| share.counts_at(now))
    }

    /// The sum at a time. It has each add once if it equals their union.
    pub(super) fn total(&self, now: u8) -> u8 {
        self.live(now).map(|share| share.adds).sum()
    }

    pub(super) const fn own_adds(&self) -> u8 {
        self.index[self.process as usize].0.adds
    }

    fn read(&mut self, keys: Keys, carrier: Carrier) {
        let is_pack = matches!(carrier, Carrier::Pack(..));
        for (share, (held, by)) in keys.shares.into_iter().zip(&mut self.index) {
            let new = held.join(share);
            if share.number > 0 && new == share && (new != *held || is_pack) {
                *by = carrier;
            } else if new != *held {
                *by = Carrier::Nobody;
            }
            *held = new;
        }
    }

    pub(super) fn take_map(&mut self, of: u8, peer: &Host) {
        let map = peer.maps[of as usize];
        if of != self.id && map.order > self.maps[of as usize].order {
            self.maps[of as usize] = map;
            self.read(map, Carrier::Map(of, map.order.0));
        }
    }

    pub(super) fn take_pack(&mut self, of: u8, peer: &Host) {
        let pack = peer.packs[of as usize];
        if pack.order > self.packs[of as usize].order {
            self.packs[of as usize] = pack;
            self.read(pack, Carrier::Pack(of, pack.order));
        }
    }

    fn write(&mut self, writer: usize, share: Share) {
        let map = &mut self.maps[self.id as usize];
        (map.shares[writer], map.order.1) = (share, map.order.1 + 1);
        self.index[writer] = (share, self.own());
    }

    pub(super) fn add(&mut self, bit: u8, rule: Rule) {
        let writer = if rule == Rule::IdIsWriter { self.id } else { self.process } as usize;
        let (now, mut share) = (self.clock, self.index[writer].0);
        if !share.counts_at(now) {
            let end = self.live(now).map(|it| it.end).min().unwrap_or(now + TTL);
            let start = now + u8::from(share.number > 0 && share.start == now);
            share = Share { start, end, keep: share.keep.max(end), adds: 0, ..share };
        }
        self.adds = self.adds.max(share.number) + 1;
        self.write(writer, Share { number: self.adds, adds: share.adds | bit, ..share });
    }

    /// Brings the ends of the shares that `is_meant` accepts forward.
    pub(super) fn end_at(&mut self, end: u8, is_meant: impl Fn(Share) -> bool) {
        for (writer, (share, _)) in self.index.into_iter().enumerate() {
            if end < share.end && is_meant(share) {
                self.write(writer, Share { end, ..share });
            }
        }
    }

    /// Forgets, aligns and packs.
    pub(super) fn review(&mut self, rule: Rule) {
        for (writer, (share, _)) in self.index.into_iter().enumerate() {
            let until = if rule == Rule::ForgetAtEnd { share.end } else { share.keep };
            if share.number > 0 && until <= self.clock {
                if self.maps[self.id as usize].shares[writer].number > 0 {
                    self.write(writer, Share::default());
                }
                self.index[writer] = Default::default();
            }
        }
        let first = self.live(self.clock).map(|share| share.end).min();
        if let Some(end) = first.filter(|_| rule != Rule::NeverAlign) {
            self.end_at(end, |share| share.start < end);
        }
        if rule != Rule::SurvivorsNeverPack {
            self.pack(Carrier::Nobody);
        }
    }

    /// Returns the contents of the data directory after a close.
    pub(super) fn close(mut self) -> Host {
        self.index[self.process as usize].1 = self.own();
        self.pack(self.own());
        Host { packs: self.packs, ..Host::default() }
    }

    /// The pack of an id stands for all that it has written. A namesake can overwrite it.
    fn pack(&mut self, going: Carrier) {
        let needs_pack = |(share, by): (Share, Carrier)| {
            let is_carried = match by {
                Carrier::Nobody => false,
                Carrier::Map(of, generation) => self.maps[of as usize].order.0 == generation,
                Carrier::Pack(of, order) => self.packs[of as usize].order == order,
            };
            share.number > 0 && (!is_carried || by == going)
        };
        if self.index.into_iter().any(needs_pack) {
            let mut pack = self.packs[self.id as usize];
            pack.order = (pack.order.0 + 1, self.process);
            for (packed, held) in pack.shares.iter_mut().zip(self.index) {
                if needs_pack(held) {
                    *packed = packed.join(held.0);
                }
            }
            self.packs[self.id as usize] = pack;
            self.read(pack, Carrier::Pack(self.id, pack.order));
        }
    }
}
