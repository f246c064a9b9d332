//! The processes of one machine on the fake disk, and the random steps of their lives.
//!
//! Any step can also come between two calls that another step makes on the disk. So processes
//! race, are killed, and lose their power or their files at every moment. Each step checks its own
//! result.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Process, persist};

use crate::error::{Error, FileError};
use crate::host::Host;
use crate::node::simulation::storage_model::{Model, Writes, raise, replaced};
use crate::store::data_dir::DataDir;
use crate::store::disk::FileDisk;
use crate::store::durable_state::DurableState;
use crate::store::open_store::Store;
use crate::sys::fake_disk::{FakeDisk, Manners, SavedFile};
use crate::sys::file_system::{FileSystem as _, with_suffix};

pub(super) const DAY: Duration = Duration::from_secs(86_400);

/// The data directory, or the directory of the state file.
const DIRECTORY: &str = "/var/data";
pub(super) const STATE: &str = "/var/data/state";
pub(super) const LOCK: &str = "/var/data/state.plasmid-lock";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Storage {
    Directory,
    /// A directory whose hosts remember only two deletes. That leaves no room for totals.
    ForgetfulDirectory,
    StateFile,
}

/// A process with an open host.
pub(super) struct Worker {
    pub(super) disk: FakeDisk,
    pub(super) host: Host,
    /// The writes that this process has read at its start, or saved since.
    saved: Writes,
    /// The number of records of the ring that it has read.
    pulled: usize,
    /// The number of [disturbances](Search::disturb) whose damage this process has repaired.
    repaired: u64,
    /// The number of its last write, which sets its clock.
    time: Arc<AtomicU64>,
}

impl Worker {
    /// Starts the process with this `number` on a disk.
    pub(super) fn start(disk: FakeDisk, storage: Storage, number: u64) -> Result<Worker, Error> {
        let process = Process { generation: number, nonce: number, seed: number };
        let mut config = Config::default();
        let fs = Arc::new(disk.clone());
        if storage == Storage::ForgetfulDirectory {
            config.remembered = 2;
        }
        let time = Arc::new(AtomicU64::new(number));
        let host = if storage == Storage::StateFile {
            let file = FileDisk::open_on(fs, Path::new(STATE))?;
            Host::open("a", config, DurableState::on(file).with_process(process))?
        } else {
            let host = Host::from(plasmid_core::Host::new(&number.to_be_bytes(), process, config)?);
            // Only nodes have a data directory. Unlike other hosts, they always store their ledger.
            let time = Arc::clone(&time);
            host.follow_clock(Arc::new(move || time_of(time.load(Ordering::Relaxed))))?;
            let (dir, _) = DataDir::open(fs, Path::new(DIRECTORY), host.lock())?;
            host.node_parts().data_dir.get_or_init(|| dir);
            host
        };
        host.keep_warnings();
        Ok(Worker { disk, host, saved: Writes::new(), pulled: 0, repaired: 0, time })
    }

    /// Does what a node does each second.
    pub(super) fn sync(&self) -> Result<(), Error> {
        match self.host.node_parts().data_dir() {
            Some(dir) => dir.maintain(self.host.lock()).map(drop),
            None => self.host.with_store(Store::maintain),
        }
    }

    /// Takes in the writes of the other processes, without saving them.
    fn pull(&mut self, ring: &[Vec<u8>]) {
        for records in &ring[self.pulled..] {
            let taken = self.host.lock().write(|host| persist::salvage_shared(host, records));
            taken.expect("no panic").expect("valid records");
        }
        self.pulled = ring.len();
    }

    /// The keys and the totals of the host, each with the number of its write.
    pub(super) fn found(&self) -> Writes {
        let mut found = Writes::new();
        let totals = self.host.totals("hits/");
        for (key, value) in self.host.shared().entries().expect("no panic") {
            if key.starts_with(b"key") {
                let number = u64::from_le_bytes(*value.first_chunk().expect("a number"));
                found.insert(String::from_utf8_lossy(&key).into(), number);
            }
        }
        for name in totals.names().expect("no panic") {
            let number = totals.get(&name).expect("no overflow") as u64;
            found.insert(String::from_utf8_lossy(&name).into(), number);
        }
        found
    }

