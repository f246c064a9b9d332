//! Tests the totals of hosts without nodes.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use plasmid_core::persist::{Checkpoint, Durability, Recovery, StoredCopies};
use plasmid_core::{Config, Error, Host, Limit, Limits, Process, persist};
use plasmid_tests::kit::{gossip, next_warning};
use plasmid_tests::seeds::with_seeds;
use plasmid_tests::values::{self, UPKEEP_END_MS, receive_write, share, share_key};

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);

/// The time at which each test starts, in seconds.
const START: u64 = 1_800_000_000;

fn process(id: &str, generation: u64) -> Process {
    let nonce = generation << 8 | u64::from(id.as_bytes()[0]);
    Process { generation, nonce, seed: nonce }
}

fn start(id: &str, generation: u64, second: u64, limits: Limits) -> Host {
    let mut config = Config { limits, ..Config::default() };
    config.state.history = false;
    let mut host = Host::new(id.as_bytes(), process(id, generation), config).expect("a valid id");
    host.set_card(b"card").expect("a short card");
    tick(&mut host, second);
    host
}

fn host(id: &str) -> Host {
    start(id, 1, 0, Limits::default())
}

fn tick(host: &mut Host, second: u64) {
    host.tick(Duration::from_secs(START + second));
}

fn wait(host: &mut Host, seconds: Range<u64>) {
    seconds.for_each(|second| tick(host, second));
}

fn sync(a: &mut Host, b: &mut Host) {
    (0..3).for_each(|_| gossip(a, b, 16 << 20));
}

fn add(host: &mut Host, amount: i64) -> i64 {
    host.add_to_total(b"hits/", b"alice", amount, MINUTE).expect("room for a share")
}

fn get(host: &Host) -> i64 {
    host.total(b"hits/", b"alice").expect("no overflow")
}

/// Starts a process, and runs its first round with `peer`.
fn newcomer(id: &str, peer: &mut Host, second: u64) -> Host {
    let mut host = start(id, 2 + second, second, Limits::default());
    gossip(&mut host, peer, 16 << 20);
    host
}

fn limit(result: Result<i64, Error>) -> Limit {
    let Err(Error::Limit { limit, .. }) = result else { panic!("{result:?}") };
    limit
}

/// Returns the key and the value of the first pack.
fn pack(host: &Host) -> (Vec<u8>, Vec<u8>) {
    let pack = host.view().shared_entries()[0];
    (pack.key.into(), pack.value.unwrap_or_default().into())
}

fn time_ms(second: u64) -> u64 {
    (START + second) * 1000
}

/// Returns the total that a store has if the host is killed now. It is read 30 seconds later.
fn stored(host: &Host) -> i64 {
    let mut next = start("next", 1, 30, Limits::default());
    for records in persist::all_shared(host.view()) {
        persist::adopt_shared(&mut next, &records).expect("valid records");
    }
    assert_ne!(next.view().shared_len(), 0, "all packs are deleted or have expired");
    get(&next)
}

fn visitor() -> Host {
    let id = [Host::VISITOR_PREFIX, b"v"].concat();
    let mut visitor = Host::new(&id, process("v", 1), Config::default()).expect("a valid id");
    tick(&mut visitor, 0);
    visitor
}

/// The caller holds an outdated version of the pack, so it could not even write the shares again.
#[test]
fn a_call_on_the_shared_map_leaves_a_pack_alone_and_warns() {
    let calls: [fn(&mut Host, &[u8]) -> bool; 4] = [
        |host, key| host.delete_shared(key).is_ok_and(|version| version.is_some()),
        |host, key| host.take_shared(key).is_ok_and(|version| version.is_some()),
        |host, key| host.set_shared(key, b"0", None).is_ok(),
        |host, key| host.set_shared(key, b"0", Some(MINUTE)).is_ok(),
    ];
    for (call, mut b) in calls.into_iter().flat_map(|call| [(call, host("b")), (call, visitor())]) {
        let mut a = host("a");
        a.set_slot(7 << 32);
        add(&mut a, 7);
        sync(&mut b, &mut a);
        add(&mut a, 10);
        tick(&mut b, 1);
        assert!(call(&mut b, &pack(&a).0));
        assert_eq!((stored(&b), b.shared_write_count()), (7, 0));
        let warning = next_warning(&mut b).expect("a warning");
        assert!(warning.contains("'hits/#") && warning.contains("`clear_all`"), "{warning}");
    }
}

