//! Gossipers of thread-safe hosts: `wait_seen`, and files.

use std::time::Duration;

use fastrand::Rng;
use plasmid::{Config, DurableState, Error, Gossiper, Host, MemberState, Quorum};
use plasmid_tests::datagrams::{Network, Process, name, options};
use plasmid_tests::search;

use super::VERDICT_MS;

struct Program(Gossiper);

impl Process for Program {
    fn receive(&mut self, datagram: &[u8], from: usize, now_ms: u64) {
        self.0.receive_at(datagram, name(from), Duration::from_millis(now_ms)).expect("it is open");
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        let all = self.0.transmit_at(Duration::from_millis(now_ms)).expect("it is open");
        all.into_iter().map(|(address, bytes)| (usize::from(address[1] - b'0'), bytes)).collect()
    }

    fn timeout_ms(&self) -> u64 {
        self.0.timeout().as_millis() as u64
    }
}

fn cluster(seed: u64) -> Network<Program> {
    cluster_with(seed, |_| Config::default())
}

fn cluster_with(seed: u64, config: impl Fn(usize) -> Config) -> Network<Program> {
    let mut net = Network::new(seed);
    for at in 0..4 {
        let process = plasmid_tests::datagrams::process(at, net.now_ms);
        let mut host = plasmid_core::Host::new(&name(at), process, config(at)).expect("a host");
        host.tick(Duration::from_millis(net.now_ms));
        net.add(Program(Gossiper::new(&Host::from(host), options(at)).expect("valid options")));
    }
    net.run(5_000);
    net
}

/// Writes at the first host, and waits. Returns the number of other hosts that then have it all.
fn write_and_wait(net: &mut Network<Program>, count: usize, quorum: Quorum) -> Option<usize> {
    let host = net.processes[0].0.host().clone();
    let value = net.now_ms.to_be_bytes();
    host.set("own", value).expect("a write");
    for key in 0..count {
        host.change(|it| it.set_shared(&name(key), &value, None)).expect("open").expect("a write");
    }
    let waiting = host.begin_wait_seen_by(None, quorum).expect("a valid quorum");
    net.pump(0);
    let is_over = || waiting.wait_or_signal(Some(Duration::ZERO)).expect("no refusal");
    net.until(2 * VERDICT_MS, |it| {
        it.0.host().read(|it| it.id() != b"h0").expect("open") || is_over()
    })?;
    let has_all = |it: &plasmid_core::Host| {
        it.participant(b"h0").and_then(|it| it.get(b"own")) == Some(&value)
            && (0..count).all(|key| it.view().get_shared(&name(key)) == Some(&value))
    };
    Some(net.processes[1..].iter().filter(|it| it.0.host().read(has_all).expect("open")).count())
}

#[test]
fn a_wait_for_all_members_and_a_clear_need_a_gossiper_that_is_ready() {
    super::seeds(4, |seed| {
        let net = &mut cluster(seed);
        net.loss = Box::new(|from, to| if from == 4 || to == 4 { 1.0 } else { 0.0 });
        let process = plasmid_tests::datagrams::process(4, net.now_ms);
        let mut host =
            plasmid_core::Host::new(&name(4), process, Config::default()).expect("an id");
        host.tick(Duration::from_millis(net.now_ms));
        let host = Host::from(host);
        net.add(Program(Gossiper::new(&host, options(4)).expect("valid options")));
        host.shared().set("sale", "off").expect("a write");
        let waiting = host.begin_wait_seen_by(None, Quorum::default().all_peers()).expect("open");
        let is_over = || waiting.wait_or_signal(Some(Duration::ZERO)).expect("no refusal");
        net.run(60_000);
        assert!(!is_over());
        let hits = host.totals("hits/");
        let not_ready = Err(Error::Host(plasmid_core::Error::NotReady));
        assert_eq!([hits.clear("ada"), hits.clear_all()], [not_ready.clone(), not_ready]);

        net.loss = Box::new(|_, _| 0.0);
        assert!(net.until(60_000, |_| is_over()).is_some());
        for program in &net.processes {
            assert_eq!(program.0.host().shared().get("sale"), Ok(Some(b"off".into())));
        }
        assert_eq!([hits.clear("ada"), hits.clear_all()], [Ok(()), Ok(())]);
    });
}

#[test]
fn a_wait_ends_when_enough_members_have_every_write() {
    super::seeds(4, |seed| {
        let net = &mut cluster(seed);
        net.loss = Box::new(|_, _| 0.2);
        for count in [0, 1, 300] {
            assert!(write_and_wait(net, count, Quorum::default().peers(2)) >= Some(2));
            assert_eq!(write_and_wait(net, count, Quorum::default().all_peers()), Some(3));
        }
    });
}