    /// The slot that has added to the total `name`. The key of a pack ends with it and four digits.
    pub(super) fn slot_of(&self, name: &str) -> Option<String> {
        let mut keys = self.host.shared().entries().expect("no panic").into_iter();
        let (key, _) = keys.find(|(_, value)| String::from_utf8_lossy(value).contains(name))?;
        Some(String::from_utf8_lossy(&key[..key.len() - 4]).into())
    }
}

fn time_of(number: u64) -> Duration {
    Duration::from_secs(1_800_000_000 + number)
}

#[derive(Clone)]
pub(super) struct Search {
    pub(super) disk: FakeDisk,
    pub(super) storage: Storage,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) rng: Rng,
    pub(super) model: Model,
    /// The processes that are not within a step.
    pub(super) idle: Vec<Worker>,
    /// The disks of all processes that were started.
    started: Vec<FakeDisk>,
    /// The most processes that have run at once.
    pub(super) most: usize,
    /// Each backup, with the writes that it must have.
    pub(super) backups: Vec<(Vec<SavedFile>, Writes)>,
    /// Whether a process gets the writes of the others before each step.
    has_ring: bool,
    ring: Vec<Vec<u8>>,
    /// The number of records of the ring that a new process does not get.
    ring_start: usize,
    /// Whether the disk may refuse a call.
    has_fault: bool,
    /// How often another program has removed or replaced files.
    disturbances: u64,
    /// How many files of slots it has moved away and then put back.
    pub(super) returned_slots: usize,
    /// The number of the last write or process. It is also the time, in seconds.
    number: u64,
}

impl Search {
    pub(super) fn new(storage: Storage, manners: Manners, seed: u64) -> Search {
        let mut rng = Rng::with_seed(seed);
        let has_ring = storage != Storage::StateFile && rng.bool();
        let allows_unseen_values = storage == Storage::ForgetfulDirectory && !has_ring;
        let model = Model { allows_unseen_values, ..Model::default() };
        let state = State { has_ring, rng, model, ..State::default() };
        Search { disk: FakeDisk::new(manners, seed), storage, state: Arc::new(Mutex::new(state)) }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no step has panicked")
    }

    pub(super) fn below(&self, end: usize) -> usize {
        self.state().rng.usize(..end)
    }

    pub(super) fn next_number(&self) -> u64 {
        let mut state = self.state();
        state.number += 1;
        state.number
    }

    fn disturbances(&self) -> u64 {
        self.state().disturbances
    }

    fn running(&self) -> usize {
        self.state().started.iter().filter(|disk| disk.is_alive()).count()
    }

    /// Runs random steps, and others within them. The disk works again afterwards.
    pub(super) fn run(&self, steps: usize) {
        let search = self.clone();
        let rarity = [8, 40, 200][self.below(3)];
        self.disk.set_hook(Some(Box::new(move || {
            if search.below(rarity) == 0 {
                search.step();
            }
        })));
        for _ in 0..steps {
            self.skip_ring();
            match self.below(80) {
                0..4 => self.restore(),
                4 => self.overwrite_state(),
                _ => self.step(),
            }
        }
        self.disk.set_hook(None);
        self.mend_disk();
        self.skip_ring();
        self.state().has_ring = false;
    }

    /// Keeps the writes so far from the processes that start later. Only the disk gives them those.
    fn skip_ring(&self) {
        let mut state = self.state();
        state.ring_start = state.ring.len();
    }

    fn step(&self) {
        match self.below(42) {
            0..6 if self.running() < 4 => self.start(),
            0..16 => self.with_worker(Search::write),
            16..23 if self.storage == Storage::ForgetfulDirectory => {
                self.with_worker(Search::write)
            }
            16..23 => self.with_worker(|search, worker| _ = search.add(worker, DAY)),
            23..28 => self.with_worker(Search::sync),
            28..31 => self.with_worker(Search::close),
            31..33 => self.kill(),
            33 => self.cut_power(),
            34 => self.disk.sync_all(),
            35 => self.back_up(),
            36 => self.break_disk(),
            37..39 => self.disturb(),
            _ => self.mend_disk(),
        }
    }

