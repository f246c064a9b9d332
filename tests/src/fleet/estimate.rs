//! An estimate of the traffic in fleets that are too large to simulate with real hosts.
//!
//! For each host, it stores only one version per participant and the expected number of
//! differences. To predict what a sketch decodes to, it fills the cells with the indices of the
//! differing numbers instead of their sums. The test `fleets` compares it with real hosts.

use plasmid_core::{Digests, wire};

use super::{Delivery, Fleet, Traffic, hosts};
use crate::craft::varint;
use crate::sketches::{MAX_CELLS, Salt};

/// The bytes of a message without sections.
const HEADER: u64 = 40;
/// The bytes of the section that acknowledges the peer's map.
const ACKED: u64 = 4;
/// The bytes that a host reserves for section headers next to a digest, even if they are unused.
const SECTION_HEADERS: u64 = 16;
/// One in `DIGEST_EVERY` rounds starts with a digest of at most `DIGEST_LEN` bytes.
const DIGEST_EVERY: u64 = 67;
const DIGEST_LEN: u64 = 2048;
/// The number of cells in the longest row of a sketch.
const ROW: usize = MAX_CELLS / 4;
/// The possible lengths of a row.
const ROWS: [usize; 18] = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 768];

/// An estimated fleet.
pub struct Estimate {
    digests: Digests,
    /// The versions that each host holds of all participants. 0 means unknown.
    held: Vec<Vec<u32>>,
    /// The number of participants that each host knows.
    known: Vec<usize>,
    sizers: Vec<SketchSizer>,
    /// The cells of each participant's version, and of its generation.
    columns: Vec<[[u16; 4]; 2]>,
    /// The bytes of the gaps between all lines of a complete digest.
    gaps: u64,
}

/// A host's moving average of the number of differences, in units of 1/256, and its round count.
#[derive(Clone, Copy, Debug, Default)]
struct SketchSizer {
    mean: Option<u64>,
    rounds: u64,
}

impl SketchSizer {
    /// Counts a new round. Returns whether it starts with a digest.
    fn start(&mut self) -> bool {
        self.rounds += 1;
        self.rounds.is_multiple_of(DIGEST_EVERY)
    }

    fn found(&mut self, differ: usize) {
        let found = (differ.min(MAX_CELLS) * 256) as u64;
        self.mean = Some(match self.mean {
            None => found.min(64 * 256),
            Some(mean) if found > mean => (mean + (found - mean) / 2).min((2 * mean).max(8 * 256)),
            Some(mean) => mean - (mean - found) * 15 / 100,
        });
    }

    /// The number of cells of the next sketch.
    fn size(&self) -> usize {
        match self.mean.unwrap_or(64 * 256) {
            mean if mean < 77 => 1,
            mean => sketch_size((mean * 2 / 256 + 4) as usize),
        }
    }
}

fn sketch_size(min_cells: usize) -> usize {
    4 * ROWS.into_iter().find(|row| 4 * row >= min_cells).unwrap_or(ROW)
}

/// A participant in which two hosts differ.
#[derive(Clone, Copy)]
struct Difference {
    owner: usize,
    /// The number of versions by which the initiator is ahead. Negative if it is behind.
    ahead: i64,
    /// One of the hosts does not know the participant, so the generation differs too.
    is_new: bool,
}

impl Difference {
    fn numbers(&self) -> usize {
        1 + usize::from(self.is_new)
    }
}

/// The differences that a host has decoded from a sketch or digest.
#[derive(Default)]
struct Decoded {
    /// Positions in the list of differences.
    found: Vec<usize>,
    /// The count of decoded versions and generations.
    numbers: usize,
    /// The approximate count of versions and generations that were not decoded.
    left: usize,
}

impl Estimate {
    /// Creates hosts that do not know each other. `Digests::Sketch` is not supported.
    pub fn new(count: usize, digests: Digests) -> Estimate {
        let cluster = wire::cluster_hash(b"");
        let salt = Salt::new(cluster);
        let start = |at| {
            let rounds = wire::short_id(0, &hosts::id(at)) / 16 % DIGEST_EVERY;
            SketchSizer { rounds, ..SketchSizer::default() }
        };
        let sizers = (0..count).map(start).collect();
        let mut shorts: Vec<u64> =
            (0..count).map(|at| wire::short_id(cluster, &hosts::id(at))).collect();
        let columns = shorts.iter().map(|short| {
            [false, true].map(|is_generation| {
                let cells = salt.cells_of(*short, is_generation, MAX_CELLS);
                [0, 1, 2, 3].map(|nth| (cells[nth] - nth * ROW) as u16)
            })
        });
        let columns = columns.collect();
        shorts.sort_unstable();
        let gap = |pair: &[u64]| varint((pair[1] - pair[0]) / 16).len() as u64;
        let gaps = shorts.windows(2).map(gap).sum::<u64>() + 9;
        let held = vec![vec![0; count]; count];
        Estimate { digests, held, known: vec![1; count], sizers, columns, gaps }
    }