#[test]
fn a_program_can_empty_its_map_while_a_total_lasts() {
    let (mut a, mut b) = (host("a"), host("b"));
    a.set_slot(7 << 32);
    add(&mut a, 7);
    sync(&mut b, &mut a);
    let ((key, value), changes) = (pack(&b), b.change_count());
    b.delete_shared(&key).expect("a host that can write");
    assert!(b.change_count() > changes, "the change feed lacks the delete");
    sync(&mut b, &mut a);
    assert_eq!((b.view().shared_len(), b.view().get_shared(&key)), (0, None));
    assert_eq!(b.delete_shared(&key), Ok(None));
    assert_eq!((get(&b), stored(&newcomer("c", &mut b, 0))), (7, 7));

    b.set_shared(&key, &value, Some(MINUTE)).expect("room");
    assert_eq!(pack(&b), pack(&a));
    b.delete_shared(&key).expect("a host that can write");
    add(&mut a, 10);
    sync(&mut b, &mut a);
    assert_eq!(pack(&b), pack(&a));
}

#[test]
fn a_key_that_only_looks_like_that_of_a_pack_is_ordinary() {
    let (mut a, key) = (host("a"), share_key(b"hits/", 1));
    add(&mut a, 7);
    for value in [b"1", b"2"] {
        a.set_shared(&key, value, None).expect("room");
        assert_eq!(a.view().get_shared(&key), Some(&value[..]));
    }
    a.delete_shared(&key).expect("a host that can write");
    assert_eq!((next_warning(&mut a), a.view().get_shared(&key)), (None, None));
}

#[test]
fn a_host_undoes_at_once_what_a_program_elsewhere_has_done_to_a_pack() {
    let mut a = host("a");
    add(&mut a, 7);
    let (key, older) = pack(&a);
    add(&mut a, 10);
    let (newest, its_end_ms) = (pack(&a).1, time_ms(62));
    let writes: [(Option<&[u8]>, u64); 6] = [
        (None, 0),
        (None, its_end_ms),
        (Some(b"0"), 0),
        (Some(b"0"), its_end_ms),
        (Some(&older), its_end_ms + 1),
        (Some(&newest), time_ms(5)),
    ];
    for (value, end_ms) in writes {
        let mut b = newcomer("b", &mut a, 0);
        receive_write(&mut b, &key, value, time_ms(1), end_ms);
        assert_eq!((stored(&b), b.shared_write_count()), (17, 1), "{value:?} until {end_ms}");
    }
}

/// The owner has used the key again, and the node does not know that yet.
#[test]
fn the_delete_of_a_node_never_looks_like_one_of_the_upkeep() {
    let (mut a, mut b) = (host("a"), host("b"));
    add(&mut a, 7);
    let key = pack(&a).0;
    receive_write(&mut b, &key, None, time_ms(0) - 1, UPKEEP_END_MS);
    b.follow_clock(Arc::new(|| Duration::from_secs(START + 1)));
    assert_eq!(b.delete_shared(&key), Ok(None));
    sync(&mut a, &mut b);
    assert_eq!(stored(&a), 7);
}

