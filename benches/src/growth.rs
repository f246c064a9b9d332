//! Workloads of `bench check` for the calls whose cost must not follow the size of the state. Each
//! counts a few calls beside a large state, so any pass over that state exceeds its baseline.

use std::time::Duration;

use plasmid::{Config, Host};
use plasmid_core::internal::Scope;
use plasmid_core::{Mode, Process};
use plasmid_tests::kit::stream_round;

use crate::counting::counted;
use crate::error::Result;
use crate::hosts::process;
use crate::input::key;

const KEYS: usize = 20_000;
const CALLS: usize = 100;
const START: Duration = Duration::from_secs(1_800_000_000);
const MS: Duration = Duration::from_millis(1);

fn core_host(id: &str, process: Process) -> Result<plasmid_core::Host> {
    let mut host = plasmid_core::Host::new(id.as_bytes(), process, Config::default())?;
    host.tick(START);
    Ok(host)
}

fn large_core_host() -> Result<plasmid_core::Host> {
    let mut host = core_host("a", process(0))?;
    (0..KEYS).try_for_each(|at| host.set_shared(key(at).as_bytes(), b"on", None).map(drop))?;
    Ok(host)
}

fn large_host() -> Result<Host> {
    let host = Host::new("a", Config::default())?;
    (0..KEYS).try_for_each(|at| host.shared().set(key(at), "on").map(drop))?;
    Ok(host)
}

pub(crate) fn count_keys() -> Result<()> {
    let host = large_host()?;
    let view = host.shared().live("")?;
    for _ in 0..CALLS {
        assert_eq!(counted(|| (host.shared().len(), view.len())), (Ok(KEYS), Ok(KEYS)));
    }
    Ok(())
}

/// This needs one pass.
pub(crate) fn list_prefix() -> Result<()> {
    let host = large_core_host()?;
    assert_eq!(counted(|| host.view().shared_below(key(7).as_bytes()).count()), 1);
    Ok(())
}

pub(crate) fn wake_one_reader() -> Result<()> {
    let host = Host::new("a", Config::default())?;
    host.set("first", "")?;
    let mut readers = Vec::new();
    for at in 0..1_000 {
        let mut watch = host.watch().prefix(key(at));
        let news = watch.news()?;
        while watch.try_next()?.is_some() {}
        readers.push((watch, news));
    }
    for at in 0..CALLS {
        counted(|| host.set(key(at), "on"))?;
    }
    Ok(())
}

pub(crate) fn expire_totals() -> Result<()> {
    let mut host = core_host("a", process(0))?;
    let mut add = |at: usize| {
        host.tick(START + MS * at as u32);
        host.add_to_total(b"hits/", key(at).as_bytes(), 1, MS * KEYS as u32).map(drop)
    };
    (0..KEYS).try_for_each(&mut add)?;
    Ok(counted(|| (KEYS..KEYS + 2_000).try_for_each(add))?)
}

/// The writer of the keys never learns of the deletes, so each needs a span in the ledger.
pub(crate) fn delete_with_full_ledger() -> Result<()> {
    let mut host = core_host("b", process(1))?;
    let mut writer = core_host("a", process(0))?;
    for at in 0..KEYS {
        // A jump of the clock keeps one span from covering all writes.
        writer.tick(START - Duration::from_secs(7_200) * (at % 2) as u32);
        writer.set_shared(key(at).as_bytes(), b"on", None)?;
    }
    stream_round(&mut host, &mut writer, Mode::Pull);
    (CALLS..KEYS).try_for_each(|at| host.delete_shared(key(at).as_bytes()).map(drop))?;
    host.tick(START + MS);
    for at in 0..CALLS {
        counted(|| {
            host.tick(START + MS * (2 + at as u32));
            host.delete_shared(key(at).as_bytes())
        })?;
    }
    Ok(())
}

/// This needs a few passes, but copies no key.
pub(crate) fn fetch_totals() -> Result<()> {
    let mut member = large_core_host()?;
    let mut visitor = core_host("plasmid-visitor:1", process(1))?;
    visitor.set_scope(Scope::Totals);
    counted(|| stream_round(&mut visitor, &mut member, Mode::Pull));
    assert_eq!(visitor.shared_len(), 0);
    Ok(())
}
