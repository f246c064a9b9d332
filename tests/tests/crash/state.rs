//! One file, the processes that use it one after the other, and the peer that lives through all of
//! them.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use fastrand::Rng;
use plasmid_core::{Config, Host, LocalState};
use plasmid_tests::dump::Copy;
use plasmid_tests::writer::ID;
use plasmid_tests::writer::careless::Fault;
use plasmid_tests::writer::line::Opened;
use plasmid_tests::writer::orders::Orders;
use plasmid_tests::writer::writes::Load;

use crate::figures::Figures;
use crate::ledger::Ledger;
use crate::life::{Heard, Life, text};
use crate::moment::Moment;
use crate::process::Process;

/// The peer waits so long between two rounds.
const MEET: Duration = Duration::from_millis(3);

/// Some moments come only after so many acknowledged changes.
const WARM: usize = 50;

/// A process writes for so long at most.
const LONGEST: Duration = Duration::from_millis(200);

/// Whether the hosts are relaxed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Mode {
    Full,
    Relaxed,
    /// Some are relaxed.
    Mixed,
}

/// A file, and everything around it.
pub(crate) struct State {
    rng: Rng,
    mode: Mode,
    fault: Fault,
    path: PathBuf,
    config: Config,
    load: Load,
    ledger: Ledger,
    peer: Host,
    /// The time that it took to open the file.
    opening: Duration,
    /// The number of processes so far.
    lives: u64,
    pub(crate) figures: Figures,
}

fn host(id: &[u8], config: &Config) -> Result<Host, String> {
    let process = plasmid_core::Process { generation: 0, nonce: u64::MAX, seed: 0 };
    Host::new(id, process, config.clone()).map_err(text)
}

impl State {
    pub(crate) fn new(path: &Path, seed: u64, mode: Mode, fault: Fault) -> State {
        let mut rng = Rng::with_seed(seed);
        let state = LocalState { history: rng.bool() };
        let config = Config { state, ..Config::default() };
        // With few keys, the file is replaced often.
        let load = Load { keys: rng.u8(2..16), value: *rng.choice(&[20, 200, 2000]).expect("one") };
        State {
            mode,
            fault,
            path: path.to_owned(),
            load,
            ledger: Ledger::new(config.state.history),
            peer: host(b"peer", &config).expect("a host"),
            config,
            opening: Duration::from_millis(10),
            lives: 0,
            figures: Figures::default(),
            rng,
        }
    }

    /// One process. It is killed at any moment, or closes its host.
    pub(crate) fn live(&mut self) -> Result<(), String> {
        let moment = Moment::any(&mut self.rng, self.opening);
        self.live_until(moment)
    }

    fn live_until(&mut self, moment: Moment) -> Result<(), String> {
        let is_relaxed = match self.mode {
            Mode::Full => false,
            Mode::Relaxed => true,
            Mode::Mixed => self.rng.bool(),
        };
        let most = if self.rng.bool() { 16 } else { 3 };
        self.lives += 1;
        let orders = Orders {
            path: self.path.clone(),
            life: self.lives,
            threads: self.rng.u64(1..=most),
            is_relaxed,
            has_history: self.config.state.history,
            load: self.load,
            pause_us: *self.rng.choice(&[0, 0, 200]).expect("one"),
            fault: self.fault,
        };
        let context = format!("process {} of {}, {moment:?}", self.lives, self.path.display());
        let mut life = Life::start(orders);
        let result = self.watch(&mut life, moment);
        let result = result.and_then(|()| {
            self.figures.acknowledged += life.did.len() as u64;
            self.figures.shown += life.shown.len() as u64;
            self.ledger.end(life)
        });
        self.figures.lives += 1;
        self.figures.generations = self.ledger.generations;
        self.figures.lost = self.ledger.lost;
        result.map_err(|error| format!("{context}: {error}"))
    }

    fn watch(&mut self, life: &mut Life, moment: Moment) -> Result<(), String> {
        let started = Instant::now();
        if let Moment::Opening(time) = moment {
            // By then, the file may be open or not.
            while let Heard::Line(_) = life.listen(started + time)? {}
            return self.kill(life);
        }
        let heard = life.listen(Process::deadline())?;
        let (Heard::Line(_), Some(opened)) = (heard, life.opened) else {
            return Err("the process does not open the file".to_owned());
        };
        self.opening = started.elapsed();
        self.check(life, opened)?;
        if let Moment::Open = moment {
            return self.kill(life);
        }
        life.tell("go");
        self.await_moment(life, moment)?;
        match moment {
            Moment::Never => return life.close(),
            Moment::Hearing(time) => {
                life.call(&mut self.peer)?;
                thread::sleep(time);
            }
            Moment::Replacing(time) => thread::sleep(time),
            Moment::Closing(time) => {
                life.is_closing = true;
                life.tell("close");
                thread::sleep(time);
            }
            _ => {}
        }
        self.kill(life)
    }

    /// The file must contain what the ledger says. A new host learns all of it. In the end the peer
    /// of the earlier processes holds the same.
    fn check(&mut self, life: &mut Life, opened: Opened) -> Result<(), String> {
        self.ledger.open(opened)?;
        life.is_checked = true;
        let mut newcomer = host(b"newcomer", &self.config)?;
        life.agree(&mut newcomer, opened)?;
        self.ledger.check(newcomer.participant(ID).map(Copy::of).as_ref())?;
        self.peer.set(b"met", &self.lives.to_le_bytes()).map_err(text)?;
        life.agree(&mut self.peer, opened)
    }

    /// Let the process write and meet the peer until that moment.
    fn await_moment(&mut self, life: &mut Life, moment: Moment) -> Result<(), String> {
        let begun = Instant::now();
        let mut met = begun;
        loop {
            let now = Instant::now();
            let is_time = match moment {
                Moment::Acknowledged(count) => life.did.len() >= count,
                Moment::Writing(time) => now >= begun + time,
                Moment::Replacing(_) => self.is_replacing(),
                _ => life.did.len() >= WARM,
            };
            // The moment may never come.
            if is_time || now > begun + LONGEST {
                return Ok(());
            }
            if now >= met + MEET && !matches!(moment, Moment::Replacing(_)) {
                met = now;
                life.meet(&mut self.peer)?;
            }
            life.listen(now + Duration::from_micros(50))?;
        }
    }

    /// Whether the next file is beside the present one.
    fn is_replacing(&self) -> bool {
        let mut name = self.path.clone().into_os_string();
        name.push(".plasmid-new");
        Path::new(&name).exists()
    }

    fn kill(&mut self, life: &mut Life) -> Result<(), String> {
        life.kill()?;
        if let (Some(opened), false) = (life.opened, life.is_checked) {
            self.ledger.open(opened)?;
        }
        self.figures.kills += 1;
        self.figures.opening += u64::from(life.opened.is_none());
        self.figures.replacing += u64::from(self.is_replacing());
        self.figures.closing += u64::from(life.is_closing && !life.is_closed);
        Ok(())
    }

    /// Two more processes open the file and close their hosts. So the result of the last kill is
    /// checked, and that of a close.
    pub(crate) fn end(mut self) -> Result<Figures, String> {
        self.mode = Mode::Full;
        for _ in 0..2 {
            self.live_until(Moment::Never)?;
        }
        self.figures.lives -= 2;
        Ok(self.figures)
    }
}

/// An empty folder for files.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("killed").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("a folder");
    folder
}