/// The hosts hold different versions of the pack.
#[test]
fn hosts_that_undo_one_delete_lose_no_add_and_need_no_further_key() {
    let mut a = host("a");
    a.set_slot(7 << 32);
    add(&mut a, 7);
    let mut b = newcomer("b", &mut a, 0);
    add(&mut a, 10);
    let key = pack(&a).0;
    // The second delete is the later one, so the write of `b` wins.
    receive_write(&mut a, &key, None, time_ms(1), 0);
    receive_write(&mut b, &key, None, time_ms(2), 0);
    sync(&mut a, &mut b);
    assert_eq!([&a, &b].map(|it| (stored(it), it.view().shared_len())), [(17, 1); 2]);
    assert_eq!([&a, &b].map(Host::shared_write_count), [4, 1]);
}

#[test]
fn the_files_of_a_pack_and_of_its_delete_merge_in_any_order_without_a_loss() {
    let (mut a, mut b) = (host("a"), host("b"));
    add(&mut a, 7);
    receive_write(&mut b, &pack(&a).0, None, time_ms(1), 0);
    for writers in [[&a, &b], [&b, &a]] {
        let mut next = host("c");
        for records in writers.into_iter().flat_map(|it| persist::all_shared(it.view())) {
            persist::adopt_shared(&mut next, &records).expect("valid records");
        }
        assert_eq!(stored(&next), 7);
    }
}

fn recovery(generation: u64) -> Recovery {
    Recovery::new(b"b", process("b", generation), Config::default(), Durability::Full)
        .expect("a valid id")
}

fn recover(file: impl Iterator<Item = Vec<u8>>) -> Host {
    let mut next = recovery(2);
    for records in file {
        next.read(&records).expect("valid records");
    }
    next.finish().expect("a whole file")
}

fn save(host: &mut Host) {
    while let Some(unsaved) = persist::unsaved(host) {
        persist::saved(host, unsaved);
    }
}

/// A durable host shows its own write only when that is stored.
#[test]
fn a_power_cut_between_a_stored_delete_and_its_undoing_loses_no_add() {
    for has_clock in [true, false] {
        let (mut a, mut b) = (host("a"), recovery(1).finish().expect("a new host"));
        if has_clock {
            tick(&mut b, 0);
        }
        save(&mut b);
        add(&mut a, 7);
        sync(&mut b, &mut a);
        let checkpoint = Checkpoint::new(&mut b);
        receive_write(&mut b, &pack(&a).0, None, time_ms(1), 0);
        assert_eq!((b.view().shared_len(), next_warning(&mut b)), (0, None));

        let delete = StoredCopies::new(&checkpoint).update(b.view());
        let appended = recover(checkpoint.records().chain([delete]));
        let rewritten = recover(Checkpoint::new(&mut b).records());
        let restored = Host::restore(&b.snapshot(), process("b", 2), Config::default());
        for next in [appended, rewritten, restored.expect("a whole snapshot")] {
            assert_eq!(stored(&next), 7, "with a clock: {has_clock}");
        }
    }
}

#[test]
fn an_undoing_that_waits_for_the_disk_takes_in_a_newer_share() {
    let (mut a, mut b) = (host("a"), recovery(1).finish().expect("a new host"));
    a.set_slot(7 << 32);
    tick(&mut b, 0);
    save(&mut b);
    add(&mut a, 7);
    sync(&mut b, &mut a);
    add(&mut a, 10);
    let (key, newer) = pack(&a);
    receive_write(&mut b, &key, None, time_ms(1), 0);
    receive_write(&mut b, &key, Some(&newer), time_ms(1) - 1, time_ms(62));
    save(&mut b);
    assert_eq!(stored(&b), 17);
}

#[test]
fn a_host_undoes_an_overwrite_that_has_expired_on_its_way() {
    // After 0 seconds, the overwrite would still be live by the clock of `a`.
    for seconds in [0, 10] {
        let (mut a, mut b) = (host("a"), start("b", 1, 1, Limits::default()));
        add(&mut a, 7);
        b.set_shared(&pack(&a).0, b"0", Some(Duration::from_millis(50))).expect("room");
        wait(&mut a, 0..seconds);
        wait(&mut b, 1..10);
        sync(&mut a, &mut b);
        assert_eq!(stored(&a), 7);
    }
}

