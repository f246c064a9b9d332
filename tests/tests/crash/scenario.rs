//! Runs a sequence of writer processes on one file, with a peer that outlives them all.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use fastrand::Rng;
use plasmid_core::{Config, Host, LocalState};
use plasmid_tests::child::TIMEOUT;
use plasmid_tests::dump::Copy;
use plasmid_tests::kit;
use plasmid_tests::seeds::{Coverage, catch};
use plasmid_tests::writer::ID;
use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::faulty_disk::Fault;
use plasmid_tests::writer::line::Opened;
use plasmid_tests::writer::writes::Load;

use crate::crash::ledger::Ledger;
use crate::crash::moment::Moment;
use crate::crash::writer::Writer;

/// The interval between the peer's rounds.
const ROUND_INTERVAL: Duration = Duration::from_millis(3);

/// The number of acknowledged changes to wait for, unless the [`Moment`] has its own condition.
const WARM_UP: usize = 50;

/// The maximum time for which a process writes.
const MAX_WRITE_TIME: Duration = Duration::from_millis(200);

/// The durability of the writers.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Mode {
    Full,
    Relaxed,
    /// Each process is fully durable or relaxed, at random.
    Mixed,
}

/// A file with its expected contents, its workload and a long-lived peer.
pub(crate) struct Scenario {
    rng: Rng,
    mode: Mode,
    fault: Fault,
    path: PathBuf,
    config: Config,
    load: Load,
    ledger: Ledger,
    peer: Host,
    /// The time that the last process took to open the file.
    opening: Duration,
    /// The number of processes so far.
    processes: u64,
    pub(crate) coverage: Coverage,
}

fn host(id: &[u8], config: &Config) -> Host {
    let process = plasmid_core::Process { generation: 0, nonce: u64::MAX, seed: 0 };
    kit::start(id, process, config.clone())
}

impl Scenario {
    pub(crate) fn new(path: &Path, seed: u64, mode: Mode, fault: Fault) -> Scenario {
        let mut rng = Rng::with_seed(seed);
        let config = Config { state: LocalState { history: rng.bool() }, ..Config::default() };
        // With few keys, the file is replaced often.
        let load = Load {
            keys: rng.u8(2..16),
            value: *rng.choice(&[20, 200, 2000]).expect("a nonempty list"),
        };
        Scenario {
            mode,
            fault,
            path: path.to_owned(),
            load,
            ledger: Ledger::new(config.state.history),
            peer: host(b"peer", &config),
            config,
            opening: Duration::from_millis(10),
            processes: 0,
            coverage: Coverage::new(),
            rng,
        }
    }

    /// Runs one process until it is killed at a random moment or shuts down.
    pub(crate) fn run_process(&mut self) -> Result<(), String> {
        let moment = Moment::random(&mut self.rng, self.opening);
        self.run_process_until(moment)
    }

    fn run_process_until(&mut self, moment: Moment) -> Result<(), String> {
        let is_relaxed = match self.mode {
            Mode::Full => false,
            Mode::Relaxed => true,
            Mode::Mixed => self.rng.bool(),
        };
        let max = if self.rng.bool() { 16 } else { 3 };
        self.processes += 1;
        let args = Args {
            path: self.path.clone(),
            run: self.processes,
            threads: self.rng.u64(1..=max),
            is_relaxed,
            has_history: self.config.state.history,
            load: self.load,
            pause_us: *self.rng.choice(&[0, 0, 200]).expect("a nonempty list"),
            fault: self.fault,
        };
        let context = format!("process {} of {}, {moment:?}", self.processes, self.path.display());
        let mut writer = Writer::start(args);
        let result = catch(|| {
            self.watch(&mut writer, moment);
            self.count("acknowledged changes", writer.acknowledged.len() as u64);
            self.count("sent entries", writer.sent.len() as u64);
            self.ledger.end(writer);
        });
        result.map_err(|error| format!("{context}: {error}"))
    }