#[test]
fn a_dead_member_confirms_nothing_and_holds_a_wait_for_all_up_until_it_fails() {
    let net = &mut cluster(1);
    net.stop(3);
    let start_ms = net.now_ms;
    assert_eq!(write_and_wait(net, 1, Quorum::default().all_peers()), Some(2));
    assert!((10_000..VERDICT_MS).contains(&(net.now_ms - start_ms)));
    assert_eq!(write_and_wait(net, 1, Quorum::default().peers(3)), None);
}

/// After a second eviction, a host waits for half a minute until it takes a new generation.
#[test]
fn members_that_have_evicted_the_writer_confirm_only_its_next_generation() {
    let net = &mut cluster(1);
    for _ in 0..2 {
        net.processes[1].0.host().evict("h0").expect("a member");
        net.pump(1);
        net.run(8_000);
    }
    assert_eq!(write_and_wait(net, 0, Quorum::default().peers(3)), Some(3));
}

#[test]
fn a_gossiper_confirms_nothing_before_it_is_ready() {
    let net = &mut Network::new(1);
    for at in 0..2 {
        let process = plasmid_tests::datagrams::process(at, net.now_ms);
        let mut host =
            plasmid_core::Host::new(&name(at), process, Config::default()).expect("a host");
        host.tick(Duration::from_millis(net.now_ms));
        net.add(Program(Gossiper::new(&Host::from(host), options(at)).expect("valid options")));
    }
    net.run(500);
    assert_eq!(write_and_wait(net, 1, Quorum::default()), Some(1));
    assert!(net.processes[0].0.is_ready());
}

#[test]
fn a_new_gossiper_does_not_know_all_members() {
    let host = Host::new("script", Config::default()).expect("a host");
    let _gossiper = Gossiper::new(&host, options(1)).expect("valid options");
    let all = Quorum::default().all_peers();
    host.wait_seen_by(None, all, Duration::ZERO).expect_err("the seed has not been tried");
}

#[test]
fn a_wait_fails_if_a_member_refuses_a_write() {
    for (len, is_shared) in [(200, false), (200, true), (20_000, false), (20_000, true)] {
        let net = &mut cluster_with(1, |at| {
            let mut config = Config::default();
            config.limits.value_bytes = if at == 3 { 100 } else { 100_000 };
            config
        });
        let (host, value) = (net.processes[0].0.host().clone(), vec![1; len]);
        let write = |it: &mut plasmid_core::Host| match is_shared {
            true => it.set_shared(b"large", &value, None),
            false => it.set(b"large", &value),
        };
        host.change(write).expect("open").expect("a write");
        let all = Quorum::default().all_peers();
        let waiting = host.begin_wait_seen_by(None, all).expect("a valid quorum");
        net.pump(0);
        net.run(2_000);
        let error = waiting.wait_or_signal(Some(Duration::ZERO)).expect_err("a refusal");
        assert!(error.to_string().contains("h3"), "{error}");
    }
}

