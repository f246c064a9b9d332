//! Tests of a process that has no descriptors left. This file has only one test, because the limit
//! is global to the process.
#![cfg(all(target_os = "linux", feature = "node"))]

use std::os::fd::AsFd;
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use plasmid::{Config, Error, Filter, Host};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

#[test]
fn only_a_reader_that_asks_for_a_descriptor_needs_one() -> Result<(), Error> {
    let host = Host::new("a", Config::default())?;
    let _first = host.news()?;
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).expect("a limit");
    setrlimit(Resource::RLIMIT_NOFILE, 3, hard).expect("a lower limit");

    let news = host.news()?;
    assert!(news.wait(None)?);
    host.changes(None, 100, Filter::default())?;
    assert!(!news.wait(Some(Duration::from_millis(1)))?);
    host.set("k", "v")?;
    assert!(news.wait(None)?);
    assert_eq!(news.descriptor(), Err(Error::Descriptors));

    // `as_fd` cannot fail. So the event loop wakes at once, and its wait gives the error.
    let mut polled = [PollFd::from_borrowed_fd(news.as_fd(), PollFlags::IN)];
    assert_eq!(poll(&mut polled, Some(&Timespec::default())), Ok(1));
    assert_eq!(news.wait(Some(Duration::ZERO)), Err(Error::Descriptors));

    setrlimit(Resource::RLIMIT_NOFILE, soft, hard).expect("the old limit");
    Ok(())
}
