//! foca with its options for a LAN. A write is a custom broadcast.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::iter;
use std::rc::Rc;

use foca::{
    AccumulatingRuntime, BroadcastHandler, Config, Identity, Invalidates, PostcardCodec, Timer,
};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use serde::{Deserialize, Serialize};

use crate::library::{Case, Library, NEWS};
use crate::simulated::datagrams::{Process, process};

/// A host that knows nobody calls the seed this often. foca leaves that to the program.
const ANNOUNCE_MS: u64 = 1000;

/// A host that was declared down returns with the next generation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Id {
    at: usize,
    generation: u64,
}

impl Identity for Id {
    type Addr = usize;

    fn renew(&self) -> Option<Id> {
        Some(Id { at: self.at, generation: self.generation + 1 })
    }

    fn addr(&self) -> usize {
        self.at
    }

    fn win_addr_conflict(&self, other: &Id) -> bool {
        self.generation > other.generation
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Writer(u16);

impl Invalidates for Writer {
    fn invalidates(&self, other: &Writer) -> bool {
        self == other
    }
}

/// The writers whose broadcast has arrived.
#[derive(Clone, Default)]
struct Heard(Rc<RefCell<BTreeSet<Writer>>>);

impl BroadcastHandler<Id> for Heard {
    type Key = Writer;
    type Error = Infallible;

    fn receive_item(&mut self, item: &[u8], _: Option<&Id>) -> Result<Option<Writer>, Infallible> {
        let writer = Writer(u16::from_le_bytes([item[0], item[1]]));
        Ok(self.0.borrow_mut().insert(writer).then_some(writer))
    }
}

pub(crate) struct Foca {
    foca: foca::Foca<Id, PostcardCodec, SmallRng, Heard>,
    runtime: AccumulatingRuntime<Id>,
    timers: BTreeMap<u64, Vec<Timer<Id>>>,
    heard: Heard,
    /// The number of broadcasts that the host has passed on.
    relayed: usize,
    next_announce_ms: u64,
    now_ms: u64,
}

impl Process for Foca {
    fn receive(&mut self, datagram: &[u8], _: usize, _: u64) {
        // foca refuses some late datagrams, and goes on.
        let _ = self.foca.handle_data(datagram, &mut self.runtime);
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        let Foca { foca, runtime, timers, .. } = self;
        self.now_ms = now_ms;
        while let Some(due) = timers.first_entry().filter(|it| *it.key() <= now_ms) {
            for timer in due.remove() {
                foca.handle_timer(timer, &mut *runtime).expect("timers in their order");
            }
        }
        if foca.num_members() == 0 && foca.identity().at != 0 && now_ms >= self.next_announce_ms {
            self.next_announce_ms = now_ms + ANNOUNCE_MS;
            foca.announce(Id { at: 0, generation: 0 }, &mut *runtime).expect("a small datagram");
        }
        // News would otherwise wait for the next timer.
        let heard = self.heard.0.borrow().len();
        if self.relayed < heard {
            self.relayed = heard;
            foca.broadcast(&mut *runtime).expect("a small datagram");
        }
        while let Some((after, timer)) = runtime.to_schedule() {
            timers.entry(now_ms + after.as_millis() as u64).or_default().push(timer);
        }
        while runtime.to_notify().is_some() {}
        iter::from_fn(|| runtime.to_send()).map(|(to, bytes)| (to.at, bytes.to_vec())).collect()
    }

    fn timeout_ms(&self) -> u64 {
        self.timers.keys().next().map_or(ANNOUNCE_MS, |due| ANNOUNCE_MS.min(due - self.now_ms))
    }
}

impl Library for Foca {
    const NAME: &str = "foca";

    fn start(at: usize, case: Case, now_ms: u64) -> Self {
        let mut config = Config::new_lan((case.hosts as u32).try_into().expect("some hosts"));
        config.max_packet_size = case.budget.try_into().expect("a budget");
        let (id, heard) = (Id { at, generation: 0 }, Heard::default());
        let rng = SmallRng::seed_from_u64(process(at, now_ms).seed);
        let foca = foca::Foca::with_custom_broadcast(id, config, rng, PostcardCodec, heard.clone());
        let (runtime, timers) = Default::default();
        Foca { foca, runtime, timers, heard, relayed: 0, next_announce_ms: 0, now_ms }
    }

    fn knows(&self, hosts: usize) -> bool {
        self.foca.iter_membership_state().len() + 1 >= hosts
    }

    fn live_count(&self) -> usize {
        self.foca.num_members() + 1
    }

    fn shows_failed(&self, at: usize) -> bool {
        self.foca.iter_members().all(|member| member.id().at != at)
    }

    fn write_news(&mut self) {
        let writer = (self.foca.identity().at as u16).to_le_bytes();
        let item = [&writer[..], b"news", NEWS.as_bytes()].concat();
        self.foca.add_broadcast(&item).expect("a small item");
    }

    fn has_news(&self, writer: usize) -> bool {
        self.heard.0.borrow().contains(&Writer(writer as u16))
    }
}
