//! Tests of change notifications (`News`).

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread;
use std::time::Duration;

use plasmid::{Config, Error, Filter, Host, News, Process};

use crate::helpers::{TIMEOUT, host};

const AT_ONCE: Option<Duration> = Some(Duration::ZERO);

/// Reads all changes since `cursor`, advances it, and returns the number of changes.
fn read(host: &Host, cursor: &mut Option<Vec<u8>>) -> usize {
    let mut count = 0;
    loop {
        let page = host.changes(cursor.as_deref(), 2, Filter::default()).expect("a host");
        count += page.len();
        *cursor = Some(page.cursor);
        if !page.more {
            return count;
        }
    }
}

/// Pulls the state of `peer` into `host`.
fn receive(host: &Host, peer: &Host) {
    let syn = host.initiate(1200).expect("a message");
    let answer = peer.receive(&syn, 1200).expect("an answer").message.expect("an answer");
    host.receive(&answer, 1200).expect("a message");
}

#[test]
fn every_kind_of_change_notifies_once() {
    let (host, peer) = (host("a"), host("b"));
    let tick = |host: &Host, seconds: u64| {
        host.tick_at(Duration::from_secs(1_800_000_000 + seconds)).expect("a host");
    };
    tick(&host, 0);
    tick(&peer, 0);
    let (news, mut cursor) = (host.news().expect("a pipe"), None);
    let is_news = || news.wait(AT_ONCE).expect("an open host");
    assert!(is_news() && !is_news());
    read(&host, &mut cursor);
    assert!(!is_news());

    let changes: [(&str, &dyn Fn()); 8] = [
        ("an own key", &|| assert!(host.set("k", "v").is_ok())),
        ("a deleted key", &|| assert!(host.delete("k").is_ok())),
        ("a shared key", &|| assert!(host.shared().set("s", "v").is_ok())),
        ("a peer that joins", &|| {
            peer.set("k", "v").expect("within the limits");
            receive(&host, &peer);
        }),
        ("a key of the peer", &|| {
            peer.set("k", "w").expect("within the limits");
            receive(&host, &peer);
        }),
        ("a peer that leaves", &|| {
            peer.leave().expect("a host");
            receive(&host, &peer);
        }),
        ("an expired key", &|| {
            host.set_expiring("e", "v", Duration::from_secs(1)).expect("within the limits");
            read(&host, &mut None);
            assert!(is_news());
            tick(&host, 10);
        }),
        ("another process with this id", &|| {
            let generation = host.view().expect("a host").generation() + 1;
            let process = Process { generation, nonce: 1, seed: 1 };
            let twin = plasmid::core::Host::new(b"a", process, Config::default());
            let syn = twin.expect("a host").initiate(1200).expect("a message");
            host.receive(&syn, 1200).expect("a message");
        }),
    ];
    for (name, change) in changes {
        assert!(!is_news(), "before {name}");
        change();
        assert!(is_news() && !is_news(), "{name}");
        // There is no further notification until the reader has caught up.
        host.set("more", name).expect("within the limits");
        host.changes(cursor.as_deref(), 1, Filter::default()).expect("a host");
        host.set("more", "").expect("within the limits");
        assert!(!is_news(), "{name}");
        assert!(read(&host, &mut cursor) > 0, "{name}");
        receive(&host, &peer);
        read(&host, &mut cursor);
        news.wait(AT_ONCE).expect("an open host");
        // Rounds and ticks that change nothing do not notify.
        receive(&host, &peer);
        tick(&host, 3);
        assert!(!is_news(), "after {name}");
    }
}

/// One thread writes while two threads wait for news. A lost wakeup makes a reader time out.
#[test]
fn a_reader_that_waits_misses_nothing() {
    let host = host("a");
    let follow = |news: News| {
        let mut cursor = None;
        while news.wait(Some(TIMEOUT)).expect("an open host") {
            read(&host, &mut cursor);
            if host.get("last").expect("a host").is_some() {
                return;
            }
        }
        panic!("a change was missed");
    };
    thread::scope(|scope| {
        for _ in 0..2 {
            let news = host.news().expect("a pipe");
            scope.spawn(move || follow(news));
        }
        for n in 0..10_000u32 {
            host.set("n", n.to_be_bytes()).expect("within the limits");
        }
        // Let the readers catch up and block, so that the last write has to wake them.
        thread::sleep(Duration::from_millis(10));
        host.set("last", "").expect("within the limits");
    });
}

#[test]
fn a_task_is_woken_once_for_each_signal() {
    struct Count(AtomicUsize);
    impl Wake for Count {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::SeqCst);
        }
    }
    let (host, count) = (host("a"), Arc::new(Count(AtomicUsize::new(0))));
    let (news, task) = (host.news().expect("a pipe"), Waker::from(count.clone()));
    // Each poll has a new future, so this also shows that cancelling loses nothing.
    let poll = || pin!(news.wait_async()).poll(&mut Context::from_waker(&task));
    let wakeups = || count.0.swap(0, Ordering::SeqCst);
    news.wake_when_signalled(&task);
    assert_eq!((wakeups(), poll()), (1, Poll::Ready(Ok(()))));
    let mut cursor = None;
    for _ in 0..3 {
        read(&host, &mut cursor);
        assert_eq!((poll(), wakeups()), (Poll::Pending, 0));
        host.set("k", "v").expect("within the limits");
        host.set("k", "w").expect("within the limits");
        assert_eq!((wakeups(), poll()), (1, Poll::Ready(Ok(()))));
    }
    assert_eq!(poll(), Poll::Pending);
    host.close().expect("no file");
    assert_eq!((wakeups(), poll()), (1, Poll::Ready(Ok(()))));
    assert_eq!(poll(), Poll::Ready(Err(Error::Closed)));
    assert_eq!(read(&host, &mut cursor), 1, "the last change stays readable");
    let late = host.news().expect("a pipe");
    assert_eq!((late.wait(None), late.wait(None)), (Ok(true), Err(Error::Closed)));
}

#[cfg(unix)]
#[test]
fn a_descriptor_is_readable_while_there_is_news() {
    use std::fs::File;
    use std::io::{ErrorKind, Read as _};
    use std::os::fd::AsFd as _;

    let host = host("a");
    let (news, mut cursor) = (host.news().expect("a pipe"), None);
    let mut descriptor = File::from(news.as_fd().try_clone_to_owned().expect("a descriptor"));
    let mut bytes = [0; 100];
    for _ in 0..3 {
        assert_eq!(descriptor.read(&mut bytes).expect("news"), 1);
        read(&host, &mut cursor);
        let nothing = descriptor.read(&mut bytes).expect_err("reading never blocks");
        assert_eq!(nothing.kind(), ErrorKind::WouldBlock);
        host.set("k", "v").expect("within the limits");
        host.set("k", "w").expect("within the limits");
    }
    // Writes must not block if the program never drains the descriptor and the pipe fills up.
    for _ in 0..100_000 {
        host.set("k", "v").expect("within the limits");
        let page = host.changes(cursor.as_deref(), 100, Filter::default()).expect("a host");
        assert!(matches!(page.get(0), Some(plasmid::Change::Set { .. })));
        cursor = Some(page.cursor);
    }
    assert_eq!(news.wait(AT_ONCE), Ok(true));
    assert_eq!(news.wait(AT_ONCE), Ok(false));
}