    /// Creates hosts that have written once and are in sync.
    pub fn in_sync(count: usize, digests: Digests) -> Estimate {
        let held = vec![vec![1; count]; count];
        let mut estimate =
            Estimate { held, known: vec![count; count], ..Estimate::new(count, digests) };
        // Real hosts receive all updates in one round. After it, they expect eight differences.
        for sizer in &mut estimate.sizers {
            (sizer.rounds, sizer.mean) = (sizer.rounds + 1, Some(8 * 256));
        }
        estimate
    }

    /// Returns the size of the lines in a host's complete digest. Gaps are assumed to be as long as
    /// in the whole fleet, because a gap needs another byte only with 128 times fewer participants.
    fn lines_len(&self, at: usize) -> u64 {
        self.gaps * self.known[at] as u64 / self.held.len() as u64 + 2 * self.known[at] as u64
    }

    fn digest_len(&self, at: usize) -> u64 {
        section(1 + self.lines_len(at))
    }

    /// Returns the size of a host's sketch, or `None` if the host prefers its digest because that
    /// is at most `times` as large.
    fn sketch_len(&self, at: usize, size: usize, times: u64) -> Option<u64> {
        let len = 20 * size as u64;
        let is_smaller = (times * len).max(64) < SECTION_HEADERS + self.lines_len(at);
        (self.digests == Digests::Smallest && is_smaller).then_some(section(len))
    }

    fn differs(&self, a: usize, b: usize) -> Vec<Difference> {
        let both = self.held[a].iter().zip(&self.held[b]).enumerate();
        let differ = both.filter(|(_, (a, b))| a != b);
        let one = |(owner, (a, b)): (usize, (&u32, &u32))| Difference {
            owner,
            ahead: i64::from(*a) - i64::from(*b),
            is_new: *a == 0 || *b == 0,
        };
        differ.map(one).collect()
    }

    /// Decodes the differences from a sketch of `size` cells.
    fn peel(&self, differ: &[Difference], size: usize) -> Decoded {
        let numbers = differ.iter().enumerate().flat_map(|(at, one)| {
            let columns = self.columns[one.owner];
            columns.into_iter().take(one.numbers()).map(move |column| (at, column))
        });
        let numbers: Vec<_> = numbers.collect();
        let row = size / 4;
        let cells_of = |column: [u16; 4]| {
            [0, 1, 2, 3]
                .map(|nth| if size == 1 { 0 } else { nth * row + column[nth] as usize % row })
        };
        let times = if size == 1 { 1 } else { 4 };
        let mut cells = vec![Vec::new(); size];
        for (at, (_, column)) in numbers.iter().enumerate() {
            cells_of(*column)[..times].iter().for_each(|cell| cells[*cell].push(at));
        }
        let (mut decoded, mut queue) = (Decoded::default(), (0..size).collect::<Vec<_>>());
        while let Some(cell) = queue.pop() {
            let [alone] = cells[cell][..] else { continue };
            let (at, column) = numbers[alone];
            decoded.found.push(at);
            decoded.numbers += 1;
            for other in &cells_of(column)[..times] {
                cells[*other].retain(|number| *number != alone);
                queue.push(*other);
            }
        }
        // If one number of a participant was found, the other one counts as found too.
        decoded.found.sort_unstable();
        decoded.found.dedup();
        let filled = cells.iter().filter(|cell| !cell.is_empty()).count();
        decoded.left = if filled == 0 { 0 } else { left(filled, size) };
        decoded
    }

    /// Returns the differences in a digest that covers this share of the participants.
    fn part(differ: &[Difference], share: f64) -> Decoded {
        let count = (differ.len() as f64 * share.min(1.0)).round() as usize;
        Decoded { found: (0..count).collect(), numbers: count, left: 0 }
    }

    /// Delivers updates to the host `to`. Returns the bytes of the delta section.
    fn deliver<'d>(
        &mut self,
        to: usize,
        updates: impl Iterator<Item = &'d Difference>,
        deliveries: &mut Vec<Delivery>,
    ) -> u64 {
        let mut body = 0;
        for one in updates {
            let before = self.held[to][one.owner];
            let versions = one.ahead.unsigned_abs();
            let after = before + versions as u32;
            self.held[to][one.owner] = after;
            self.known[to] += usize::from(before == 0);
            deliveries.push(Delivery { owner: one.owner, versions });
            let version = |version: u32| varint(version.into()).len();
            // The entry has a version, a kind, two lengths, a key and a value.
            let entry = version(after) + 1 + 1 + 1 + hosts::KEY.len() + hosts::VALUE;
            // Before it are the id, the generation and a length. After it is the byte for the
            // parts.
            body += (17 + 1 + version(before) + version(after) + 1 + 1 + entry) as u64;
        }
        if body > 0 { section(body) } else { 0 }
    }

    /// The bytes of a message without its updates and requests. It acknowledges the peer's map if
    /// the host has a copy.
    fn header_len(&self, from: usize, to: usize) -> u64 {
        HEADER + if self.held[from][to] > 0 { ACKED } else { 0 }
    }
}

