//! Tests of a loop whose background thread does not run, so only a reader can make progress.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Filter, Mode, Rounds};

use super::SharedLoop;
use crate::error::Error;
use crate::host::Host;
use crate::node::engine::addresses::own::OwnAddresses;
use crate::node::engine::io::Now;
use crate::node::engine::storage::Storage;
use crate::node::engine::{Engine, Purpose, Setup};
use crate::node::mailbox::Mailbox;
use crate::node::net::Driver;
use crate::node::net::workers::Workers;
use crate::skip::skip;
use crate::sys::poll::{Background, CAN_LEND};
use crate::sys::wall_clock;
use crate::wait::news::News;

/// A time limit that only a failing test reaches.
const LONG: Option<Duration> = Some(Duration::from_secs(30));

struct Bed {
    host: Host,
    shared: Arc<SharedLoop>,
    /// The set for which the background thread would wait.
    background: Background,
    peer: TcpStream,
}

impl Bed {
    fn new() -> Option<Self> {
        if !CAN_LEND {
            skip("on this platform, readers do not run the loop");
            return None;
        }
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        listener.set_nonblocking(true).expect("a socket");
        let address = listener.local_addr().expect("a socket");
        let setup = Setup {
            can_borrow: false,
            port: None,
            own_addresses: OwnAddresses::new(Some(address), None),
            place: crate::Place::default(),
            seeds: Vec::new(),
            local_ports: Vec::new(),
            former: Vec::new(),
            purpose: Purpose::Member,
            storage: Storage::new(false, false),
            data_problems: Vec::new(),
            generated_id: None,
            failure_timeout: None,
            max_inbound: 256,
            rng: Rng::with_seed(1),
        };
        let host = Host::new("reader", Config::default()).expect("a valid id");
        let news = Arc::new(host.own_news().expect("news"));
        let now = Now { uptime: Duration::ZERO, wall: wall_clock() };
        let engine = Engine::new(host.clone(), setup, now).expect("an open host");
        let mailbox = Arc::new(Mailbox::new(host.clone(), engine.reported().clone()));
        let workers = Workers::start(&host, news.clone(), false, None, false).expect("no threads");
        let driver =
            Driver::new(engine, mailbox, news.clone(), Some(listener), workers).expect("a poll");
        let (shared, background) = SharedLoop::new(driver, news).expect("a poll");
        let shared = Arc::new(shared);
        host.lock().event_loop.get_or_init(|| Arc::downgrade(&shared) as _);
        let peer = TcpStream::connect(address).expect("a listener");
        Some(Bed { host, shared, background, peer })
    }

    /// Returns a handle that is signalled at the next change.
    fn news(&self) -> News {
        let news = self.host.news().expect("an open host");
        assert_eq!(news.wait(LONG), Ok(true), "a new handle is signalled");
        self.host.changes(None, 100, Filter::default()).expect("an open host");
        news
    }

    /// Starts a thread that delivers `color` from the host `writer` in a round.
    fn send_color(&self) {
        let mut tcp = self.peer.try_clone().expect("a socket");
        thread::spawn(move || {
            let writer = Host::new("writer", Config::default()).expect("a valid id");
            writer.set("color", "red").expect("an open host");
            let mut stream = writer.create_stream(Rounds::One, Mode::PushPull).expect("a host");
            let mut buffer = [0; 4096];
            while tcp.write_all(&stream.transmit(4096).expect("a host")).is_ok()
                && !stream.is_finished()
                && let Ok(len @ 1..) = tcp.read(&mut buffer)
            {
                stream.receive(&buffer[..len]).expect("a valid answer");
            }
        });
    }

    /// Waits for changes until `color` has arrived.
    fn wait_for_color(&self, news: &News) {
        while self.host.get_from("writer", "color") != Ok(Some(b"red".into())) {
            assert_eq!(news.wait(LONG), Ok(true));
            self.host.changes(None, 100, Filter::default()).expect("an open host");
        }
    }

    fn wakes_background(&mut self, timeout: Option<Duration>) -> bool {
        loop {
            let causes = self.background.wait(timeout.unwrap_or(Duration::MAX)).expect("a poll");
            if causes.sockets || !causes.flag {
                return causes.sockets;
            }
        }
    }
}

#[test]
fn a_waiting_reader_receives_changes_itself() {
    let Some(bed) = Bed::new() else { return };
    let news = bed.news();
    bed.send_color();
    bed.wait_for_color(&news);
}

#[test]
fn the_background_thread_serves_the_sockets_again_after_a_wait() {
    let Some(mut bed) = Bed::new() else { return };
    let news = bed.news();
    bed.send_color();
    bed.wait_for_color(&news);
    bed.peer.write_all(b"more").expect("an open connection");
    assert!(bed.wakes_background(LONG));

    assert_eq!(news.wait(Some(Duration::from_millis(5))), Ok(false));
    let _another = TcpStream::connect(bed.peer.peer_addr().expect("a socket")).expect("a listener");
    assert!(bed.wakes_background(LONG), "also after a timeout");
}

#[test]
fn the_sockets_do_not_wake_the_background_thread_during_a_wait() {
    let Some(mut bed) = Bed::new() else { return };
    let shared = bed.shared.clone();
    {
        let _loan = shared.loans.borrow();
        assert!(!bed.wakes_background(Some(Duration::from_millis(5))), "a connection is waiting");
    }
    assert!(bed.wakes_background(LONG), "what has arrived meanwhile is not lost");
}

#[test]
fn local_writes_and_closing_wake_all_readers() {
    let Some(bed) = Bed::new() else { return };
    bed.send_color();
    bed.wait_for_color(&bed.news());
    let all = [bed.news(), bed.news(), bed.news()];
    thread::scope(|scope| {
        let readers = all.each_ref().map(|news| scope.spawn(|| news.wait(LONG)));
        bed.host.set("shape", "round").expect("an open host");
        assert_eq!(readers.map(|reader| reader.join().ok()), [const { Some(Ok(true)) }; 3]);

        let readers = all.each_ref().map(|news| scope.spawn(|| (news.wait(LONG), news.wait(LONG))));
        bed.host.close().expect("a host without a file");
        for reader in readers {
            assert_eq!(reader.join().expect("no panic").1, Err(Error::Closed));
        }
    });
}

#[test]
fn a_writer_leaves_its_change_to_the_thread_that_runs_the_driver() {
    let Some(bed) = Bed::new() else { return };
    let news = &bed.shared.news;
    for has_write in [false, true] {
        news.rearm().expect("an open host");
        let state = bed.shared.state();
        if has_write {
            bed.host.set("color", "red").expect("an open host");
        }
        assert!(!news.flag().is_set());
        bed.shared.end_turn(state);
        // Without a peer, no push is quick.
        assert_eq!(news.flag().is_set(), has_write);
    }
}
