//! What a follower sees, and what it never sees.

use std::time::Duration;

use plasmid::{Batch, Config, Error, Follower, Host, Publisher, Secret};

use crate::following::helpers::Tab;
use crate::helpers::{host, stream_round};

#[test]
fn sets_deletes_and_expiry_are_pushed() -> Result<(), Error> {
    let server = host("server");
    server.tick_at(Duration::from_secs(100))?;
    server.shared().set("f/a", "1")?;
    let mut publisher = Publisher::new(&server, "f/")?;
    let mut tab = Tab::new(&publisher)?;
    assert_eq!(tab.settle()?, ["f/a"]);

    let ttl = Duration::from_secs(5);
    server.shared().delete("f/a")?;
    server.set_expiring("f/own", "2", ttl)?;
    server.shared().set_expiring("f/shared", "3", ttl)?;
    assert!(publisher.update()?);
    assert_eq!(tab.step()?.map(|keys| keys.len()), Some(3), "one push has all changes");
    assert_eq!([tab.get("f/a"), tab.get("f/own")], [None, Some("2")]);

    server.set("other", "4")?;
    assert!(!publisher.update()?);
    server.tick_at(Duration::from_secs(106))?;
    publisher.update()?;
    assert_eq!(tab.settle()?, ["f/own", "f/shared"]);
    assert_eq!(tab.follower.entries().len(), 0);
    Ok(())
}

#[test]
fn a_follower_receives_no_byte_that_is_not_published() -> Result<(), Error> {
    let secret = [0xa7; 32];
    let secrets = vec![Secret::new(secret)?];
    let config = Config { cluster: b"cluster-name".to_vec(), secrets, ..Config::default() };
    let (server, peer) =
        (Host::new("10.1.2.3:7527", config.clone())?, Host::new("10.4.5.6:7527", config)?);
    peer.change(|peer| peer.set_card(b"address 10.4.5.6"))??;
    peer.commit(Batch::new().set("f/public", "visible").set("private-key", "private-value"))?;
    peer.shared().set("private-shared", "private-value")?;
    peer.shared().set("f/deleted", "retracted")?;
    stream_round(&server, &peer, usize::MAX)?;
    let mut publisher = Publisher::new(&server, "f/")?;
    server.shared().delete("f/deleted")?;
    publisher.update()?;

    let mut tab = Tab::new(&publisher)?;
    assert_eq!(tab.settle()?, ["f/public"]);
    let has = |part: &[u8]| tab.received.windows(part.len()).any(|window| window == part);
    assert!(has(b"visible"));
    for hidden in [&b"private"[..], b"10.1.", b"10.4.", b"cluster", b"retracted", &secret[..8]] {
        assert!(!has(hidden), "{}", hidden.escape_ascii());
    }
    Ok(())
}

#[test]
fn a_key_with_several_values_causes_a_warning() -> Result<(), Error> {
    let (a, b) = (host("a"), host("b"));
    a.set("k", "same")?;
    b.set("k", "same")?;
    stream_round(&a, &b, usize::MAX)?;
    let mut publisher = Publisher::new(&b, "")?;
    assert_eq!(publisher.take_warning(), None);

    b.set("k", "other")?;
    publisher.update()?;
    assert!(publisher.take_warning().is_some_and(|warning| warning.contains("\"k\"")));
    assert_eq!(publisher.take_warning(), None);
    let mut tab = Tab::new(&publisher)?;
    tab.settle()?;
    assert_eq!(tab.get("k"), Some("same"));
    Ok(())
}

#[test]
fn a_batch_arrives_in_one_step() -> Result<(), Error> {
    let server = host("server");
    let mut publisher = Publisher::new(&server, "")?;
    let mut tab = Tab::new(&publisher)?;
    tab.settle()?;
    let mut batch = Batch::new();
    for number in 0..3000 {
        batch.set(number.to_string(), [0; 200]);
    }
    server.commit(&batch)?;
    publisher.update()?;
    while let Some(changed) = tab.step()? {
        assert!([0, 3000].contains(&changed.len()), "{}", changed.len());
    }
    assert_eq!(tab.follower.entries().len(), 3000);
    Ok(())
}

#[test]
fn a_change_of_publisher_reports_only_the_differences() -> Result<(), Error> {
    let (a, b) = (host("a"), host("b"));
    for number in 0..3000 {
        a.shared().set(format!("same/{number}"), [0; 200])?;
    }
    stream_round(&a, &b, usize::MAX)?;
    a.commit(Batch::new().set("only-a", "1").set("differs", "a"))?;
    b.commit(Batch::new().set("only-b", "1").set("differs", "b"))?;
    let (first, second) = (Publisher::new(&a, "")?, Publisher::new(&b, "")?);
    let mut tab = Tab::new(&first)?;
    tab.settle()?;
    for (publisher, value) in [(&second, "b"), (&first, "a")] {
        tab.reconnect(publisher)?;
        assert!(!tab.follower.is_synced());
        assert_eq!(tab.settle()?, ["differs", "only-a", "only-b"]);
        assert_eq!(tab.get("differs"), Some(value));
    }

    tab.received.clear();
    tab.reconnect(&first)?;
    assert_eq!(tab.settle()?, [""; 0]);
    assert!(tab.received.len() < 200, "the same publisher sends only what has changed");

    tab.reconnect(&Publisher::new(&host("empty"), "")?)?;
    assert_eq!(tab.settle()?.len(), 3002);
    Ok(())
}

#[test]
fn a_key_that_changes_during_a_reconnect_never_vanishes() -> Result<(), Error> {
    let server = host("server");
    let write_all =
        |round: u8| (0..900).try_for_each(|n| server.set(n.to_string(), [round; 1000]).map(drop));
    write_all(0)?;
    let mut tab = Tab::new(&Publisher::new(&server, "")?)?;
    tab.settle()?;
    let mut publisher = Publisher::new(&server, "")?;
    tab.reconnect(&publisher)?;
    for step in 1.. {
        if tab.step()?.is_none() {
            break;
        }
        assert_eq!(tab.follower.entries().len(), 900, "step {step}");
        if [2, 7, 12].contains(&step) {
            write_all(step)?;
            publisher.update()?;
        }
    }
    assert_eq!(tab.follower.get("899"), Some(&[12; 1000][..]));
    Ok(())
}

#[test]
fn the_last_write_of_a_closed_host_arrives() -> Result<(), Error> {
    let server = host("server");
    let mut publisher = Publisher::new(&server, "")?;
    server.set("last", "word")?;
    server.close()?;
    publisher.update()?;
    assert_eq!(Tab::new(&publisher)?.settle()?, ["last"]);
    Ok(())
}

#[test]
fn a_server_that_is_no_publisher_is_named() {
    let error = Follower::new().receive(b"{\"hello\":\"world\"}").expect_err("no greeting");
    assert!(error.to_string().contains("does not publish"), "{error}");
}