    pub(super) fn cut_power(&self) {
        self.disk.cut_power();
        let model = &mut self.state().model;
        model.saved.clone_from(&model.synced);
    }

    pub(super) fn back_up(&self) {
        let mut state = self.state();
        let backup = (self.disk.backup(), state.model.saved.clone());
        state.backups.push(backup);
    }

    /// Removes, renames or replaces files as a clean-up job or an operator does.
    pub(super) fn disturb(&self) {
        let files = self.disk.backup();
        let Some(file) = self.state().rng.choice(&files) else { return };
        let path = &*file.path;
        let mut keeps_data = path == LOCK || path.extension().is_some_and(|it| it == "slot");
        // Not every platform can replace an open file, so a rename can fail.
        match self.below(6) {
            _ if path.extension().is_some_and(|it| it == "old") => {
                let _ = self.disk.rename(path, &path.with_extension(""));
                // Otherwise a power cut could move the file away again, after the next writes.
                self.disk.sync_names(Path::new(DIRECTORY));
                self.state().returned_slots +=
                    usize::from(path.to_string_lossy().contains(".slot"));
            }
            0 | 1 => self.disk.remove(path).expect("a file"),
            2 | 3 => _ = self.disk.rename(path, &with_suffix(path, ".old")),
            4 => {
                files.iter().for_each(|file| self.disk.remove(&file.path).expect("a file"));
                keeps_data = false;
            }
            _ => {
                self.disk.remove_directory(Path::new(DIRECTORY));
                keeps_data = false;
            }
        }
        self.on_disturbance(keeps_data);
    }

    /// Copies the state file of the last backup over the present one, as `cp` does.
    pub(super) fn overwrite_state(&self) {
        let Some((backup, _)) = self.state().backups.last().cloned() else { return };
        if let Some(file) = backup.iter().find(|file| file.path == Path::new(STATE)) {
            self.disk.restore(file);
            self.disk.sync_all();
            self.on_disturbance(false);
        }
    }

    /// Unless the disturbance `keeps_data`, only the running processes still have their writes.
    fn on_disturbance(&self, keeps_data: bool) {
        let mut state = self.state();
        state.disturbances += 1;
        if !keeps_data {
            state.model.saved.clear();
            state.model.synced.clear();
        }
    }

    pub(super) fn break_disk(&self) {
        self.state().has_fault = true;
        match self.below(4) {
            0 => self.disk.set_free_bytes(Some(0)),
            1 => self.disk.set_free_bytes(Some(self.below(200_000) as u64)),
            _ => self.disk.fail_in(Some(self.below(20) as u32)),
        }
    }

    pub(super) fn mend_disk(&self) {
        self.disk.fail_in(None);
        self.disk.set_free_bytes(None);
    }

    /// Starts a process, which must have all saved writes.
    pub(super) fn start(&self) {
        let disk = self.disk.spawn();
        let due = self.state().model.saved.clone();
        self.state().started.push(disk.clone());
        let running = self.running();
        let most = self.state().most;
        self.state().most = most.max(running);
        if self.storage == Storage::StateFile && self.disk.stat(Path::new(DIRECTORY)).is_err() {
            // A program creates the directory, and does not make its name durable.
            self.disk.create_dir_all(Path::new(DIRECTORY)).expect("a working disk");
        }
        let disturbances = self.disturbances();
        let started = Worker::start(disk.clone(), self.storage, self.next_number());
        let is_disturbed = self.disturbances() > disturbances;
        // Excuse: The last copy.
        let due = if is_disturbed { Writes::new() } else { due };
        match started {
            _ if !disk.is_alive() => {}
            Ok(mut worker) => {
                let dir = worker.host.node_parts().data_dir();
                // The process has reported that it could not read a file.
                if dir.is_some() && disk.has_failed() {
                    return disk.kill();
                }
                self.state().model.check(&worker.found(), &due);
                // A host gives its file up after an I/O error.
                let has_file = |it: &Worker| {
                    it.disk.is_alive() && !it.disk.has_failed() && it.repaired == disturbances
                };
                let has_sibling = !is_disturbed && self.state().idle.iter().any(has_file);
                assert!(dir.is_some() || !has_sibling, "two hosts have one file");
                worker.repaired = disturbances;
                worker.saved = due;
                worker.pulled = self.state().ring_start;
                self.state().idle.push(worker);
            }
            Err(error) => {
                let is_in_use = matches!(error, Error::File { error: FileError::InUse, .. });
                // A directory opens even on a full volume.
                let lacks_room = self.storage == Storage::StateFile && error.is_shortage();
                // A host that has lost its lock file still has the state file open.
                let is_held = self.disk.manners() == Manners::WindowsOnShare
                    && error.io_kind() == Some(ErrorKind::PermissionDenied)
                    && running > 1;
                let has_excuse = is_in_use || lacks_room || is_held || is_disturbed;
                assert!(has_excuse || disk.has_failed(), "{error}");
                disk.kill();
            }
        }
    }