/// Two first adds have raced. So the host keeps a longer version of its share, which is in no pack.
#[test]
fn a_host_undoes_a_delete_with_the_newest_version_of_a_share() {
    let (mut a, mut b) = (host("a"), start("b", 1, 3, Limits::default()));
    a.set_slot(7 << 32);
    add(&mut a, 7);
    let key = pack(&a).0;
    add(&mut b, 1);
    sync(&mut a, &mut b);
    tick(&mut a, 3);
    receive_write(&mut a, &key, None, time_ms(3), 0);
    a.add_to_total(b"hits/", b"bob", 1, MINUTE).expect("room for a share");
    assert_eq!(stored(&a), 8);
}

#[test]
fn a_full_pack_that_replaces_another_costs_neither_its_shares() {
    let limits = Limits { value_bytes: 100, ..Limits::default() };
    let [mut a, mut b] = ["a", "b"].map(|id| start(id, 1, 0, limits));
    add(&mut a, 7);
    add(&mut b, 10);
    let key = pack(&a).0;
    receive_write(&mut a, &key, Some(&pack(&b).1), time_ms(1), time_ms(63));
    assert_eq!(stored(&a), 17);
}

/// The late share only raises that of its successor, so the index keeps neither as it was.
#[test]
fn the_upkeep_keeps_a_late_share_until_its_successor_is_written_again() {
    let (mut late, mut next) = (host("a"), host("b"));
    late.set_slot(7 << 32);
    next.set_slot(7 << 32);
    add(&mut late, 7);
    sync(&mut next, &mut late);
    add(&mut next, 10);
    tick(&mut late, 1);
    add(&mut late, 1);
    sync(&mut next, &mut late);
    for second in 1..30 {
        tick(&mut next, second);
        assert!(stored(&next) >= 8, "after {second} seconds");
    }
    assert_eq!(stored(&next), 18);
}

/// The new pack is usually still under way.
#[test]
fn a_peer_writes_a_share_that_the_upkeep_has_moved_again_only_after_a_while() {
    let (mut a, mut writer) = (host("a"), host("b"));
    add(&mut writer, 7);
    sync(&mut a, &mut writer);
    let key = pack(&a).0;
    receive_write(&mut a, &key, None, time_ms(1), UPKEEP_END_MS);
    assert_eq!(a.view().shared_len(), 0);
    wait(&mut a, 1..30);
    assert_eq!(stored(&a), 7);
}

#[test]
fn a_visitor_reads_totals_and_repairs_nothing() {
    let (mut a, mut visitor) = (host("a"), visitor());
    add(&mut a, 7);
    sync(&mut visitor, &mut a);
    receive_write(&mut visitor, &pack(&a).0, None, time_ms(1), 0);
    wait(&mut visitor, 0..30);
    assert_eq!((get(&visitor), visitor.shared_write_count()), (7, 0));
}

#[test]
fn an_old_snapshot_takes_no_add_back_and_counts_none_twice() {
    let (mut a, mut b) = (host("a"), host("b"));
    add(&mut a, 1);
    let snapshot = a.snapshot();
    add(&mut a, 10);
    sync(&mut a, &mut b);
    let mut a = Host::restore(&snapshot, process("a", 2), Config::default()).expect("a snapshot");
    assert_eq!(a.add_to_total(b"hits/", b"alice", 1, MINUTE), Err(Error::Untimed));
    assert_eq!(get(&a), 1);
    tick(&mut a, 1);
    assert_eq!(add(&mut a, 100), 101);
    sync(&mut a, &mut b);
    assert_eq!((get(&a), get(&b)), (111, 111));
}