    fn count(&mut self, situation: &'static str, times: u64) {
        *self.coverage.entry(situation).or_default() += times;
    }

    fn watch(&mut self, writer: &mut Writer, moment: Moment) {
        let started = Instant::now();
        if let Moment::Opening(time) = moment {
            // The process may or may not open the file within this time.
            while writer.listen(time.saturating_sub(started.elapsed())).is_some() {}
            return self.kill(writer);
        }
        writer.listen(TIMEOUT);
        let opened = writer.opened.expect("the process opens the file");
        self.opening = started.elapsed();
        self.check(writer, opened);
        if let Moment::Open = moment {
            return self.kill(writer);
        }
        writer.process.send("go");
        self.await_moment(writer, moment);
        match moment {
            Moment::Never => return writer.close(),
            Moment::Receiving(time) => {
                writer.send_syn(&mut self.peer);
                thread::sleep(time);
            }
            Moment::Replacing(time) => thread::sleep(time),
            Moment::Closing(time) => {
                writer.is_closing = true;
                writer.process.send("close");
                thread::sleep(time);
            }
            _ => {}
        }
        self.kill(writer);
    }

    /// Copies the recovered map to a new host and checks it against the ledger. Also checks that
    /// the long-lived peer gets in sync.
    fn check(&mut self, writer: &mut Writer, opened: Opened) {
        self.ledger.open(opened);
        writer.is_checked = true;
        let mut newcomer = host(b"newcomer", &self.config);
        writer.sync_peer(&mut newcomer, opened);
        self.ledger.check(newcomer.participant(ID).map(Copy::of).as_ref());
        self.peer.set(b"met", &self.processes.to_le_bytes()).expect("a small value");
        writer.sync_peer(&mut self.peer, opened);
    }

    /// Gossips with the writing process until `moment` has come.
    fn await_moment(&mut self, writer: &mut Writer, moment: Moment) {
        let started = Instant::now();
        let mut last_round = started;
        loop {
            let now = Instant::now();
            let is_time = match moment {
                Moment::Acknowledged(count) => writer.acknowledged.len() >= count,
                Moment::Writing(time) => now >= started + time,
                Moment::Replacing(_) => self.is_replacing(),
                _ => writer.acknowledged.len() >= WARM_UP,
            };
            // The moment may never come.
            if is_time || now > started + MAX_WRITE_TIME {
                return;
            }
            if now >= last_round + ROUND_INTERVAL && !matches!(moment, Moment::Replacing(_)) {
                last_round = now;
                writer.gossip(&mut self.peer);
            }
            writer.listen(Duration::from_micros(50).saturating_sub(now.elapsed()));
        }
    }

    /// Returns whether the temporary file that will replace the state file exists.
    fn is_replacing(&self) -> bool {
        let mut name = self.path.clone().into_os_string();
        name.push(".plasmid-new");
        Path::new(&name).exists()
    }

    fn kill(&mut self, writer: &mut Writer) {
        writer.kill();
        if let (Some(opened), false) = (writer.opened, writer.is_checked) {
            self.ledger.open(opened);
        }
        self.count("kills", 1);
        self.count("kills while opening", u64::from(writer.opened.is_none()));
        self.count("kills while replacing", u64::from(self.is_replacing()));
        self.count("kills while closing", u64::from(writer.is_closing && !writer.is_closed));
    }

    /// Runs two more processes to a clean shutdown. The first checks recovery from the last kill,
    /// and the second recovery from a clean shutdown.
    pub(crate) fn end(mut self) -> Result<Coverage, String> {
        self.mode = Mode::Full;
        for _ in 0..2 {
            self.run_process_until(Moment::Never)?;
        }
        self.count("processes", self.processes - 2);
        self.count("new generations", self.ledger.generations);
        self.count("changes that relaxed hosts lost", self.ledger.lost);
        Ok(self.coverage)
    }
}

/// Creates an empty temporary directory.
pub(crate) fn directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("killed").join(name);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).expect("a writable directory");
    directory
}
