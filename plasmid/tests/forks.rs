//! Tests of hosts that are inherited through a fork. This file has only one test, because the fork
//! counter is global to the process.

use std::fs;
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use plasmid::{Config, DurableState, Error, Filter, Host, Mode, Process, Rounds};

/// Runs `work` while another thread holds the host's read lock. In a real child, that lock would
/// never be released, so `work` must not block on it.
fn while_in_use(host: &Host, work: impl FnOnce()) {
    let ((started, begins), (done, ends)) = (channel(), channel::<()>());
    thread::scope(|scope| {
        scope.spawn(move || {
            let use_it = |_: &plasmid::core::Host| {
                started.send(()).expect("the test waits for this");
                // Time out, so that the test fails instead of hanging if `work` blocks.
                let _ = ends.recv_timeout(Duration::from_secs(60));
            };
            host.read(use_it).expect("a host");
        });
        begins.recv().expect("the thread uses the host");
        work();
        drop(done);
    });
}

#[test]
fn a_child_only_reads_the_hosts_of_its_parent() {
    let directory = std::env::temp_dir().join(format!("plasmid-forks-{}", std::process::id()));
    fs::create_dir_all(&directory).expect("a directory");
    let path = directory.join("state");
    let open = |nonce| {
        let process = Process { generation: 1, nonce, seed: nonce };
        let state = DurableState::new(&path).relaxed().with_process(process);
        Host::open("a", Config::default(), state).expect("the file opens")
    };
    let parents = [Host::new("a", Config::default()).expect("a host"), open(1)];
    let (mut streams, mut news) = (Vec::new(), Vec::new());
    for host in &parents {
        host.set("k", "v").expect("within the limits");
        streams.push(host.create_stream(Rounds::One, Mode::Pull).expect("a host"));
        news.push(host.news().expect("a pipe"));
    }
    parents[1].tick().expect("a working disk");

    #[cfg(unix)]
    let descriptor = std::os::fd::AsRawFd::as_raw_fd(&news[0]);

    plasmid::was_forked();
    for ((host, stream), news) in parents.iter().zip(&mut streams).zip(&news) {
        assert_eq!(host.get("k"), Ok(Some(b"v".to_vec())));
        let changes = || host.changes(None, 100, Filter::default()).map(|changes| changes.len());
        assert_eq!(changes(), Ok(2));
        while_in_use(host, || assert_eq!(changes(), Err(Error::Forked)));
        assert_eq!(host.set("k", "w"), Err(Error::Forked));
        assert_eq!(host.tick(), Err(Error::Forked));
        assert_eq!(host.initiate(1200), Err(Error::Forked));
        assert_eq!(host.receive(&[1], 1200).map(drop), Err(Error::Forked));
        assert_eq!(stream.transmit(1200), Err(Error::Forked));
        assert_eq!(news.wait(None), Err(Error::Forked));
        assert_eq!(host.wait_seen(None, None, Duration::MAX), Err(Error::Forked));
        assert_eq!(host.close(), Err(Error::Forked));
    }
    let child = Host::new("b", Config::default()).expect("a host");
    assert_eq!(child.set("k", "v"), Ok(1));

    // Dropping the host in the child must not close the parent's file. A relaxed host starts a new
    // generation only if its file was not closed, so check the generation.
    drop((parents, streams, news));
    // A daemon may have opened a file of its own under that number.
    #[cfg(unix)]
    assert!(fs::metadata(format!("/dev/fd/{descriptor}")).is_ok(), "the child has closed it");
    let host = open(2);
    assert_eq!(host.get("k"), Ok(Some(b"v".to_vec())));
    assert!(host.view().expect("a host").generation() > 1);
    drop(host);
    fs::remove_dir_all(&directory).expect("a directory");
}
