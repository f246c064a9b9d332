//! Ordinary hosts as the followers of a read-only exchange.

use plasmid::{Error, Host, Mode, Rounds};

use crate::helpers::{Connection, host, is_seen};

fn follow(follower: &Host, server: &Host, rounds: Rounds) -> Result<Connection, Error> {
    let stream = follower.create_stream(rounds, Mode::PushPull)?;
    Ok(Connection { stream, exchange: server.read_only_exchange(rounds)? })
}

fn is_unchanged(server: &Host, generation: u64) -> Result<bool, Error> {
    server.read(|server| {
        let view = server.view();
        (view.participants().len(), view.shared_len(), server.acked_by(0)) == (1, 0, 0)
            && (server.generation(), server.conflicts()) == (generation, 0)
    })
}

#[test]
fn a_follower_reads_everything_and_writes_nothing() -> Result<(), Error> {
    for keys in [1, 3000] {
        let (server, tab) = (host("server"), host("tab"));
        let generation = server.view()?.generation();
        for number in 0..keys {
            server.set(number.to_string(), [7; 200])?;
            tab.shared().set(number.to_string(), [8; 200])?;
        }
        let mut link = follow(&tab, &server, Rounds::Many)?;
        link.stream.enable_push()?;
        link.exchange.enable_push()?;
        (0..2).for_each(|_| link.gossip());
        tab.set("own", "value")?;
        server.set("pushed", "yes")?;
        assert_eq!(link.stream.transmit(usize::MAX)?, b"", "the follower knows that it only pulls");
        while link.pass(usize::MAX)? {}

        assert_eq!(link.stream.rounds(), 2);
        assert_eq!(tab.view()?.participant(b"server").map(|copy| copy.len()), Some(keys + 1));
        assert!(is_unchanged(&server, generation)?);
    }
    Ok(())
}

#[test]
fn neither_end_counts_the_other_as_a_holder() -> Result<(), Error> {
    let (server, tab) = (host("server"), host("tab"));
    let version = server.set("a", "1")?;
    tab.shared().set("b", "2")?;
    let waits = [
        server.begin_wait_seen(Some(version), Some(1))?,
        server.begin_wait_seen(None, Some(1))?,
        tab.begin_wait_seen(None, Some(1))?,
    ];
    let mut link = follow(&tab, &server, Rounds::Many)?;
    (0..3).for_each(|_| link.gossip());
    assert_eq!(tab.get_from("server", "a")?, Some(b"1".to_vec()));
    assert!(!waits.iter().any(is_seen));
    Ok(())
}

#[test]
fn a_follower_with_the_id_of_the_host_is_refused_without_a_conflict() -> Result<(), Error> {
    let (server, twin) = (host("server"), host("server"));
    let generation = server.view()?.generation();
    twin.change(|twin| twin.renew())??;
    twin.set("a", "1")?;
    let error = follow(&twin, &server, Rounds::One)?.pass(usize::MAX).expect_err("twin");
    assert!(error.to_string().contains("same id"), "{error}");
    assert!(is_unchanged(&server, generation)?);
    Ok(())
}

#[test]
fn the_invalid_messages_of_a_follower_are_not_counted() -> Result<(), Error> {
    let server = host("server");
    assert!(server.read_only_exchange(Rounds::One)?.receive(b"\x01\x00\x03abc").is_err());
    assert_eq!(server.read(|server| server.refused_messages().malformed)?, 0);
    assert!(server.exchange(Rounds::One)?.receive(b"\x01\x00\x03abc").is_err());
    assert_eq!(server.read(|server| server.refused_messages().malformed)?, 1);
    Ok(())
}