#[test]
fn a_writer_can_clear_and_add_many_times_in_one_millisecond() {
    let (mut a, mut b) = (host("a"), host("b"));
    for step in 0..2_500 {
        assert_eq!((add(&mut a, 1), add(&mut a, 1)), (1, 2));
        if step % 7 == 0 {
            sync(&mut a, &mut b);
            assert_eq!(get(&b), 2);
        }
        a.clear_total(b"hits/", b"alice").expect("a host that can write");
    }
}

#[test]
fn past_a_limit_only_new_totals_are_refused() {
    let few_keys = Limits { keys_per_participant: 160, ..Limits::default() };
    let few_bytes = Limits { state_bytes: 140 * 512, ..Limits::default() };
    for (limits, expected) in [(few_keys, Limit::Totals), (few_bytes, Limit::Shares)] {
        let [mut a, mut b] = ["a", "b"].map(|id| start(id, 1, 0, limits));
        for name in 0..140 {
            assert_eq!(a.add_to_total(b"", &[name], 1, MINUTE), Ok(1));
            assert_eq!(a.room_of_totals().iter().any(|it| it.problem().is_some()), name >= 112);
        }
        sync(&mut a, &mut b);
        assert_eq!(limit(b.add_to_total(b"", b"new", 1, MINUTE)), expected);
        (0..140).for_each(|name| assert_eq!(b.add_to_total(b"", &[name], 1, MINUTE), Ok(2)));
        (0..140).for_each(|key| assert!(b.set(&[key], b"").is_ok(), "own keys have their room"));
        wait(&mut b, 1..63);
        assert_eq!(b.add_to_total(b"", b"new", 1, MINUTE), Ok(1));
        a.clear_total(b"", &[0]).expect("a host that can write");
        assert_eq!(a.add_to_total(b"", b"new", 1, MINUTE), Ok(1));
        a.clear_totals(b"").expect("a host that can write");
        assert_eq!(a.room_of_totals().map(|it| it.used), [0, 0]);
    }
    let mut a = host("a");
    assert_eq!(limit(a.add_to_total(b"", b"new", 1, Duration::from_micros(999))), Limit::Ttl);
    assert_eq!(limit(a.add_to_total(b"a", &[b'a'; 1_007], 1, MINUTE)), Limit::KeyBytes);
    assert_eq!(a.add_to_total(&[b'a'; 1_007], b"", 1, Duration::MAX), Ok(1));
    a.leave().expect("a host that can write");
    assert_eq!(newcomer("b", &mut a, 0).total(&[b'a'; 1_007], b""), Ok(1));
}

#[test]
#[ignore = "a slow simulation"]
fn a_hundred_thousand_totals_need_few_shared_keys_and_leave_nothing_behind() {
    let (mut a, mut b) = (host("a"), host("b"));
    let level = b.memory();
    for name in (0..100_000).map(|it| it.to_string()) {
        a.add_to_total(b"hits/", name.as_bytes(), 1, MINUTE).expect("room for a total");
    }
    a.leave().expect("a host that can write");
    sync(&mut b, &mut a);
    assert_eq!(b.add_to_total(b"hits/", b"99999", 1, MINUTE), Ok(2));
    assert_eq!(b.total_names(b"hits/").len(), 100_000);
    assert!(b.view().shared_len() < 200, "{}", b.view().shared_len());
    wait(&mut b, 1..65);
    assert!(b.memory() < level + 50_000, "{}", b.memory());
    assert!(b.participant(b"b").is_some_and(|own| own.is_empty()));
}

/// Replaces a worker each second. Returns the size of the state after each quarter of the time.
fn recycle(agent: &mut Host, seconds: u64, ttl: Duration) -> Vec<usize> {
    let sizes = (0..seconds).filter_map(|second| {
        tick(agent, second);
        let mut worker = newcomer("worker", agent, second);
        let total = worker.add_to_total(b"hits/", b"alice", 1, ttl);
        assert_eq!(total, Ok((second % ttl.as_secs() + 1) as i64));
        if second % 2 == 0 {
            worker.leave().expect("a host that can write");
        }
        sync(&mut worker, agent);
        ((second + 1) % (seconds / 4) == 0).then(|| agent.snapshot().len())
    });
    sizes.collect()
}

