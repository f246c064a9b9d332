//! Visitors, which the command `plasmid` uses.

use std::time::Duration;

use plasmid::Error;

use crate::helpers::TIMEOUT;
use crate::operating::helpers::{builder, has_shared, ready, wait_until};

#[test]
fn a_visitor_gets_changes_but_does_not_count_as_a_peer() -> Result<(), Error> {
    let node = ready(builder("no-peer"))?;
    let visitor = ready(builder("no-peer").id("ignored").visitor())?;
    assert!(visitor.addresses().is_empty());
    let version = node.host().set("load", "1")?;
    node.host().shared().set("sale", "on")?;
    wait_until(|| has_shared(&visitor, "sale", "on"));
    for version in [Some(version), None] {
        let seen = node.host().begin_wait_seen(version, None)?;
        // Each of these waits needs a new round.
        (0..4).try_for_each(|_| visitor.host().wait_seen(None, None, TIMEOUT))?;
        assert!(!seen.wait_or_signal(Some(Duration::ZERO))?, "{version:?}");
    }
    assert!(matches!(node.wait_joined(Duration::ZERO), Err(Error::TimedOut(_))));
    node.close()?;
    let events = node.events(0, Duration::ZERO);
    assert!(events.iter().any(|event| event.text.contains("no other node is known")), "{events:?}");
    Ok(())
}

#[test]
fn a_visitor_brings_no_old_keys_into_a_new_cluster() -> Result<(), Error> {
    let old = ready(builder("old-keys"))?;
    old.host().shared().set("mode", "bad")?;
    let visitor = ready(builder("old-keys").visitor())?;
    assert!(has_shared(&visitor, "mode", "bad"));
    // After a push, the connection is sure to carry the next one.
    old.host().shared().set("mode", "worse")?;
    wait_until(|| has_shared(&visitor, "mode", "worse"));
    old.close()?;
    wait_until(|| visitor.host().read(|host| host.others_alive()) == Ok(0));

    let new = ready(builder("old-keys").id("new"))?;
    visitor.join(&[new.addresses()[0].to_string()])?;
    visitor.host().shared().set("own", "write")?;
    visitor.host().wait_seen(None, None, TIMEOUT)?;
    visitor.close()?;
    assert!(has_shared(&new, "own", "write"));
    assert_eq!(new.host().read(|host| host.acked_by(0))?, 0);
    assert_eq!((new.host().shared().get("mode")?, new.host().view()?.count()), (None, 1));
    Ok(())
}
