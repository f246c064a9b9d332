//! Two gossipers whose channels run over a network that does anything with their datagrams. It
//! loses, delays and repeats them, and a stranger sends copies from an address of its own.

use plasmid_core::{Config, Secret};

use crate::datagrams::{Datagram, Member, Network, Process as _, options};
use crate::fuzz::choices::Choices;
use crate::seeds::Coverage;

/// An address at which no process runs.
const STRANGER: usize = 2;

const KEY: &str = "large";

/// A good network must bring the last values within this time. A broken channel first has to reach
/// the failure timeout, and the members may have to revive each other.
const RECOVERY_MS: u64 = 60_000;

struct Trial {
    /// It loses all datagrams, and only logs them.
    net: Network<Member>,
    is_sealed: bool,
    flying: Vec<Datagram>,
    delivered: Vec<Datagram>,
    /// The values that each member has written.
    values: [Vec<Vec<u8>>; 2],
    /// The bytes that each member may still send to the stranger.
    credit: [usize; 2],
    coverage: Coverage,
}

/// Runs up to `steps` steps. Only whole values arrive, and the last ones arrive once the network is
/// good. The stranger gets at most three times its bytes, and cannot read a sealed value.
pub fn run(pick: &mut Choices, steps: usize) -> Coverage {
    let mut trial = Trial::new(pick);
    trial.write(pick);
    for _ in 0..steps {
        if pick.is_exhausted() {
            break;
        }
        match pick.u8(..32) {
            0 => trial.write(pick),
            1..=6 => drop(trial.net.run([1, 10, 50, 300][pick.usize(..4)])),
            7..=9 => drop(take_any(pick, &mut trial.flying)),
            10..=12 => trial.copy(pick),
            13..=16 => {
                let datagram = take_any(pick, &mut trial.flying);
                trial.deliver(datagram);
            }
            _ => {
                let oldest = (!trial.flying.is_empty()).then(|| trial.flying.remove(0));
                trial.deliver(oldest);
            }
        }
        trial.check_sent();
        trial.check_values();
    }
    trial.recover()
}

fn take_any(pick: &mut Choices, datagrams: &mut Vec<Datagram>) -> Option<Datagram> {
    (!datagrams.is_empty()).then(|| datagrams.remove(pick.usize(..datagrams.len())))
}

impl Trial {
    fn new(pick: &mut Choices) -> Trial {
        let mut net = Network::new(pick.u64(..4));
        let mut config = Config::default();
        let is_sealed = pick.bool();
        if is_sealed {
            config.secrets.push(Secret::new(Vec::from_iter(0..32)).expect("a secret"));
        }
        let budget = [545, 1200][pick.usize(..2)];
        for at in 0..STRANGER {
            let mut options = options(at);
            options.budget = budget;
            net.add(Member::new(at, net.now_ms, config.clone(), options));
        }
        net.until(20_000, Member::is_ready).expect("readiness");
        net.loss = Box::new(|_, _| 1.0);
        net.log = Some(Vec::new());
        Trial {
            net,
            is_sealed,
            flying: Vec::new(),
            delivered: Vec::new(),
            values: Default::default(),
            credit: [0; 2],
            coverage: Coverage::new(),
        }
    }

    fn write(&mut self, pick: &mut Choices) {
        let writer = pick.usize(..STRANGER);
        let value = vec![self.values[writer].len() as u8; pick.usize(2_000..30_000)];
        self.net.processes[writer].host.set(KEY.as_bytes(), &value).expect("a write");
        self.values[writer].push(value);
        self.net.pump(writer);
    }

    /// Delivers a copy of a new or an old datagram, from its sender or from the stranger.
    fn copy(&mut self, pick: &mut Choices) {
        let datagrams = if pick.bool() { &self.flying } else { &self.delivered };
        if datagrams.is_empty() {
            return;
        }
        let mut datagram = datagrams[pick.usize(..datagrams.len())].clone();
        if pick.u8(..4) > 0 {
            datagram.from = STRANGER;
        }
        if pick.u8(..4) == 3 {
            let at = pick.usize(..datagram.bytes.len());
            datagram.bytes[at] ^= 1;
        }
        self.deliver(Some(datagram));
    }

    fn deliver(&mut self, datagram: Option<Datagram>) {
        let Some(datagram) = datagram else { return };
        if datagram.from == STRANGER {
            self.credit[datagram.to] += 3 * datagram.bytes.len();
        }
        self.net.processes[datagram.to].receive(&datagram.bytes, datagram.from, self.net.now_ms);
        self.net.pump(datagram.to);
        self.delivered.push(datagram);
    }

    fn check_sent(&mut self) {
        for datagram in self.net.log.replace(Vec::new()).unwrap_or_default() {
            let shows_value = || datagram.bytes.chunks_exact(16).any(|it| it[1..] == it[..15]);
            assert!(!(self.is_sealed && shows_value()), "a stranger can read a value");
            if datagram.to != STRANGER {
                self.flying.push(datagram);
                continue;
            }
            let credit = &mut self.credit[datagram.from];
            *credit = credit.checked_sub(datagram.bytes.len()).expect("a limited answer");
            *self.coverage.entry("datagrams to the stranger").or_default() += 1;
        }
    }

    fn check_values(&self) {
        for (writer, values) in self.values.iter().enumerate() {
            let seen = self.net.processes[1 - writer].get(writer, KEY);
            assert!(seen.is_none_or(|seen| values.iter().any(|it| it == seen)), "a wrong value");
        }
    }

    fn recover(mut self) -> Coverage {
        let last = self.values.each_ref().map(|values| values.last().map(Vec::as_slice));
        let has_all = |member: &Member| (0..STRANGER).all(|at| member.get(at, KEY) == last[at]);
        self.net.loss = Box::new(|_, _| 0.0);
        let ms = self.net.until(RECOVERY_MS, has_all).expect("the last values");
        let situation = if ms == 0 { "finished transfers" } else { "interrupted transfers" };
        self.coverage.insert(situation, 1);
        self.check_sent();
        self.coverage
    }
}
