//! Two ends of a channel on a simulated link, in virtual time.

use alloc::collections::BTreeMap;
use alloc::vec;

use fastrand::Rng;

use super::*;
use crate::random::first_seed;
use crate::wire::packet::{Ack, DataPacket};

const SETTINGS: ChannelSettings =
    ChannelSettings { packet_bytes: 1200, bytes_per_second: 0, timeout_ms: 10_000 };
const LISTENER: u64 = 7;

/// The same in both directions.
#[derive(Clone, Copy, Debug)]
struct Link {
    delay_ms: u64,
    jitter_ms: u64,
    loss: f64,
    repeats: f64,
    /// The speed, and the longest wait in the queue. A speed of 0 is no limit.
    bytes_per_second: u64,
    queue_ms: u64,
}

const GOOD: Link =
    Link { delay_ms: 10, jitter_ms: 0, loss: 0.0, repeats: 0.0, bytes_per_second: 0, queue_ms: 0 };

struct Pair {
    ends: [Channel; 2],
    uplinks: [Uplink; 2],
    link: Link,
    rng: Rng,
    now: u64,
    /// The packets under way with their receivers, by time of arrival and a serial number.
    flying: BTreeMap<(u64, usize), (usize, Vec<u8>)>,
    /// The time at which the queue of each sender is empty, in microseconds.
    busy_until_us: [u64; 2],
    received: [Vec<u8>; 2],
    sent_bytes: usize,
    longest_queue_ms: u64,
}

impl Pair {
    fn new(link: Link, settings: ChannelSettings, seed: u64) -> Pair {
        let trip_ms = 2 * link.delay_ms + link.jitter_ms;
        let opener = Channel::open(1, LISTENER, trip_ms, usize::MAX, settings, 0);
        let acceptor = Channel::accept(2, opener.own, settings, 0);
        Pair {
            ends: [opener, acceptor],
            uplinks: Default::default(),
            link,
            rng: Rng::with_seed(seed),
            now: 0,
            flying: BTreeMap::new(),
            busy_until_us: [0; 2],
            received: Default::default(),
            sent_bytes: 0,
            longest_queue_ms: 0,
        }
    }

    fn send(&mut self, from: usize, packet: Vec<u8>) {
        assert!(packet.len() <= self.ends[from].settings.packet_bytes);
        self.sent_bytes += packet.len();
        let start_us = self.busy_until_us[from].max(1000 * self.now);
        let queue_ms = start_us / 1000 - self.now;
        if queue_ms > self.link.queue_ms {
            return;
        }
        self.longest_queue_ms = self.longest_queue_ms.max(queue_ms);
        let us = (1_000_000 * packet.len() as u64).checked_div(self.link.bytes_per_second);
        self.busy_until_us[from] = start_us + us.unwrap_or(0);
        for copy in 0..1 + usize::from(self.rng.f64() < self.link.repeats) {
            let delay_ms = self.link.delay_ms + self.rng.u64(..=self.link.jitter_ms);
            let key = (self.busy_until_us[from] / 1000 + delay_ms, self.sent_bytes + copy);
            if self.rng.f64() >= self.link.loss {
                self.flying.insert(key, (1 - from, packet.clone()));
            }
        }
    }

    /// Sends what is due, and handles the next event.
    fn step(&mut self) {
        let mut due = u64::MAX;
        for at in 0..2 {
            while let Some(packet) = self.ends[at].next_signal(self.now) {
                self.send(at, packet);
            }
            while let Some(packet) = self.ends[at].next_data(&mut self.uplinks[at], self.now) {
                self.send(at, packet);
            }
            assert!(!self.ends[at].is_closed(), "{at} gives up on {:?}", self.link);
            due = due.min(self.ends[at].signal_due());
            due = due.min(self.ends[at].data_due().unwrap_or(u64::MAX));
        }
        assert!(due > self.now, "the caller would spin");
        match self.flying.first_entry() {
            Some(first) if first.key().0 <= due => {
                let ((at_ms, _), (to, bytes)) = first.remove_entry();
                self.now = at_ms;
                let packet = Packet::decode(&bytes).expect("a valid packet");
                assert!(self.ends[to].owns(&packet));
                self.received[to].extend(self.ends[to].receive(
                    packet.body,
                    &mut self.uplinks[to],
                    at_ms,
                ));
            }
            _ => self.now = due,
        }
    }

