//! The warnings of a host without a node about shared writes that have no right time.

use std::time::Duration;

use plasmid_core::{Config, Host};
use plasmid_tests::kit::{gossip, host, next_warning, process};

const NOW: Duration = Duration::from_secs(1_766_000_000);
const HOUR: Duration = Duration::from_secs(3600);

fn set(host: &mut Host, value: &str, ttl: Option<Duration>) {
    host.set_shared(b"flag", value.as_bytes(), ttl).expect("a small value");
}

#[track_caller]
fn assert_warns(host: &mut Host, what: &str) {
    let warning = next_warning(host).expect("a warning");
    let expected = format!("this host has made {what} before its first tick");
    assert!(warning.starts_with(&expected), "{warning}");
    assert_eq!(next_warning(host), None, "a warning is given once");
}

#[test]
fn a_script_that_never_ticks_learns_that_its_write_has_lost() {
    let (mut server, mut script) = (host("a"), host("b"));
    server.tick(NOW);
    set(&mut server, "old", None);
    set(&mut script, "new", None);
    assert_eq!(next_warning(&mut script), None);
    gossip(&mut script, &mut server, 4096);
    assert_eq!(script.view().get_shared(b"flag"), Some(&b"old"[..]));
    assert_warns(&mut script, "a shared write");
    assert_eq!(next_warning(&mut server), None);

    // The advice works.
    script.tick(NOW);
    set(&mut script, "new", None);
    gossip(&mut script, &mut server, 4096);
    assert_eq!(server.view().get_shared(b"flag"), Some(&b"new"[..]));
    script.tick(NOW + HOUR);
    assert_eq!(next_warning(&mut script), None);
}

#[test]
fn the_first_tick_reports_the_earlier_writes() {
    let mut a = host("a");
    set(&mut a, "on", None);
    a.delete_shared(b"flag").expect("a short key");
    a.tick(NOW);
    assert_warns(&mut a, "2 shared writes");
}

#[test]
fn a_ttl_without_a_clock_is_reported_at_once() {
    let mut a = host("a");
    set(&mut a, "on", Some(HOUR));
    assert_warns(&mut a, "a shared write");
}

#[test]
fn a_restored_host_is_told_that_its_clock_was_outdated() {
    let mut earlier = host("a");
    earlier.tick(NOW);
    let snapshot = earlier.snapshot();
    for downtime in [Duration::from_millis(1), HOUR] {
        let mut a =
            Host::restore(&snapshot, process(200, 200), Config::default()).expect("a snapshot");
        set(&mut a, "on", None);
        a.tick(NOW + downtime);
        assert_warns(&mut a, "a shared write");
        a.tick(NOW + 2 * HOUR);
        assert_eq!(next_warning(&mut a), None);
    }
}

#[test]
fn a_cluster_without_clocks_gets_no_warning() {
    let (mut a, mut b) = (host("a"), host("b"));
    set(&mut a, "first", None);
    gossip(&mut a, &mut b, 4096);
    (0..20_000).for_each(|turn| set(&mut b, &turn.to_string(), None));
    gossip(&mut a, &mut b, 4096);
    assert_eq!([next_warning(&mut a), next_warning(&mut b)], [None, None]);
}

#[test]
fn a_write_that_loses_to_a_clock_that_is_ahead_is_reported_but_a_late_tick_is_not() {
    for lead in [Duration::from_secs(3), HOUR] {
        let (mut a, mut ahead) = (host("a"), host("b"));
        a.tick(NOW);
        ahead.tick(NOW + lead);
        set(&mut ahead, "on", None);
        set(&mut a, "off", None);
        gossip(&mut a, &mut ahead, 4096);
        let names_lead = next_warning(&mut a).map(|text| text.contains("is 3600 s ahead"));
        assert_eq!(names_lead, (lead == HOUR).then_some(true));
    }
}

#[test]
fn the_time_of_a_received_write_is_no_clock() {
    let (mut server, mut script) = (host("a"), host("b"));
    server.tick(NOW);
    set(&mut server, "old", None);
    gossip(&mut script, &mut server, 4096);
    set(&mut script, "new", None);
    assert_warns(&mut script, "a shared write");
}

#[test]
fn lost_writes_are_reported_at_most_once_a_minute() {
    let (mut a, mut ahead) = (host("a"), host("b"));
    ahead.tick(NOW + HOUR);
    let warnings = [0, 1, 59, 60].map(|second| {
        a.tick(NOW + Duration::from_secs(second));
        for host in [&mut ahead, &mut a] {
            host.set_shared(&[b'k', second as u8], b"", None).expect("a small value");
        }
        gossip(&mut a, &mut ahead, 4096);
        next_warning(&mut a).map(|text| text.contains("(and 2 more)"))
    });
    assert_eq!(warnings, [Some(false), None, None, Some(true)]);
}