#[test]
#[ignore = "a slow simulation"]
fn the_state_stays_flat_through_an_hour_of_recycling() {
    let sizes = recycle(&mut host("agent"), 3_600, MINUTE);
    assert!(sizes[3] <= sizes[0] + sizes[0] / 20, "{sizes:?}");
}

fn add_to(host: &mut Host, name: usize, ttl: Duration) -> i64 {
    host.add_to_total(b"hits/", name.to_string().as_bytes(), 1, ttl).expect("room for a share")
}

fn totals(host: &Host, count: usize) -> Vec<i64> {
    let total = |name: usize| host.total(b"hits/", name.to_string().as_bytes());
    (0..count).map(|name| total(name).expect("no overflow")).collect()
}

fn pack_bytes(host: &Host) -> usize {
    host.view().shared_entries().iter().filter_map(|it| it.value).map(<[u8]>::len).sum()
}

#[test]
fn the_processes_of_a_slot_leave_one_share_for_each_total() {
    let (mut agent, mut sizes) = (host("agent"), Vec::new());
    for turn in 0..40 {
        let mut worker = newcomer(&format!("worker{turn}"), &mut agent, turn);
        worker.set_slot(7 << 32);
        (0..1_000).for_each(|name| assert_eq!(add_to(&mut worker, name, HOUR), turn as i64 + 1));
        sync(&mut worker, &mut agent);
        sizes.push(pack_bytes(&agent));
    }
    assert_eq!(agent.room_of_totals().map(|it| it.used), [1_000; 2]);
    assert!(sizes.iter().all(|size| *size < 5 * sizes[0]), "{sizes:?}");
}

#[test]
fn a_survivor_frees_the_ended_and_the_cleared_totals_of_a_pack() {
    let (mut a, mut b) = (host("a"), host("b"));
    (0..2_000).for_each(|name| _ = add_to(&mut a, name, if name % 4 == 0 { MINUTE } else { HOUR }));
    sync(&mut a, &mut b);
    wait(&mut b, 1..75);
    let mut past = newcomer("c", &mut b, 0);
    assert_eq!(past.total_names(b"hits/").len(), 1_500);
    past.clear_totals(b"hits/").expect("a host that can write");
    sync(&mut past, &mut b);
    wait(&mut b, 75..95);
    assert!(pack_bytes(&b) < 100, "{}", pack_bytes(&b));
}

#[test]
fn a_clear_works_when_other_keys_have_filled_the_state() {
    let limits = Limits { state_bytes: 100_000, ..Limits::default() };
    let [mut a, mut b] = ["a", "b"].map(|id| start(id, 1, 0, limits));
    (0..100).for_each(|name| _ = add_to(&mut a, name, HOUR));
    sync(&mut a, &mut b);
    (0_u32..).find(|key| b.set_shared(&key.to_be_bytes(), b"", None).is_err());
    assert_eq!(b.clear_total(b"hits/", b"1"), Ok(()));
    assert_eq!(totals(&newcomer("c", &mut b, 0), 3), [1, 0, 1]);
    assert_eq!(b.clear_totals(b"hits/"), Ok(()));
    assert_eq!(totals(&newcomer("d", &mut b, 0), 100), [0; 100]);
}

#[test]
fn many_machines_and_many_prefixes_need_few_shared_keys() {
    let mut agent = host("agent");
    for number in 0..1_100 {
        let mut job = host(&format!("job{number}"));
        job.add_to_total(format!("{number}/").as_bytes(), b"", 1, HOUR).expect("room for a share");
        let pack = job.view().shared_entries()[0];
        agent.set_shared(pack.key, pack.value.unwrap_or_default(), Some(HOUR)).expect("room");
    }
    wait(&mut agent, 1..75);
    assert!(agent.view().shared_len() < 40, "{}", agent.view().shared_len());
    assert_eq!(newcomer("new", &mut agent, 75).total_names(b"").len(), 1_100);
}