    /// Lets a random process take a step. It is not idle meanwhile.
    pub(super) fn with_worker(&self, step: impl FnOnce(&Search, &mut Worker)) {
        let mut state = self.state();
        let (alive, ended) =
            std::mem::take(&mut state.idle).into_iter().partition(|it| it.disk.is_alive());
        let count = Vec::len(&alive);
        state.idle = alive;
        let at = state.rng.usize(..count.max(1));
        let worker = (count > 0).then(|| state.idle.swap_remove(at));
        drop(state);
        drop::<Vec<Worker>>(ended);
        if let Some(mut worker) = worker {
            worker.pull(&self.state().ring);
            step(self, &mut worker);
            self.state().idle.push(worker);
        }
    }

    /// Whether a call has succeeded. Only a fault, a disturbance or the end of its process excuses
    /// an error.
    fn has_succeeded<T>(&self, worker: &Worker, result: &Result<T, Error>) -> bool {
        if let Err(error) = result {
            let is_disturbed = self.disturbances() > worker.repaired;
            assert!(self.state().has_fault || is_disturbed || !worker.disk.is_alive(), "{error}");
        }
        result.is_ok() && worker.disk.is_alive()
    }

    /// Sets or deletes a key. Large values make the files be replaced.
    fn write(&self, worker: &mut Worker) {
        let key = format!("key{}", self.below(6));
        let number = self.next_number();
        let value = number.to_le_bytes().repeat([1, 100, 3_000][self.below(3)]);
        let is_delete = self.below(3) == 0;
        // Only a node writes the delete of a key that it lacks. A set in the same moment makes the
        // ledger cover all earlier values of the key, even those that the process has missed.
        let sets_first = self.storage == Storage::StateFile || self.state().has_ring;
        if is_delete {
            self.state().model.deleted.insert(key.clone(), number);
        }
        self.change(worker, &key, number, |host| {
            if !is_delete || sets_first {
                host.set_shared(key.as_bytes(), &value, None)?;
            }
            if is_delete { host.delete_shared(key.as_bytes()).map(drop) } else { Ok(()) }
        });
    }

    /// Adds to a new total, and returns the slot of the process. The process must have all earlier
    /// adds of that slot.
    pub(super) fn add(&self, worker: &mut Worker, ttl: Duration) -> Option<String> {
        let number = self.next_number();
        let name = format!("add{number}.");
        self.change(worker, &name, number, |host| {
            host.add_to_total(b"hits/", name.as_bytes(), number as i64, ttl).map(drop)
        });
        if !worker.disk.is_alive() {
            return None;
        }
        let slot = worker.slot_of(&name)?;
        let found = worker.found();
        let model = &mut self.state().model;
        let adds = model.slots.entry(slot.clone()).or_default();
        let missing = adds.iter().find(|add| !found.contains_key(*add));
        assert_eq!(missing, None, "a process continues a slot without all its adds");
        if ttl == DAY {
            adds.push(name);
        } else {
            for writes in [&mut model.saved, &mut model.synced, &mut worker.saved] {
                writes.remove(&name);
            }
        }
        Some(slot)
    }