    /// Sends random bytes from one end. Returns when they have arrived.
    fn carry(&mut self, from: usize, len: usize) {
        let mut bytes = vec![0; len];
        self.rng.fill(&mut bytes);
        self.ends[from].write(&bytes, self.now);
        while self.received[1 - from].len() < len {
            self.step();
        }
        assert!(core::mem::take(&mut self.received[1 - from]) == bytes, "other bytes arrive");
    }
}

fn is_over(end: &Channel, now: u64) -> bool {
    end.is_closed() || end.deadline() <= now
}

fn transfer(link: Link, len: usize, seed: u64) -> Pair {
    let mut pair = Pair::new(link, SETTINGS, seed);
    pair.carry(0, 100);
    pair.carry(1, len);
    pair
}

#[test]
fn the_bytes_arrive_once_and_in_order_on_any_link() {
    for seed in first_seed()..first_seed() + 100 {
        let rng = &mut Rng::with_seed(seed);
        let link = Link {
            delay_ms: rng.u64(..100),
            jitter_ms: rng.u64(..2) * rng.u64(..100),
            loss: rng.f64() * 0.3,
            repeats: rng.f64() * 0.3,
            bytes_per_second: [0, 5_000, 100_000][rng.usize(..3)],
            queue_ms: rng.u64(50..3_000),
        };
        let packet_bytes = [479, 1200, 4_000][rng.usize(..3)];
        let settings = ChannelSettings { packet_bytes, timeout_ms: 120_000, ..SETTINGS };
        let mut pair = Pair::new(link, settings, seed);
        for turn in 0..4 {
            pair.carry(turn % 2, rng.usize(1..60_000));
        }
    }
}

#[test]
fn a_transfer_takes_about_as_long_as_its_link_needs_and_repeats_only_what_is_lost() {
    let short_queue = Link { bytes_per_second: 100_000, queue_ms: 50, ..GOOD };
    let no_queue = Link { bytes_per_second: 10_000_000, queue_ms: 1, ..GOOD };
    let slow = Link { bytes_per_second: 2_000, queue_ms: 5_000, ..GOOD };
    // Each case has its link and length, and the bounds on the time and on the bytes in percent.
    let cases = [
        (GOOD, 1_000_000, 300, 104),
        (Link { delay_ms: 100, ..GOOD }, 1_000_000, 3_000, 104),
        (Link { jitter_ms: 50, ..GOOD }, 1_000_000, 4_000, 125),
        (Link { loss: 0.2, ..GOOD }, 1_000_000, 3_000, 140),
        (Link { loss: 0.3, ..GOOD }, 1_000_000, 5_000, 165),
        (short_queue, 1_000_000, 11_000, 125),
        (Link { delay_ms: 100, ..short_queue }, 1_000_000, 13_000, 120),
        (no_queue, 1_000_000, 600, 125),
        (slow, 100_000, 54_000, 105),
    ];
    for (link, len, max_ms, max_percent) in cases {
        // The median of three runs, because any one can be unlucky.
        let mut runs = [0, 1, 2].map(|run| transfer(link, len, first_seed() + run));
        runs.sort_by_key(|pair| pair.now);
        let Pair { now, sent_bytes, longest_queue_ms, .. } = runs[1];
        assert!(now <= max_ms, "{now} ms on {link:?}");
        assert!(sent_bytes <= len * max_percent / 100, "{sent_bytes} bytes on {link:?}");
        // A longer queue could make pings so late that a member is in doubt.
        assert!(longest_queue_ms <= 4_000, "a queue of {longest_queue_ms} ms on {link:?}");
    }
}

#[test]
fn a_sender_keeps_to_the_rate_of_its_peer() {
    let mut pair = Pair::new(GOOD, ChannelSettings { bytes_per_second: 10_000, ..SETTINGS }, 1);
    pair.carry(0, 100);
    pair.carry(1, 100_000);
    assert!((10_000..11_000).contains(&pair.now), "{} ms", pair.now);
}

