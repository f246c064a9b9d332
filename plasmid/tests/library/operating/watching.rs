//! The iterator over changes.

use std::collections::BTreeSet;
use std::thread;
use std::time::Duration;

use plasmid::{Config, Error, Host, WatchItem};

fn key(item: &WatchItem) -> Option<Vec<u8>> {
    item.change().key().map(<[u8]>::to_vec)
}

#[test]
fn a_watch_yields_every_key_that_is_written_before_the_close() -> Result<(), Error> {
    let host = Host::new("a", Config::default())?;
    let watch = host.watch().prefix("kept/");
    let reader = thread::spawn(move || watch.collect::<Result<Vec<_>, _>>());
    for at in 0..1000 {
        host.set(format!("other/{at}"), "")?;
        host.set(format!("kept/{at}"), "")?;
    }
    host.close()?;
    let keys: BTreeSet<_> = reader.join().expect("no panic")?.iter().filter_map(key).collect();
    assert_eq!(keys, (0..1000).map(|at| format!("kept/{at}").into_bytes()).collect());
    Ok(())
}

#[test]
fn a_resumed_watch_misses_nothing_wherever_the_first_one_stops() -> Result<(), Error> {
    let host = Host::new("a", Config::default())?;
    for at in 0..150 {
        host.set(at.to_string(), "")?;
    }
    host.close()?;
    for count in 0..=152 {
        let mut first = host.watch();
        let mut items = first.by_ref().take(count).collect::<Result<Vec<_>, _>>()?;
        let rest = first.cursor().map_or(host.watch(), |cursor| host.watch().resume(cursor));
        items.extend(rest.collect::<Result<Vec<_>, _>>()?);
        assert_eq!(items.iter().filter_map(key).collect::<BTreeSet<_>>().len(), 150, "{count}");
        assert!(items.len() <= 151 + 64, "{count}: {} changes", items.len());
    }
    Ok(())
}

#[test]
fn a_watch_tells_an_idle_host_from_a_closed_one() -> Result<(), Error> {
    let host = Host::new("a", Config::default())?;
    let mut watch = host.watch().participant("b");
    host.set("load", "1")?;
    assert!(watch.next_timeout(Duration::from_millis(1))?.is_none());
    host.close()?;
    assert_eq!(watch.try_next().expect_err("the host is closed"), Error::Closed);
    assert!(watch.next().is_none());
    Ok(())
}
