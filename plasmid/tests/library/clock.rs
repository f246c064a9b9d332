//! A host follows the system's clock, unless its program passes a time of its own.

use std::thread::sleep;
use std::time::Duration;

use plasmid::{Error, Gossiper, GossiperConfig};

use crate::helpers::{datagram_round, host};

const MOMENT: Duration = Duration::from_millis(20);
const HOUR: Duration = Duration::from_secs(3600);
const FIXED_DATE: Duration = Duration::from_secs(1_700_000_000);

#[test]
fn a_write_without_a_tick_wins_over_an_older_one_and_has_its_ttl() -> Result<(), Error> {
    let (old, new) = (host("old"), host("new"));
    old.tick()?;
    old.shared().set("sale", "old")?;
    sleep(MOMENT);
    new.shared().set("sale", "new")?;
    new.shared().set_expiring("lease", "mine", HOUR)?;
    datagram_round(&new, &old, 1200)?;
    assert_eq!(old.shared().get("sale")?, Some(b"new".into()));
    assert_eq!(old.shared().get("lease")?, Some(b"mine".into()));
    Ok(())
}

#[test]
fn values_expire_without_a_tick() -> Result<(), Error> {
    let (writer, reader) = (host("writer"), host("reader"));
    writer.set_expiring("own", "", MOMENT)?;
    writer.shared().set_expiring("shared", "", MOMENT)?;
    writer.totals("hits/").add("alice", 1, MOMENT)?;
    datagram_round(&reader, &writer, 1200)?;
    sleep(2 * MOMENT);
    assert_eq!(writer.get("own")?, None);
    assert_eq!(reader.shared().get("shared")?, None);
    assert_eq!(reader.totals("hits/").get("alice")?, 0);
    Ok(())
}

#[test]
fn a_write_has_its_own_time_and_not_that_of_the_last_call_of_the_gossiper() -> Result<(), Error> {
    let (a, b) = (host("a"), host("b"));
    Gossiper::new(&a, GossiperConfig::new("here"))?.transmit()?;
    sleep(MOMENT);
    let earlier = b.shared().set("lease", "b")?;
    sleep(MOMENT);
    assert!(a.shared().set_expiring("lease", "a", HOUR)? > earlier);
    Ok(())
}

#[test]
fn a_time_of_the_programs_own_stands_still_until_the_next_tick() -> Result<(), Error> {
    let host = host("a");
    host.tick_at(FIXED_DATE)?;
    host.shared().set_expiring("lease", "mine", MOMENT)?;
    sleep(2 * MOMENT);
    assert_eq!(host.shared().ttl("lease")?, Some(MOMENT));

    host.tick()?;
    host.shared().set_expiring("lease", "mine", MOMENT)?;
    sleep(2 * MOMENT);
    assert_eq!(host.shared().get("lease")?, None);
    Ok(())
}

#[test]
fn hosts_with_a_fixed_date_in_the_past_accept_each_other() -> Result<(), Error> {
    let (a, b) = (host("a"), host("b"));
    a.tick_at(FIXED_DATE)?;
    b.tick_at(FIXED_DATE)?;
    a.set("load", "17")?;
    datagram_round(&b, &a, 1200)?;
    assert_eq!(b.get_from("a", "load")?, Some(b"17".into()));
    Ok(())
}

#[test]
fn a_write_before_the_first_tick_outlasts_a_date_in_the_past() -> Result<(), Error> {
    let host = host("a");
    host.shared().set("early", "on")?;
    host.tick_at(FIXED_DATE)?;
    assert!(host.shared().get("early")?.is_some());
    Ok(())
}