#[test]
fn a_share_of_the_first_format_moves_from_an_own_key_into_a_pack() {
    let (mut old, start_ms) = (host("a"), START * 1000);
    let value = share(&format!("5 {start_ms} 1 7 {} 0", start_ms + 3_600_000));
    old.set(&share_key(b"hits/alice", !0), &value).expect("a short value");
    let mut a = Host::restore(&old.snapshot(), process("a", 2), Config::default()).expect("a file");
    wait(&mut a, 0..75);
    assert!(a.participant(b"a").is_some_and(|own| own.is_empty()));
    assert_eq!(add(&mut newcomer("b", &mut a, 75), 1), 8);
}

/// Small datagrams bring only some packs, so a writer can die while its shares are moving.
#[test]
#[ignore = "a slow simulation"]
fn a_newcomer_gets_all_that_the_survivors_have_counted() {
    const NAMES: usize = 150;
    with_seeds(20, |seed| {
        let (mut rng, ids) = (fastrand::Rng::with_seed(seed), ["a", "b", "c", "d"]);
        let (mut hosts, mut added) = (ids.map(host), [0; NAMES]);
        for second in 0..60 {
            for _ in 0..rng.usize(..40) {
                let (at, name) = (rng.usize(..4), rng.usize(..NAMES));
                add_to(&mut hosts[at], name, HOUR);
                added[name] += 1;
                if let Ok([a, b]) = hosts.get_disjoint_mut([rng.usize(..4), rng.usize(..4)]) {
                    gossip(a, b, 512);
                }
            }
            if let at @ ..2 = rng.usize(..12)
                && seed % 2 == 0
            {
                hosts[at] = start(ids[at], 2 + second, second, Limits::default());
            }
            hosts.iter_mut().for_each(|host| tick(host, second));
        }
        let counted = hosts.each_ref().map(|host| totals(host, NAMES));
        let mut changes = 0;
        let [first, others @ ..] = &mut hosts;
        for second in 60..300 {
            tick(first, second);
            if second == 240 {
                changes = first.shared_change_count();
            }
            for other in &mut *others {
                tick(other, second);
                sync(first, other);
            }
        }
        assert_eq!(first.shared_change_count(), changes, "the hosts come to rest, seed {seed}");
        let new = totals(&newcomer("new", first, 300), NAMES);
        assert!(hosts.iter().all(|host| totals(host, NAMES) == new), "seed {seed}");
        for (name, total) in new.into_iter().enumerate() {
            let seen = counted.iter().map(|it| it[name]).max().expect("four hosts");
            let least = if seed % 2 == 0 { seen } else { added[name] };
            assert!((least..=added[name]).contains(&total), "seed {seed}");
        }
    });
}

#[test]
fn hosts_on_a_slow_link_write_little_more_than_their_adds() {
    let mut rng = fastrand::Rng::with_seed(1);
    let mut hosts = Vec::from_iter((0..10).map(|at| host(&format!("{at}"))));
    for second in 0..150 {
        for at in 0..10 {
            tick(&mut hosts[at], second);
            if second < 60 {
                add_to(&mut hosts[at], rng.usize(..200), HOUR);
            }
            if let Ok([a, b]) = hosts.get_disjoint_mut([at, rng.usize(..10)]) {
                gossip(a, b, 1200);
            }
        }
    }
    assert!(hosts.iter().all(|host| totals(host, 200).iter().sum::<i64>() == 600));
    let writes: u64 = hosts.iter().map(Host::shared_write_count).sum();
    assert!(writes < 1_200, "{writes}");
}