#[test]
fn a_host_with_a_file_shows_as_stopped_until_it_returns() {
    let net = &mut cluster(1);
    let dir = format!("{}/gossiper-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    std::fs::create_dir_all(&dir).expect("a directory");
    let shows = |state| {
        move |it: &Program| {
            let members = it.0.members().expect("no panic");
            members[3].state == state || it.0.host().read(|it| it.id() == b"h3") == Ok(true)
        }
    };
    for life in 0..2 {
        let process = plasmid_tests::datagrams::process(3, net.now_ms);
        let state = DurableState::new(format!("{dir}/h3")).with_process(process);
        let host = Host::open("h3", Config::default(), state).expect("a host");
        host.tick_at(Duration::from_millis(net.now_ms)).expect("a working disk");
        net.processes[3] = Program(Gossiper::new(&host, options(3)).expect("valid options"));
        net.pump(3);
        net.run(5_000);
        net.until(0, shows(MemberState::Alive)).expect("a start");
        host.set("last", [life; 20_000]).expect("a write");
        host.close().expect("a working disk");
        net.pump(3);
        assert_eq!(net.processes[3].0.has_left(), Ok(false));
        net.run(1_000);
        assert_eq!(net.processes[3].0.has_left(), Ok(true));
        net.stop(3);
        net.run(2 * VERDICT_MS);
        net.until(0, shows(MemberState::Stopped)).expect("a stop");
        let later = (0..3).map(|second| Duration::from_millis(net.now_ms + 1000 * second));
        let results = Vec::from_iter(later.map(|now| net.processes[3].0.transmit_at(now)));
        assert_eq!(results.last(), Some(&Err(Error::Closed)));
    }
    std::fs::remove_dir_all(dir).expect("a directory");
}

/// Waits for all members, and repeats `write` at the first host every 50 ms meanwhile.
fn wait_while(
    net: &mut Network<Program>,
    mut write: impl FnMut(&mut plasmid_core::Host, u64),
) -> Result<bool, Error> {
    let host = net.processes[0].0.host().clone();
    host.change(|it| write(it, 0)).expect("it is open");
    let waiting = host.begin_wait_seen_by(None, Quorum::default().all_peers())?;
    for step in 1..=200 {
        net.pump(0);
        for _ in 0..5 {
            net.run(10);
            if waiting.wait_or_signal(Some(Duration::ZERO))? {
                return Ok(true);
            }
        }
        host.change(|it| write(it, step)).expect("it is open");
    }
    Ok(false)
}

#[test]
fn rewrites_do_not_hide_that_a_member_refuses_a_key() {
    let net = &mut cluster_with(1, |at| {
        let mut config = Config::default();
        config.limits.value_bytes = if at == 3 { 100 } else { 100_000 };
        config
    });
    net.delay_ms = (50, 50);
    let result = wait_while(net, |host, step| {
        host.set_shared(b"large", &[step as u8; 5_000], None).expect("a write");
    });
    assert!(result != Ok(true));
}

#[test]
fn a_wait_outlasts_a_compaction_that_removes_what_a_member_still_lacks() {
    const KEYS: usize = 1_000;
    for rewrite_step in [4, 8, 12, 16] {
        let net = &mut cluster(1);
        net.delay_ms = (50, 50);
        let result = wait_while(net, |host, step| {
            if step == 0 || step == rewrite_step {
                for key in 0..KEYS {
                    host.set(&name(key), &[step as u8; 1_000]).expect("a write");
                }
                host.compact(None).expect("a present host");
            }
        });
        assert_eq!(result, Ok(true));
        for Program(gossiper) in &net.processes {
            let count = |it: &plasmid_core::Host| it.participant(b"h0").map(|it| it.len());
            assert_eq!(gossiper.host().read(count), Ok(Some(KEYS)), "{rewrite_step}");
        }
    }
}

/// A large value that the first host writes again and again. It starts with a serial number.
#[derive(Debug)]
struct Rewrites {
    is_shared: bool,
    len: usize,
    every_ms: u64,
    count: u64,
}

impl Rewrites {
    fn write(&mut self, net: &mut Network<Program>) {
        self.count += 1;
        let mut value = vec![7; self.len];
        value[..8].copy_from_slice(&self.count.to_be_bytes());
        let write = |it: &mut plasmid_core::Host| match self.is_shared {
            true => it.set_shared(b"large", &value, None),
            false => it.set(b"large", &value),
        };
        net.processes[0].0.host().change(write).expect("open").expect("a write");
    }

    fn number_at(&self, host: &plasmid_core::Host) -> Option<u64> {
        let value = match self.is_shared {
            true => host.view().get_shared(b"large")?,
            false => host.participant(b"h0")?.get(b"large")?,
        };
        Some(u64::from_be_bytes(*value.first_chunk()?))
    }
}

search!(a_wait_ends_although_its_value_is_rewritten_faster_than_it_travels, quick: 12, long: 200);
fn a_wait_ends_although_its_value_is_rewritten_faster_than_it_travels(runs: u64) {
    super::seeds(runs, wait_beside_rewrites);
}

#[test]
fn a_wait_ends_although_datagrams_overtake_each_offer_of_its_transfer() {
    wait_beside_rewrites(581_673_415);
}

fn wait_beside_rewrites(seed: u64) {
    let rng = &mut Rng::with_seed(seed);
    let net = &mut cluster(seed);
    let delay_ms = rng.u64(5..50);
    net.delay_ms = (delay_ms, delay_ms);
    let loss = [0.0, 0.1][rng.usize(..2)];
    net.loss = Box::new(move |_, _| loss);
    let len = [5_000, 20_000, 100_000][rng.usize(..3)];
    let every_ms = [20, 50, 300][rng.usize(..3)];
    let mut rewrites = Rewrites { is_shared: rng.bool(), len, every_ms, count: 0 };
    for _ in 0..rng.u64(..20) {
        rewrites.write(net);
        net.pump(0);
        net.run(every_ms);
    }

    rewrites.write(net);
    let awaited = rewrites.count;
    let host = net.processes[0].0.host().clone();
    let all = Quorum::default().all_peers();
    let waiting = host.begin_wait_seen_by(None, all).expect("a valid quorum");
    let mut waited_ms = 0;
    while !waiting.wait_or_signal(Some(Duration::ZERO)).expect("no refusal") {
        assert!(waited_ms < 20_000, "the wait stalls: {rewrites:?}");
        net.pump(0);
        net.run(10);
        waited_ms += 10;
        if waited_ms % rewrites.every_ms == 0 {
            rewrites.write(net);
        }
    }
    for Program(gossiper) in &net.processes {
        let number = gossiper.host().read(|it| rewrites.number_at(it)).expect("it is open");
        assert!(number >= Some(awaited), "{number:?} confirms {awaited}: {rewrites:?}");
    }
}

/// Each value starts with its serial number.
#[test]
fn a_member_has_every_key_up_to_the_version_that_it_has_acknowledged() {
    super::seeds(20, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let mut config = Config::default();
        config.state.history = rng.bool();
        // A relay without history can pass on a later version, and not tell of what it skips.
        let count = if config.state.history { 3 } else { 2 };
        let net = &mut super::cluster_with(seed, count, &config, |_| {});
        net.loss = Box::new(|_, _| 0.3);
        let mut writes = Vec::new();
        for serial in 0..150_u64 {
            let host = &mut net.processes[0].host;
            let key = format!("k{}", rng.u8(..12));
            let mut value = serial.to_be_bytes().to_vec();
            value.resize([8, 300, 1_500][rng.usize(..3)], 0);
            writes.push((host.set(key.as_bytes(), &value).expect("a write"), key, value));
            if rng.u8(..10) == 0 {
                host.compact(None).expect("a present host");
            }
            net.pump(0);
            for _ in 0..[0, 0, 2, 10][rng.usize(..4)] {
                net.run(10);
                for at in 1..count {
                    let acked = net.processes[0].host.acked_version(&name(at)).unwrap_or(0);
                    for (_, key, value) in writes.iter().filter(|(version, ..)| *version <= acked) {
                        assert!(net.processes[at].get(0, key) >= Some(value), "{at} lacks {key}");
                    }
                }
            }
        }
    });
}

