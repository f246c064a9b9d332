//! Tests the failure detector while some nodes are repeatedly suspended or starved of CPU time.

use std::thread;
use std::time::{Duration, Instant};

use fastrand::Rng;
use nix::sys::signal::Signal;
use plasmid_tests::seeds::number;

use crate::cluster::{Cluster, assert_none_failed, fault_duration};

const NODES: usize = 50;
/// The number of nodes that are repeatedly suspended for one to twelve seconds.
const STOPPING: usize = 8;
/// The number of nodes that run for only 5 of each 100 milliseconds.
const SLOW: usize = 8;

const RUN: Duration = Duration::from_millis(5);
const WAIT: Duration = Duration::from_millis(95);

#[test]
fn healthy_nodes_never_mark_each_other_as_failed() {
    let Some(fault) = fault_duration() else { return };
    let mut cluster = Cluster::new("busy");
    for number in 0..NODES {
        cluster.start(&format!("node-{number:02}"), &[]);
    }
    cluster.write();
    cluster.wait_converged();

    let (stopping, others) = cluster.processes.split_at_mut(STOPPING);
    let (slow, healthy) = others.split_at_mut(SLOW);
    let mut rng = Rng::with_seed(number("SEED", 1));
    let start = Instant::now();
    // For each process in `stopping`: whether it is suspended, and when that next changes.
    let mut stops = [(false, start); STOPPING];
    while start.elapsed() < 3 * fault {
        slow.iter().for_each(|process| process.signal(Signal::SIGCONT));
        thread::sleep(RUN);
        slow.iter().for_each(|process| process.signal(Signal::SIGSTOP));
        thread::sleep(WAIT);
        let now = Instant::now();
        for (process, (is_stopped, until)) in stopping.iter().zip(&mut stops) {
            if *until <= now {
                *is_stopped = !*is_stopped;
                process.signal(if *is_stopped { Signal::SIGSTOP } else { Signal::SIGCONT });
                let longest = if *is_stopped { 12_000 } else { 3_000 };
                *until = now + Duration::from_millis(rng.u64(1_000..=longest));
            }
        }
    }
    stopping.iter().chain(&*slow).for_each(|process| process.signal(Signal::SIGCONT));

    assert_none_failed(healthy);
    cluster.write();
    cluster.wait_converged();
}
