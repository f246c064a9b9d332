//! Runs blocking jobs on a limited number of threads.

use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::failure::{Failure, Result};

/// Calls `work` for each job, and returns what the calls send. The channel closes after the last
/// job. The threads are detached, so that a silent peer cannot delay the end of the command.
pub(crate) fn run<J: Send + 'static, R: Send + 'static>(
    jobs: Vec<J>,
    max_threads: usize,
    work: impl Fn(J, &Sender<R>) + Send + Sync + 'static,
) -> Result<Receiver<R>> {
    let (sender, receiver) = channel();
    let threads = jobs.len().min(max_threads);
    let shared = Arc::new((Mutex::new(jobs.into_iter()), work));
    for started in 0..threads {
        let shared = shared.clone();
        let sender = sender.clone();
        let spawned = thread::Builder::new().spawn(move || {
            let (jobs, work) = &*shared;
            let next = || jobs.lock().ok()?.next();
            while let Some(job) = next() {
                work(job, &sender);
            }
        });
        match spawned {
            Ok(_) => {}
            Err(_) if started > 0 => break,
            Err(error) => return Err(Failure::usage(format!("cannot start a thread: {error}"))),
        }
    }
    Ok(receiver)
}