fn section(body: u64) -> u64 {
    1 + varint(body).len() as u64 + body
}

/// The bytes of a want section with `count` lines.
fn want_len(count: usize) -> u64 {
    let gap = varint((1 << 60) / count.max(1) as u64).len() as u64;
    if count == 0 { 0 } else { section(count as u64 * (gap + 1)) }
}

/// Estimates how many numbers occupy `filled` of `size` cells, with the same series as real hosts.
fn left(filled: usize, size: usize) -> usize {
    let share = filled as f64 / size as f64;
    let sum: f64 = (1..=12).map(|nth| share.powi(nth) / f64::from(nth)).sum();
    ((sum * size.div_ceil(4) as f64) as usize).clamp(1, size)
}

/// Returns the decoded differences in which the initiator is ahead, or those in which it is behind.
fn found<'d>(
    differ: &'d [Difference],
    decoded: &'d Decoded,
    is_ahead: bool,
) -> impl Iterator<Item = &'d Difference> {
    decoded.found.iter().map(|at| &differ[*at]).filter(move |one| (one.ahead > 0) == is_ahead)
}

impl Fleet for Estimate {
    fn count(&self) -> usize {
        self.held.len()
    }

    fn write(&mut self, at: usize) {
        self.held[at][at] += 1;
    }

    fn round(&mut self, a: usize, b: usize, deliveries: &mut Vec<Delivery>) -> Traffic {
        let mut differ = self.differs(a, b);
        let is_digest = self.sizers[a].start();
        let size = self.sizers[a].size();
        let sketch = if is_digest { None } else { self.sketch_len(a, size, 1) };
        let all = self.digest_len(a);
        let lines = if is_digest { all.min(DIGEST_LEN) } else { all };
        let bytes = HEADER + sketch.unwrap_or(lines);
        let mut traffic = Traffic { rounds: 1, messages: 1, bytes, ..Traffic::default() };
        let mut decoded = match sketch {
            Some(_) => self.peel(&differ, size),
            None => Estimate::part(&differ, lines as f64 / all as f64),
        };
        if lines == all {
            self.sizers[b].found(decoded.numbers + decoded.left);
        }
        let (mut reader, mut other) = (b, a);
        if decoded.left * 9 > decoded.numbers {
            // The sketch was too small. b sends what it has found, and its own sketch or digest.
            let updates: Vec<Difference> = found(&differ, &decoded, false).copied().collect();
            let delta = self.deliver(a, updates.iter(), deliveries);
            differ.retain(|one| !updates.iter().any(|sent| sent.owner == one.owner));
            let is_full = 4 * decoded.left >= 3 * size;
            let is_largest = size == MAX_CELLS || (is_full && 4 * size >= MAX_CELLS);
            let times = if is_full && size >= 32 { 4 } else { 1 };
            let size = sketch_size((4 * size).max(32));
            let retry = self.sketch_len(b, size, times).filter(|_| !is_largest);
            traffic.messages += 1;
            traffic.retries += 1;
            traffic.delta += delta;
            traffic.bytes += self.header_len(b, a) + delta + retry.unwrap_or(self.digest_len(b));
            decoded = match retry {
                Some(_) => self.peel(&differ, size),
                None => Estimate::part(&differ, 1.0),
            };
            self.sizers[a].found(decoded.numbers + decoded.left);
            (reader, other) = (a, b);
        }
        self.finish(&differ, &decoded, (reader, other), reader == b, &mut traffic, deliveries);
        traffic
    }
}

impl Estimate {
    /// Completes a round. `reader`, which has decoded the differences, sends a delta and a want.
    /// Then `other` sends the wanted updates.
    fn finish(
        &mut self,
        differ: &[Difference],
        decoded: &Decoded,
        (reader, other): (usize, usize),
        is_responder: bool,
        traffic: &mut Traffic,
        deliveries: &mut Vec<Delivery>,
    ) {
        let updates: Vec<_> = found(differ, decoded, !is_responder).copied().collect();
        let wanted: Vec<_> = found(differ, decoded, is_responder).copied().collect();
        // Every Syn is answered. Other messages are answered only if there is something to send.
        if !is_responder && updates.is_empty() && wanted.is_empty() {
            return;
        }
        let delta = self.deliver(other, updates.iter(), deliveries);
        traffic.messages += 1;
        traffic.delta += delta;
        traffic.bytes += self.header_len(reader, other) + delta + want_len(wanted.len());
        if is_responder {
            let numbers = updates.iter().chain(&wanted).map(Difference::numbers).sum();
            self.sizers[other].found(numbers);
        }
        if !wanted.is_empty() {
            let header_len = self.header_len(other, reader);
            let delta = self.deliver(reader, wanted.iter(), deliveries);
            traffic.messages += 1;
            traffic.delta += delta;
            traffic.bytes += header_len + delta;
        }
    }
}
