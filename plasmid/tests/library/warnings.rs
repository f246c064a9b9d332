//! The warnings of a host without a node or a gossiper.

use std::time::{Duration, UNIX_EPOCH};

use plasmid::{Error, Host};

use crate::helpers::{datagram_round, host, stream_round};

const DUPLICATE_ID: &str = "another process uses the id of this host: give each its own id";
const MINUTE: Duration = Duration::from_secs(60);

fn now() -> Duration {
    UNIX_EPOCH.elapsed().expect("a real clock")
}

fn keeping_host(id: &str, now: Duration) -> Result<Host, Error> {
    let host = host(id);
    host.keep_warnings();
    host.tick_at(now)?;
    Ok(host)
}

fn warnings(host: &Host) -> Vec<String> {
    std::iter::from_fn(|| host.take_warning().expect("an open host")).collect()
}

#[test]
fn a_duplicate_id_is_reported_once_and_not_after_its_end() -> Result<(), Error> {
    let start = now();
    let first = keeping_host("twin", start)?;
    let meet_twin = || {
        // Only a twin that has started later is a conflict.
        std::thread::sleep(Duration::from_millis(5));
        datagram_round(&keeping_host("twin", start)?, &first, 4096)
    };
    meet_twin()?;
    assert_eq!(warnings(&first), [DUPLICATE_ID]);

    let conflicts = first.read(plasmid::core::Host::conflicts)?;
    meet_twin()?;
    assert!(first.read(plasmid::core::Host::conflicts)? > conflicts);
    assert_eq!(warnings(&first), [""; 0], "the last warning is less than a minute old");
    first.tick_at(start + 2 * MINUTE)?;
    assert_eq!(warnings(&first), [""; 0], "the conflict has ended");
    Ok(())
}

#[test]
fn both_hosts_report_a_write_from_the_future() -> Result<(), Error> {
    for round in [datagram_round, stream_round] {
        let right = keeping_host("right", now())?;
        let wrong = keeping_host("wrong", now() + 730 * 24 * 60 * MINUTE)?;
        wrong.shared().set("sale", "on")?;
        for _ in 0..3 {
            round(&right, &wrong, 4096)?;
        }
        for host in [&right, &wrong] {
            let [warning] = &warnings(host)[..] else { panic!("not one warning") };
            assert!(warning.starts_with("right has refused a shared key that wrong wrote"));
        }
    }
    Ok(())
}
