//! The limits of followers, and of the memory that they cause.

use std::time::Duration;

use plasmid::{Config, Error, Host, Limits, Mode, Publisher, Rounds, Subscription};

use crate::following::helpers::Tab;
use crate::helpers::host;

#[test]
fn a_large_message_and_a_flood_are_refused_at_once() -> Result<(), Error> {
    let mut subscription = Publisher::new(&host("server"), "")?.accept()?;
    let error = subscription.receive(&[0; 1025]).expect_err("too large");
    assert!(error.to_string().contains("1,024 bytes"), "{error}");
    (0..8).try_for_each(|_| subscription.receive(&[0; Subscription::MAX_MESSAGE_BYTES]))?;
    assert!(subscription.receive(b"").is_err());
    Ok(())
}

#[test]
fn a_follower_that_repeats_its_request_is_throttled() -> Result<(), Error> {
    let mut subscription = Publisher::new(&host("server"), "")?.accept()?;
    subscription.transmit(Duration::ZERO)?;
    let mut stream = host("tab").create_stream(Rounds::Many, Mode::Pull)?;
    for tick in 0..2000 {
        stream.gossip();
        let request = stream.transmit(usize::MAX)?;
        if !request.is_empty() {
            subscription.receive(&request)?;
        }
        stream.receive(&subscription.transmit(Duration::from_millis(60_000 + tick))?)?;
    }
    assert!(subscription.is_throttled());
    assert_eq!(stream.rounds(), 50 + 99);
    Ok(())
}

#[test]
fn a_follower_that_did_not_read_gets_only_the_newest_values() -> Result<(), Error> {
    let server = host("server");
    server.set("deleted", "")?;
    let mut publisher = Publisher::new(&server, "")?;
    let mut tab = Tab::new(&publisher)?;
    tab.settle()?;
    server.delete("deleted")?;
    for number in 0..20_000 {
        server.set("hot", number.to_string())?;
        server.set(format!("short/{number}"), "")?;
        publisher.update()?;
        server.delete(format!("short/{number}"))?;
    }
    publisher.update()?;
    tab.received.clear();
    assert_eq!(tab.settle()?.last().map(String::as_str), Some("hot"));
    assert_eq!(tab.follower.entries().collect::<Vec<_>>(), [(&b"hot"[..], &b"19999"[..])]);
    assert!(tab.received.len() < 20_000, "{}", tab.received.len());
    Ok(())
}

#[test]
fn keys_beyond_the_default_limits_arrive() -> Result<(), Error> {
    let limits = Limits {
        key_bytes: 5000,
        value_bytes: 20 << 20,
        message_bytes: 30 << 20,
        ..Limits::default()
    };
    let server = Host::new("server", Config { limits, ..Config::default() })?;
    let mut publisher = Publisher::new(&server, "")?;
    let mut tab = Tab::new(&publisher)?;
    tab.settle()?;
    server.set([b'k'; 5000], vec![1; 17 << 20])?;
    publisher.update()?;
    tab.settle()?;
    assert_eq!(tab.follower.get([b'k'; 5000]).map(<[u8]>::len), Some(17 << 20));
    Ok(())
}
