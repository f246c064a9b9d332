//! A shortage of space or descriptors passes, and the host then writes again by itself.

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use fastrand::Rng;
use plasmid::{Config, Disk, DurableState, Error, Host, Node, NodeOptions};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::kit::process;

use crate::durable::common::{entries, file_number, in_memory, meet, open, reached};

const START: Duration = Duration::from_secs(500_000 * 3600);
const ALWAYS: Range<u64> = 0..u64::MAX;

/// A simulated disk on which chosen calls meet a shortage.
#[derive(Clone, Debug, Default)]
struct ShortDisk {
    disk: SimDisk,
    plan: Arc<Mutex<Plan>>,
}

#[derive(Debug, Default)]
struct Plan {
    /// The number of calls so far.
    calls: u64,
    /// The numbers of the calls that fail.
    failing: Vec<Range<u64>>,
    /// The number of the call from which on all calls fail without any effect.
    stop: Option<u64>,
    /// Whether only `create` fails, as in a process without descriptors.
    only_create: bool,
    cannot_resume: bool,
    /// The names of the calls that have failed.
    failed: Vec<&'static str>,
}

impl ShortDisk {
    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.plan.lock().expect("no thread has panicked")
    }

    fn fail(&self, calls: Range<u64>) {
        self.plan().failing.push(calls);
    }

    fn free(&self) {
        self.plan().failing.clear();
    }

    fn open(&self, is_relaxed: bool) -> Host {
        let state = DurableState::on(self.clone()).with_process(process(1, 1));
        let state = if is_relaxed { state.relaxed() } else { state };
        // The host writes before its first tick on purpose.
        let host = Host::open("a", Config::default(), state);
        host.inspect(Host::keep_warnings).expect("the file opens")
    }

    /// Runs one call. If it is to fail, the simulated disk has `faults` during the call.
    fn call(
        &mut self,
        name: &'static str,
        faults: Faults,
        work: impl FnOnce(&mut SimDisk) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut plan = self.plan.lock().expect("no thread has panicked");
        let call = plan.calls;
        plan.calls += 1;
        if plan.stop.is_some_and(|stop| call >= stop) {
            return Err(io::Error::other("the power has failed"));
        }
        let is_due = plan.failing.iter().any(|calls| calls.contains(&call));
        if !is_due || plan.only_create && name != "create" {
            return work(&mut self.disk);
        }
        plan.failed.push(name);
        self.disk.set_faults(faults);
        let _ = work(&mut self.disk);
        self.disk.set_faults(Faults::default());
        Err(io::ErrorKind::StorageFull.into())
    }

    /// Faults with which a failing call has no effect, or all of its effect, by turns.
    fn all_or_nothing(&self) -> Faults {
        Faults {
            stop: self.plan().failed.len().is_multiple_of(2).then_some(0),
            ..Faults::default()
        }
    }
}

impl Disk for ShortDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.disk.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.call("create", self.all_or_nothing(), SimDisk::create)
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        // A failing write stores half of its bytes, or all of them.
        let is_torn = self.plan().failed.len().is_multiple_of(2);
        let write = is_torn.then_some((0, io::ErrorKind::StorageFull));
        self.call("write", Faults { write, ..Faults::default() }, |disk| disk.write(at, bytes))
    }

    fn sync(&mut self) -> io::Result<()> {
        self.call("sync", Faults { sync: Some(0), ..Faults::default() }, SimDisk::sync)
    }

    fn replace(&mut self) -> io::Result<()> {
        self.call("replace", self.all_or_nothing(), SimDisk::replace)
    }

    fn resume(&mut self) -> bool {
        let can_resume = !self.plan().cannot_resume;
        can_resume && self.disk.resume()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        self.call("sync_place", self.all_or_nothing(), SimDisk::sync_place)
    }
}

/// The number of steps of the workload. The file is rewritten once within them.
const STEPS: u8 = 6;

/// Runs the workload under `plan`, cuts the power, and checks the file. Returns the plan as it is
/// at the end of the workload.
fn run(plan: Plan, is_relaxed: bool, seed: u64) -> Plan {
    let disk = ShortDisk::default();
    let host = disk.open(is_relaxed);
    let peer = in_memory("b", process(1, 50), Config::default());
    let context = format!("{plan:?}, relaxed: {is_relaxed}, seed: {seed}");
    *disk.plan() = plan;
    // The step that got each version, and the steps that the host has confirmed as durable.
    let (mut versions, mut confirmed) = (BTreeMap::new(), Vec::new());
    let mut step = |n: u8| {
        let stored = host.change(|host| {
            let version = host.set(&[n], &[n]).expect("within the limits");
            assert_eq!(versions.insert(version, n), None, "a version is reused: {context}");
            host.set_shared(&[n], &[n], None).expect("within the limits");
            host.set(b"large", &[n; 14_000]).expect("within the limits");
        });
        peer.set([n], [n]).expect("within the limits");
        meet(&host, &peer, 1 << 16);
        if stored.is_err() {
            assert_eq!(peer.get_from("a", [n]), Ok(None), "a failed write is visible: {context}");
        }
        let ticked = host.tick_at(START + Duration::from_secs(3) * u32::from(n));
        if stored.is_ok() && (!is_relaxed || ticked.is_ok()) {
            confirmed.push(n);
        }
        stored.and(ticked)
    };
    (0..STEPS).for_each(|n| drop(step(n)));
    let plan = std::mem::take(&mut *disk.plan());
    if plan.stop.is_none() {
        assert_eq!(step(STEPS + 2), Ok(()), "the host has not recovered: {context}");
    }
    disk.disk.cut_power(&mut Rng::with_seed(seed));
    drop(host);

    let host = open(&disk.disk, 2);
    for n in confirmed {
        assert_eq!(host.get([n]), Ok(Some(vec![n])), "{context}");
        assert_eq!(host.shared().get([n]), Ok(Some(vec![n])), "{context}");
    }
    for (version, key, _) in entries(&host, b"a").into_iter().filter(|one| one.1 != b"large") {
        assert_eq!(versions.get(&version), key.first(), "{context}");
    }
    let is_ahead = reached(&peer, b"a") > reached(&host, b"a");
    assert!(!is_ahead, "the peer has seen a lost write: {context}");
    if plan.stop.is_none() {
        assert_eq!(entries(&host, b"b"), entries(&peer, b"b"), "a copy has a gap: {context}");
    }
    plan
}