#[test]
fn further_slots_leave_room_for_other_keys_also_with_small_values() {
    let limits = Limits { state_bytes: 512 * 512, value_bytes: 512, ..Limits::default() };
    let mut a = start("a", 1, 0, limits);
    for slot in 1..3 {
        a.set_slot(slot << 32);
        (0..512).for_each(|name| _ = add_to(&mut a, name, HOUR));
    }
    a.set_slot(3 << 32);
    assert_eq!(limit(a.add_to_total(b"hits/", b"1", 1, HOUR)), Limit::Shares);
    assert!(a.shared_write_count() < 2_000 && a.set_shared(b"key", &[0; 500], None).is_ok());
}

#[test]
fn a_window_of_the_first_format_outlasts_an_earlier_one_that_its_writer_cannot_see() {
    let (mut old, mut new, start_ms) = (host("a"), host("b"), (START + 30) * 1000);
    add(&mut new, 1);
    let value = share(&format!("5 {start_ms} 1 100 {} 0", start_ms + 60_000));
    old.set(&share_key(b"hits/alice", 1), &value).expect("a short value");
    sync(&mut new, &mut old);
    wait(&mut new, 1..61);
    assert_eq!(add(&mut new, 10), 110);
}

/// The clock of the old writer was set back, so its later version has the earlier window.
#[test]
fn versions_of_the_first_format_and_a_clear_give_one_total_in_any_order() {
    let version = |start_ms: u64, count: u64, amount: u64, early_ms: u64| {
        let numbers = format!("5 {start_ms} {count} {amount} {} {early_ms}", time_ms(60));
        values::pack(&[(share_key(b"hits/alice", 1), numbers)])
    };
    let earlier = time_ms(0) - 5_000;
    let packs = [
        version(time_ms(0), 5, 1, 0),
        version(earlier, 6, 10, 0),
        version(earlier, 6, 10, time_ms(60)),
    ];
    for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let mut a = host("a");
        for at in order {
            let key = share_key(b"hits/", at as u64);
            receive_write(&mut a, &key, Some(&packs[at]), time_ms(0), time_ms(62));
        }
        assert_eq!(get(&a), 1, "{order:?}");
    }
}

#[test]
fn an_import_of_older_packs_takes_nothing_back_even_if_the_host_then_dies() {
    let mut a = host("a");
    add(&mut a, 100);
    let backup = a.view().clone();
    add(&mut a, 800);
    for pack in backup.shared_entries() {
        a.set_shared(pack.key, pack.value.unwrap_or_default(), Some(MINUTE)).expect("room");
    }
    let a = Host::restore(&a.snapshot(), process("a", 2), Config::default()).expect("a snapshot");
    assert_eq!(get(&a), 900);
}

#[test]
fn an_import_adds_the_shares_of_a_pack_to_those_that_its_key_holds() {
    let (mut a, mut b) = (host("a"), host("b"));
    add(&mut a, 7);
    add(&mut b, 10);
    a.set_shared(&pack(&a).0, &pack(&b).1, Some(MINUTE)).expect("room");
    assert_eq!((stored(&a), next_warning(&mut a)), (17, None));
}

#[test]
fn the_totals_that_have_ended_during_a_long_stop_count_towards_no_limit() {
    let mut a = host("a");
    add(&mut a, 1);
    tick(&mut a, 86_400);
    assert_eq!(a.room_of_totals().map(|it| it.used), [0, 0]);
}

#[test]
fn an_add_counts_after_a_corrected_clock_has_outrun_its_own_clear() {
    let mut a = start("a", 1, 3_600, Limits::default());
    let mut b = host("b");
    add(&mut a, 1);
    a.clear_total(b"hits/", b"alice").expect("a writable host");
    for second in 0..200 {
        tick(&mut a, 3_600 + second);
        tick(&mut b, second);
        sync(&mut a, &mut b);
    }
    tick(&mut a, 200);
    add(&mut a, 2);
    sync(&mut a, &mut b);
    assert_eq!([get(&a), get(&b)], [2, 2]);
}