#[test]
fn a_wait_names_the_members_that_it_cannot_call() {
    let net = &mut cluster(1);
    net.loss = Box::new(|from, to| f64::from(from + to == 3 && from * to == 0));
    net.run(60_000);
    let host = net.processes[0].0.host().clone();
    let waiting = host.begin_wait_seen_by(None, Quorum::default().all_peers()).expect("a wait");
    net.pump(0);
    net.run(3_000);
    let text = waiting.timed_out().expect("no panic").to_string();
    assert!(text.contains("this host cannot call 'h3', as when NAT"), "{text}");
}

#[test]
fn the_start_of_a_wait_makes_the_timeout_zero() {
    let net = &mut cluster(1);
    let _waiting = net.processes[0].0.host().begin_wait_seen(None, None).expect("an open host");
    assert_eq!(net.processes[0].timeout_ms(), 0);
    net.pump(0);
    assert!(net.processes[0].timeout_ms() > 0);
}

/// Closes the first gossiper. Returns the result, and the time that it has taken.
fn close(net: &mut Network<Program>) -> (Result<(), Error>, u64) {
    let start = net.now_ms;
    loop {
        match net.processes[0].0.poll_close() {
            Ok(false) => net.pump(0),
            result => return (result.map(drop), net.now_ms - start),
        }
        net.run(50);
    }
}

#[test]
fn a_close_lasts_while_its_writes_are_on_their_way() {
    let net = &mut cluster(1);
    net.link(0).upload = Some(10_000);
    let host = net.processes[0].0.host().clone();
    host.shared().set("large", vec![7; 200_000]).expect("a write");
    let (result, ms) = close(net);
    assert!(result.is_ok() && ms > 20_000, "{result:?} after {ms} ms");
    assert_eq!(host.set("load", "1"), Err(Error::Closed));
    let has_value = |it: &Program| it.0.host().shared().get("large").expect("a host").is_some();
    assert!(net.processes[1..].iter().any(has_value));
}

#[test]
fn a_close_behind_a_partition_fails_only_if_it_loses_data() {
    for has_write in [false, true] {
        let net = &mut cluster(1);
        net.loss = Box::new(|_, _| 1.0);
        let host = net.processes[0].0.host().clone();
        if has_write {
            host.shared().set("sale", "on").expect("a write");
        }
        let (result, ms) = close(net);
        assert_eq!(matches!(result, Err(Error::Unconfirmed(_))), has_write, "{result:?}");
        assert!((7_000..9_000).contains(&ms), "{ms}");
        assert_eq!(host.set("load", "1"), Err(Error::Closed));
    }
}
