//! A fleet of real hosts.

use plasmid_core::{Config, Digests, LocalState};

use super::{Delivery, Fleet, Traffic};
use crate::craft::{answering, sections, tag, varint};
use crate::kit::version;
use crate::world::checkers::in_sync;
use crate::world::{Spec, World};

/// A budget that is large enough for every message.
const BUDGET: usize = 64 << 20;
/// The key of every host: 16 bytes, as in the benchmarks.
const KEY: &[u8] = b"key-000000000001";
/// The length of a value.
pub const VALUE: usize = 16;

/// A world of real hosts, each with one key.
pub struct Hosts(World);

/// Returns the id of a host: 16 bytes.
fn id(number: usize) -> Vec<u8> {
    [&b"member--"[..], &(number as u64).to_be_bytes()].concat()
}

fn number(id: &[u8]) -> usize {
    id.last_chunk().map_or(0, |last| u64::from_be_bytes(*last) as usize)
}

impl Hosts {
    /// Creates hosts that do not know each other.
    pub fn new(count: usize, digests: Digests) -> Hosts {
        // Automatic compaction would add updates that the measurement does not expect.
        let (auto_compact, state) = (false, LocalState { history: false });
        let mut config = Config { digests, auto_compact, state, ..answering() };
        config.limits.message_bytes = BUDGET as u64;
        let mut world = World::new(0);
        for at in 0..count {
            world.add(Spec::new(id(at), config.clone()));
        }
        Hosts(world)
    }

    /// Creates hosts that have written once and are in sync.
    pub fn in_sync(count: usize, digests: Digests) -> Hosts {
        // An extra host collects and distributes the updates. It never writes, so the others do not
        // learn of it.
        let (Hosts(mut world), hub) = (Hosts::new(count + 1, digests), count);
        let empty = world[hub].initiate(BUDGET).expect("the budget is large enough");
        for at in 0..count {
            world[at].set(KEY, &[0; VALUE]).expect("the value is small");
            pull(&mut world, hub, at, &empty);
        }
        for at in 0..count {
            let syn = world[at].initiate(BUDGET).expect("the budget is large enough");
            pull(&mut world, at, hub, &syn);
        }
        world.machines.pop();
        Hosts(world)
    }

    /// Whether every host has everything.
    pub fn is_in_sync(&self) -> bool {
        in_sync(&self.0).is_ok()
    }
}

/// Delivers a Syn and its answer, but no Ack.
fn pull(world: &mut World, initiator: usize, responder: usize, syn: &[u8]) {
    let answer = world[responder].receive(syn, BUDGET).expect("the Syn is valid").message;
    world[initiator].receive(&answer.expect("every Syn is answered"), 0).expect("it is valid");
}

impl Fleet for Hosts {
    fn count(&self) -> usize {
        self.0.machines.len()
    }

    fn write(&mut self, at: usize) {
        self.0[at].set(KEY, &[1; VALUE]).expect("the value is small");
    }

    fn round(
        &mut self,
        initiator: usize,
        responder: usize,
        deliveries: &mut Vec<Delivery>,
    ) -> Traffic {
        let mut traffic = Traffic { rounds: 1, ..Traffic::default() };
        self.0.round_with(initiator, responder, BUDGET, |world, packet| {
            traffic.bytes += packet.bytes.len() as u64;
            let (message, to) = (packet.message(), &world[packet.to]);
            if let Some(body) = sections(&packet.bytes).get(&tag::DELTA) {
                // The section also has its tag and its length.
                traffic.delta += (1 + varint(body.len() as u64).len() + body.len()) as u64;
            }
            for delta in message.delta.iter().flat_map(|delta| delta.participants()) {
                let versions = delta.to.saturating_sub(version(to, delta.id).unwrap_or(0));
                if versions > 0 {
                    deliveries.push(Delivery { owner: number(delta.id), versions });
                }
            }
            true
        });
        traffic
    }
}