    /// Makes the write with this `number`, and passes it on to the other processes.
    fn change(
        &self,
        worker: &mut Worker,
        key: &str,
        number: u64,
        write: impl FnOnce(&mut plasmid_core::Host) -> Result<(), plasmid_core::Error>,
    ) {
        let mut writes = Writes::from([(key.into(), number)]);
        if let Some(held) = worker.found().get(key) {
            writes.insert(replaced(key, *held), number);
        }
        let disturbances = self.disturbances();
        worker.time.store(number, Ordering::Relaxed);
        let result = worker.host.change(|host| {
            host.tick(time_of(number));
            let mut position = persist::SharedPosition::now(host);
            write(host).expect("a valid write");
            let mut state = self.state();
            if state.has_ring {
                state.ring.extend(persist::shared_since(host, &mut position));
                worker.pulled = state.ring.len();
            }
        });
        if !self.has_succeeded(worker, &result) {
            return;
        }
        raise(&mut worker.saved, &writes);
        if self.storage == Storage::StateFile {
            self.on_synced(worker, disturbances);
        } else if worker.repaired == self.disturbances() {
            raise(&mut self.state().model.saved, &writes);
        }
    }

    /// Records that a process has made its writes durable, in a call that began after this many
    /// `disturbances`.
    fn on_synced(&self, worker: &mut Worker, disturbances: u64) {
        worker.repaired = disturbances;
        let mut state = self.state();
        if state.disturbances == disturbances {
            raise(&mut state.model.saved, &worker.saved);
            raise(&mut state.model.synced, &worker.saved);
        }
    }

    pub(super) fn sync(&self, worker: &mut Worker) {
        let disturbances = self.disturbances();
        if self.has_succeeded(worker, &worker.sync()) {
            self.on_synced(worker, disturbances);
        }
    }

    pub(super) fn close(&self, worker: &mut Worker) {
        let has_written = worker.host.read(|host| host.shared_write_count() > 0) == Ok(true);
        let stores_all = has_written || self.storage == Storage::StateFile;
        let disturbances = self.disturbances();
        if self.has_succeeded(worker, &worker.host.close()) && stores_all {
            self.on_synced(worker, disturbances);
        }
        worker.disk.kill();
    }

    /// Kills a process, even one that is within a step.
    fn kill(&self) {
        let state = &mut *self.state();
        state.started.retain(FakeDisk::is_alive);
        state.rng.choice(&state.started).into_iter().for_each(FakeDisk::kill);
    }

    pub(super) fn end_all(&self, closes: bool) {
        let workers = std::mem::take(&mut self.state().idle);
        for mut worker in workers {
            if closes && worker.disk.is_alive() {
                self.close(&mut worker);
            }
            worker.disk.kill();
        }
    }

    /// Puts a backup back in one of the ways of the usual tools, after all processes have ended.
    pub(super) fn restore(&self) {
        let count = self.state().backups.len();
        if count == 0 {
            return;
        }
        // A process can start within the end of another one.
        while self.running() > 0 {
            self.end_all(self.below(2) == 0);
        }
        let at = count - 1 - self.below(count.min(2)) * self.below(2);
        let (backup, writes) = self.state().backups[at].clone();
        let [keeps_times, is_in_place, skips_unchanged, only_data] =
            [(); 4].map(|()| self.below(2) == 0);
        let is_data = |it: &SavedFile| it.path.extension().is_none_or(|it| it == "keys");
        let is_chosen = |it: &&SavedFile| is_data(it) || !only_data;
        let present = self.disk.backup();
        for file in present.iter().filter(is_chosen) {
            let is_unchanged = skips_unchanged && backup.contains(file);
            let is_overwritten = is_in_place && backup.iter().any(|it| it.path == file.path);
            if !is_unchanged && !is_overwritten {
                self.disk.remove(&file.path).expect("a file");
            }
        }
        for file in backup.iter().filter(is_chosen) {
            if !(skips_unchanged && present.contains(file)) {
                let modified = if keeps_times { file.modified } else { None };
                self.disk.restore(&SavedFile { modified, ..file.clone() });
            }
        }
        self.disk.sync_all();
        let model = &mut self.state().model;
        model.saved = writes.clone();
        model.synced = writes;
    }
}