/// One shortage starts at each call in turn, and a second one at each call of the recovery.
#[test]
fn the_host_recovers_from_a_shortage_at_any_step() {
    for is_relaxed in [false, true] {
        let mut failed = Vec::new();
        for first in 0..run(Plan::default(), is_relaxed, 0).calls {
            for second in first..first + 12 {
                let failing = vec![first..first + 1, second..second + 1 + first % 3];
                let plan = Plan { failing, cannot_resume: second % 4 == 0, ..Plan::default() };
                failed.append(&mut run(plan, is_relaxed, second).failed);
            }
        }
        failed.sort_unstable();
        failed.dedup();
        assert_eq!(failed, ["create", "replace", "sync", "sync_place", "write"]);
    }
}

#[test]
fn a_power_cut_at_any_step_of_a_recovery_loses_nothing() {
    for is_relaxed in [false, true] {
        for first in 0..run(Plan::default(), is_relaxed, 0).calls {
            for stop in first + 1..first + 14 {
                let failing = std::iter::once(first..first + 1).collect();
                run(Plan { failing, stop: Some(stop), ..Plan::default() }, is_relaxed, stop);
            }
        }
    }
}

#[test]
fn only_the_write_that_met_the_shortage_appears_later() {
    let disk = ShortDisk::default();
    let host = disk.open(false);
    let number = file_number(&disk.disk);
    disk.fail(ALWAYS);
    let error = host.set("first", "1").expect_err("the disk is full");
    assert!(error.to_string().ends_with("the disk is full; free some space"), "{error}");
    assert_eq!(host.set("second", "2"), Err(error.clone()));
    assert_eq!((host.tick_at(START), host.get("first")), (Err(error), Ok(None)));
    disk.free();
    assert_eq!(host.set("third", "3"), Ok(2));
    assert_eq!((host.get("first"), host.get("second")), (Ok(Some(b"1".to_vec())), Ok(None)));
    assert_eq!(file_number(&disk.disk), number, "the recovery needs no room for a second file");
}

#[test]
fn writes_go_on_while_no_new_file_can_be_created() {
    let disk = ShortDisk::default();
    let host = disk.open(false);
    let number = file_number(&disk.disk);
    disk.plan().only_create = true;
    disk.fail(ALWAYS);
    for n in 0..200 {
        host.set("k", [n; 1000]).expect("the old file works");
    }
    let attempts = disk.plan().failed.len();
    assert!((1..10).contains(&attempts), "{attempts} attempts");
    disk.free();
    host.tick_at(START).expect("the disk works");
    assert!(file_number(&disk.disk) > number);
}

#[test]
fn a_close_during_a_shortage_fails_and_is_final() {
    let disk = ShortDisk::default();
    let host = disk.open(true);
    host.set("k", "1").expect("within the limits");
    disk.fail(ALWAYS);
    assert!(matches!(host.close(), Err(Error::File { .. })));
    disk.free();
    assert_eq!(host.set("k", "2"), Err(Error::Closed));
}

#[test]
fn a_node_reports_a_shortage_for_as_long_as_it_lasts() {
    let disk = ShortDisk::default();
    let (state, listen) = (Some(DurableState::on(disk.clone())), Some(String::new()));
    let options = NodeOptions { state, listen, ..NodeOptions::default() };
    let node = Node::start(format!("shortage-{}", std::process::id()), options).expect("a node");
    let problems = || {
        let report = node.report().expect("a usable host");
        let report: serde_json::Value = serde_json::from_str(&report).expect("JSON");
        report["problems"].to_string()
    };
    disk.fail(ALWAYS);
    node.host().set("k", "1").expect_err("the disk is full");
    assert!(problems().contains("the disk is full"), "{}", problems());
    let logged = node.events(0, Duration::from_secs(30));
    assert!(logged[0].text.contains("the disk is full"), "{logged:?}");
    disk.free();
    let logged = node.events(logged[0].number, Duration::from_secs(30));
    assert_eq!(logged[0].text, "the state file works again");
    assert!(!problems().contains("the disk is full"), "{}", problems());
    assert_eq!(node.host().get("k"), Ok(Some(b"1".to_vec())));
}