#[test]
fn an_end_sends_little_until_its_peer_has_shown_that_it_receives() {
    let mut opener = Channel::open(1, LISTENER, 2_000, 100, SETTINGS, 0);
    let mut acceptor = Channel::accept(2, opener.own, SETTINGS, 0);
    for (end, max_len) in [(&mut opener, 100), (&mut acceptor, 30)] {
        end.write(&[7; 10_000], 0);
        let mut len = 0;
        for now in 0..SETTINGS.timeout_ms {
            len += end.next_signal(now).map_or(0, |packet| packet.len());
            len += end.next_data(&mut Uplink::default(), now).map_or(0, |packet| packet.len());
        }
        assert!((1..=max_len).contains(&len), "{len} bytes");
        assert!(is_over(end, SETTINGS.timeout_ms));
    }
}

#[test]
fn repeated_packets_do_not_keep_a_channel_open() {
    let Pair { ends: [mut end, _], now, .. } = transfer(GOOD, 10_000, 1);
    for later in now..now + SETTINGS.timeout_ms {
        assert!(!is_over(&end, later));
        end.receive(
            PacketBody::Data(DataPacket { serial: 1, number: 0, bytes: b"old" }),
            &mut Uplink::default(),
            later,
        );
        end.receive(
            PacketBody::Ack(Ack { serial: 1, next: 1, later: 0 }),
            &mut Uplink::default(),
            later,
        );
    }
    assert!(is_over(&end, now + SETTINGS.timeout_ms));
}

#[test]
fn a_silent_channel_ends_at_its_timeout_if_the_round_trips_have_become_short() {
    let Pair { ends: [mut end, _], now, .. } = transfer(Link { delay_ms: 2_000, ..GOOD }, 100, 1);
    let later = now + SETTINGS.timeout_ms;
    end.on_other_trip(20, now);
    end.on_other_trip(4_000, later);
    assert!(!is_over(&end, later));
    end.on_other_trip(20, later);
    assert!(is_over(&end, later));
}

#[test]
fn a_sender_with_long_round_trips_probes_often_within_the_timeout_of_its_peer() {
    let Pair { ends: [_, mut end], now, .. } = transfer(Link { delay_ms: 2_000, ..GOOD }, 100, 1);
    let later = now..now + SETTINGS.timeout_ms;
    let count = later.filter_map(|now| end.next_signal(now)).count();
    assert!((25..35).contains(&count), "{count} probes");
}

#[test]
fn an_end_that_gives_up_tells_its_peer_only_if_that_lacks_bytes() {
    let Pair { ends: [mut idle, _], now, .. } = transfer(GOOD, 100, 1);
    assert_eq!(idle.next_signal(now + SETTINGS.timeout_ms), None);

    let Pair { ends: [mut peer, mut end], now, .. } = transfer(GOOD, 100, 1);
    let packet = end.next_signal(now + SETTINGS.timeout_ms).expect("a packet");
    peer.receive(
        Packet::decode(&packet).expect("a valid packet").body,
        &mut Uplink::default(),
        now,
    );
    assert!(peer.is_closed());
}

#[test]
fn a_receiver_keeps_a_limited_number_of_bytes_behind_a_missing_segment() {
    let Pair { ends: [_, mut end], now, .. } = transfer(GOOD, 1, 1);
    let bytes = &[7; 60_000];
    for number in (1..1_000).rev() {
        let taken = end.receive(
            PacketBody::Data(DataPacket { serial: number, number, bytes }),
            &mut Uplink::default(),
            now,
        );
        assert_eq!(taken.len(), if number == 1 { bytes.len() } else { 0 });
    }
    assert!(end.receiver.count() <= 2 + 1 + (receiver::MAX_BYTES / bytes.len()) as u64);
}

#[test]
fn a_damaged_packet_is_refused() {
    let packet =
        Packet { to: 1, body: PacketBody::Ack(Ack { serial: 300, next: 9, later: 1 << 127 }) };
    let bytes = packet.encode();
    assert_eq!(Packet::decode(&bytes), Ok(packet));
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert!(Packet::decode(&damaged).is_err() && Packet::decode(&bytes[..at]).is_err());
    }
}
