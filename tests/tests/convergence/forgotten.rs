//! Old state that returns after the hosts have forgotten the deletes that it has missed.

mod cluster;
mod random;

use std::time::Duration;

use plasmid_core::persist::{self, Durability, Recovery};
use plasmid_core::wire::Message;
use plasmid_core::{Config, Host, Limits, Mode, Rounds};
use plasmid_tests::kit::{self, A, B, Link, host_with};
use plasmid_tests::seeds::first_seed;

use cluster::{Disk, Stored, Time, config, datagrams, overflow, rounds, set};

fn has(host: &Host, key: &str) -> bool {
    host.view().get_shared(key.as_bytes()).is_some()
}

fn set_aside(host: &Host) -> Vec<String> {
    host.view().set_aside_writes().map(|write| write.key.escape_ascii().to_string()).collect()
}

fn delete(host: &mut Host, key: &str) {
    host.delete_shared(key.as_bytes()).expect("a valid key");
}

/// Returns a member that has deleted "guest", and the state of one that has missed this.
fn missed_delete(time: &Time) -> (Host, [Stored; 3]) {
    let (mut member, mut away) = (time.start("member"), time.start("away"));
    let mut visitor = time.start("plasmid-visitor:1");
    set(&mut visitor, "guest");
    rounds(&mut visitor, &mut member, 1);
    set(&mut member, "kept");
    rounds(&mut away, &mut member, 1);
    set(&mut away, "unsent");
    delete(&mut member, "guest");
    (member, Disk::new(&mut away).forms(&mut away))
}

#[test]
fn a_deleted_key_is_set_aside_in_every_kind_of_store() {
    let time = Time::new();
    let (mut member, stored) = missed_delete(&time);
    overflow(&mut member);
    for (form, stored) in stored.iter().enumerate() {
        let mut back = time.restore("away", stored, 0);
        let mut disk = Disk::new(&mut back);
        rounds(&mut back, &mut member, 2);
        assert!(!has(&member, "guest") && has(&member, "unsent"));
        let warnings = back.take_warnings();
        assert_eq!(warnings, [back.set_aside_problem().expect("a problem")]);
        assert!(warnings[0].contains("'guest'") && back.take_warnings().is_empty());

        let mut again = time.restore("away", &disk.forms(&mut back)[form], 0);
        assert!(!has(&again, "guest") && has(&again, "kept"));
        assert_eq!(set_aside(&again), ["guest"]);
        delete(&mut again, "guest");
        assert_eq!(again.set_aside_problem(), None);
    }
}

#[test]
fn the_members_can_be_replaced_before_and_after_they_forget() {
    let time = Time::new();
    let (mut member, [stored, ..]) = missed_delete(&time);
    for step in 0..4 {
        if step == 2 {
            overflow(&mut member);
        }
        let mut next = time.start(&format!("next-{step}"));
        rounds(&mut next, &mut member, 2);
        member = time.restore("restarted", &Disk::new(&mut next).forms(&mut next)[step % 3], 0);
    }
    let mut back = time.restore("away", &stored, 0);
    rounds(&mut member, &mut back, 2);
    assert!(!has(&member, "guest"));
    assert_eq!(set_aside(&back), ["guest"]);
}

#[test]
fn a_new_process_asks_for_a_second_round_to_get_the_ledger() {
    let time = Time::new();
    let (member, next) = (missed_delete(&time).0, time.start("next"));
    let mut link = Link::new([next, member], Rounds::Many, Mode::PushPull).with_pushes();
    for is_needed in [true, false] {
        link.stream.gossip();
        link.send(A);
        link.send(B);
        assert_eq!(
            link.stream.end().pusher_mut().expect("pushes").take_need_for_round(),
            is_needed
        );
    }
}

#[test]
fn a_host_that_has_set_a_value_aside_keeps_it_away_after_the_deleter_has_gone() {
    let time = Time::new();
    let (mut member, mut script) = (time.start("member"), time.start("script"));
    set(&mut member, "flag");
    rounds(&mut script, &mut member, 1);
    let [stored, ..] = Disk::new(&mut member).forms(&mut member);
    delete(&mut script, "flag");
    overflow(&mut script);
    // The member lacks this value, so it cannot take the script's ledger.
    set(&mut script, "done");
    // One round finds the value, and a push carries the objection.
    let link = Link::new([&mut member, &mut script], Rounds::Many, Mode::PushPull);
    link.with_pushes().round();
    assert_eq!(set_aside(&member), ["flag"]);

    let mut next = time.start("next");
    rounds(&mut next, &mut member, 2);
    rounds(&mut next, &mut time.restore("away", &stored, 0), 2);
    assert!(!has(&next, "flag"));
}

#[test]
fn a_delete_from_a_clock_that_was_years_ahead_keeps_no_later_value_away() {
    let now = Duration::from_secs(1_766_000_000);
    let [mut ahead, mut writer] = ["ahead", "writer"].map(|id| host_with(id, config()));
    ahead.tick(now + Duration::from_secs(3 * 365 * 86_400));
    set(&mut ahead, "flag");
    delete(&mut ahead, "flag");
    (0..3).for_each(|_| overflow(&mut ahead));
    ahead.tick(now);
    writer.tick(now);
    set(&mut writer, "flag");
    rounds(&mut writer, &mut ahead, 2);
    assert!(has(&writer, "flag") && has(&ahead, "flag"));
}

#[test]
fn a_successor_with_an_earlier_clock_loses_no_write_that_a_relay_has_set_aside() {
    let time = Time::new();
    let (mut member, mut earlier) = (time.start("member"), time.start("writer"));
    set(&mut earlier, "old");
    time.pass(10_000);
    overflow(&mut earlier);
    rounds(&mut earlier, &mut member, 2);
    let (mut writer, mut relay) = (time.start_with("writer", config(), 5_000), time.start("relay"));
    set(&mut writer, "flag");
    rounds(&mut writer, &mut relay, 1);
    rounds(&mut relay, &mut member, 3);
    assert_eq!(set_aside(&relay), ["flag"]);
    rounds(&mut writer, &mut relay, 4);
    assert!(has(&writer, "flag") && has(&relay, "flag"));
}

/// Makes a span of the id of a host without a node, and lets that host forget its deletes.
fn make_span(host: &mut Host, from: Duration, to: Duration) {
    for time in [from, to] {
        host.tick(time);
        set(host, "brief");
    }
    host.tick(to + Duration::from_secs(1));
    delete(host, "brief");
    overflow(host);
}

#[test]
fn a_successor_loses_no_write_when_its_clock_jumps_across_the_span_of_its_id() {
    let hour = |hours: u64| Duration::from_secs(1_766_000_000 + 3600 * hours);
    let [mut member, mut earlier] = ["member", "writer"].map(|id| host_with(id, config()));
    member.tick(hour(6));
    make_span(&mut earlier, hour(3), hour(3) + Duration::from_secs(60));
    rounds(&mut earlier, &mut member, 2);
    overflow(&mut member);

    let mut writer = kit::start("writer", kit::process(hour(6).as_secs(), 2), config());
    for (time, key) in [(hour(0), "a"), (hour(3) + Duration::from_secs(30), "b"), (hour(6), "c")] {
        writer.tick(time);
        set(&mut writer, key);
    }
    rounds(&mut writer, &mut member, 4);
    assert!(has(&writer, "b") && has(&member, "b"));
}

#[test]
fn a_value_that_was_set_aside_years_ahead_hides_no_later_write() {
    let now = Duration::from_secs(1_766_000_000);
    let later = now + Duration::from_secs(3 * 365 * 86_400);
    for is_own_write in [true, false] {
        let recovery = Recovery::new(b"durable", kit::process(1, 1), config(), Durability::Full);
        let mut durable = recovery.and_then(Recovery::finish).expect("a valid id");
        let [mut deleter, mut peer] = ["deleter", "peer"].map(|id| host_with(id, config()));
        durable.tick(later);
        deleter.tick(later);
        set(&mut durable, "flag");
        save(&mut durable);
        rounds(&mut deleter, &mut durable, 1);
        delete(&mut deleter, "flag");
        (0..3).for_each(|_| overflow(&mut deleter));
        rounds(&mut durable, &mut deleter, 3);
        assert_eq!(set_aside(&durable), ["flag"]);

        durable.tick(now);
        peer.tick(now);
        set(if is_own_write { &mut durable } else { &mut peer }, "flag");
        save(&mut durable);
        rounds(&mut peer, &mut durable, 3);
        assert!(has(&durable, "flag") && has(&peer, "flag"));
    }
}

fn save(host: &mut Host) {
    while let Some(unsaved) = persist::unsaved(host) {
        persist::saved(host, unsaved);
    }
}

#[test]
fn a_follower_cannot_object() {
    let time = Time::new();
    let (mut member, [stored, ..]) = missed_delete(&time);
    overflow(&mut member);
    let mut back = time.restore("away", &stored, 0);
    rounds(&mut back, &mut member, 1);
    let mut link = Link::new([&mut member, &mut back], Rounds::Many, Mode::PushPull);
    link.exchange = link.hosts[B].read_only_exchange(Rounds::Many);
    // Only the second Syn knows its peer, and so has the objection.
    for _ in 0..2 {
        link.stream.gossip();
        link.send(A);
        link.send(B);
    }
    assert!(has(&back, "guest"));
}

#[test]
fn stale_siblings_keep_their_keys_until_they_meet_the_cluster() {
    let time = Time::new();
    let (mut member, [_, directory, _]) = missed_delete(&time);
    overflow(&mut member);
    let [mut one, mut two] = ["one", "two"].map(|id| time.restore(id, &directory, 0));
    let mut empty = time.start("empty");
    overflow(&mut one);
    rounds(&mut two, &mut one, 2);
    rounds(&mut empty, &mut two, 2);
    assert!(has(&empty, "guest"), "this could be all that is left of the cluster");
    rounds(&mut one, &mut member, 2);
    rounds(&mut two, &mut one, 2);
    rounds(&mut two, &mut empty, 2);
    for host in [&member, &one, &two, &empty] {
        assert!(!has(host, "guest") && has(host, "kept") && has(host, "unsent"));
    }
}

#[test]
fn a_value_that_an_expired_key_has_replaced_stays_away() {
    let time = Time::new();
    let (mut member, mut frozen) = (time.start("member"), time.start("frozen"));
    set(&mut frozen, "mode");
    rounds(&mut frozen, &mut member, 1);
    member.set_shared(b"mode", b"brief", Some(Duration::from_secs(1))).expect("a small value");
    time.pass(2000);
    overflow(&mut member);
    rounds(&mut frozen, &mut member, 2);
    assert!(!has(&member, "mode"));
    assert_eq!(set_aside(&frozen), ["mode"]);
}

/// Returns the records of a data directory that has seen a lease and then its delete.
fn lease_and_delete(host: &mut Host) -> [Vec<u8>; 2] {
    let mut position = persist::SharedPosition::now(host);
    host.set_shared(b"lease", b"mine", Some(Duration::from_secs(3600))).expect("a small value");
    let lease = persist::shared_since(host, &mut position).expect("recent changes");
    delete(host, "lease");
    [lease, persist::shared_since(host, &mut position).expect("recent changes")]
}

#[test]
fn the_file_of_an_ended_sibling_revives_no_forgotten_key() {
    let mut host = Time::new().start("worker");
    let file = lease_and_delete(&mut host);
    overflow(&mut host);
    let mut position = persist::SharedPosition::now(&mut host);
    let mut merge = persist::Merge::default();
    file.iter().for_each(|records| merge.survey(records).expect("valid records"));
    for records in file {
        merge.apply(&mut host, &records, true).expect("valid records");
        assert!(!has(&host, "lease"));
    }
    assert_eq!(persist::shared_since(&mut host, &mut position), Some(Vec::new()));
}

#[test]
fn an_old_lease_survives_a_start_and_yields_to_an_old_delete() {
    let time = Time::new();
    let [lease, delete] = lease_and_delete(&mut time.start("ended"));
    let mut host = time.start("worker");
    overflow(&mut host);
    persist::adopt_shared(&mut host, &lease).expect("valid records");
    assert!(has(&host, "lease"));
    persist::adopt_shared(&mut host, &delete).expect("valid records");
    assert!(!has(&host, "lease"));
}

#[test]
fn a_default_after_a_delete_spreads_but_loses_to_an_unseen_value() {
    for is_forgotten in [false, true] {
        let time = Time::new();
        let (mut worker, mut operator) = (time.start("worker"), time.start("operator"));
        for key in ["free", "taken"] {
            set(&mut worker, key);
            delete(&mut worker, key);
        }
        if is_forgotten {
            overflow(&mut worker);
        }
        rounds(&mut operator, &mut worker, 2);
        set(&mut operator, "taken");
        // The span of the worker now covers the time of the operator's write.
        (0..3).for_each(|_| _ = set(&mut worker, "other"));
        delete(&mut worker, "other");
        for key in [&b"free"[..], b"taken"] {
            assert_eq!(worker.shared_or_default(key, b"default"), Ok(b"default".into()));
        }
        rounds(&mut operator, &mut worker, 2);
        for host in [&worker, &operator] {
            assert_eq!(host.view().get_shared(b"free"), Some(&b"default"[..]));
            assert_eq!(host.view().get_shared(b"taken"), Some(&b"on"[..]));
        }
    }
}

#[test]
fn the_earlier_values_of_a_deleted_key_stay_away_too() {
    for has_successor in [false, true] {
        let time = Time::new();
        let (mut writer, mut away) = (time.start("writer"), time.start("away"));
        set(&mut writer, "guest");
        rounds(&mut away, &mut writer, 1);
        if has_successor {
            writer = time.restore("", &Stored::Snapshot(writer.snapshot()), 0);
        }
        for key in ["kept", "guest", "guest"] {
            set(&mut writer, key);
        }
        delete(&mut writer, "guest");
        overflow(&mut writer);
        rounds(&mut away, &mut writer, 2);
        assert_eq!(set_aside(&away), ["guest"]);
    }
}

/// A writer that replaces its own value adds no span. The span of the second value must cover both.
#[test]
fn a_replaced_value_stays_away_in_any_order_of_the_files() {
    let time = Time::new();
    let file = |host: &Host| Vec::from_iter(persist::all_shared(host.view()).flatten());
    let mut writer = time.start("writer");
    set(&mut writer, "guest");
    let first_value = file(&writer);
    set(&mut writer, "guest");
    let second_value = file(&writer);
    let mut other = time.start("other");
    delete(&mut other, "guest");
    let deleted = file(&other);

    for files in [[&second_value, &deleted], [&deleted, &second_value]] {
        let mut host = time.start("worker");
        for records in files {
            persist::adopt_shared(&mut host, records).expect("valid records");
        }
        overflow(&mut host);
        persist::adopt_shared(&mut host, &first_value).expect("valid records");
        assert!(!has(&host, "guest"));
    }
}

/// The ledger has room for 8,192 spans.
#[test]
fn a_writer_needs_one_span_for_any_number_of_deletes() {
    let time = Time::new();
    let (mut member, mut away) = (time.start("member"), time.start("away"));
    set(&mut member, "guest");
    rounds(&mut away, &mut member, 1);
    delete(&mut member, "guest");
    (0..2000).for_each(|_| overflow(&mut member));
    assert!(member.snapshot().len() < 2000);
    rounds(&mut away, &mut member, 2);
    assert_eq!(set_aside(&away), ["guest"]);
}

/// More keys than the ledger has spans.
const TOKENS: usize = 8_200;

/// Returns a member, and the state of one that is switched off. Both have the keys of a job that
/// was killed before its span had spread.
fn tokens_of_a_killed_job(time: &Time) -> (Host, [Stored; 3]) {
    let [mut job, mut member, mut away] = ["job", "member", "away"].map(|id| time.start(id));
    (0..TOKENS).for_each(|key| _ = set(&mut job, &format!("token/{key}")));
    for records in persist::all_shared(job.view()) {
        persist::salvage_shared(&mut member, &records).expect("valid records");
    }
    set(&mut member, "kept");
    rounds(&mut away, &mut member, 1);
    (member, Disk::new(&mut away).forms(&mut away))
}

fn delete_tokens(member: &mut Host) {
    (0..TOKENS).for_each(|key| delete(member, &format!("token/{key}")));
    overflow(member);
}

#[test]
fn keys_stay_deleted_after_the_ledger_has_overflowed() {
    const NEW_KEYS: usize = 2_000;
    let time = Time::new();
    let (mut member, stored) = tokens_of_a_killed_job(&time);
    delete_tokens(&mut member);
    // With so many keys, a round on a stream finds the tokens only in its later messages.
    (0..NEW_KEYS).for_each(|key| _ = set(&mut member, &format!("new/{key}")));
    let member = Stored::Snapshot(member.snapshot());
    let meetings: [fn(&mut Host, &mut Host); 3] = [
        |back, member| rounds(back, member, 1),
        // Only the second Syn knows its peer, and so has the objections.
        |back, member| rounds(member, back, 3),
        |back, member| _ = datagrams(back, member, 60_000, 5),
    ];
    for (form, meet) in stored.iter().zip(meetings) {
        let mut member = time.restore("member", &member, 0);
        let mut back = time.restore("away", form, 0);
        let mut sibling = time.restore("sibling", &stored[1], 0);
        for _ in 0..50 {
            rounds(&mut back, &mut sibling, 2);
            meet(&mut back, &mut member);
        }
        assert_eq!(member.view().shared_len(), NEW_KEYS + ["kept"].len());
        assert_eq!((set_aside(&back).len(), set_aside(&sibling).len()), (TOKENS, TOKENS));
    }
}

#[test]
fn restarts_and_deploys_with_a_full_ledger_set_nothing_aside() {
    let time = Time::new();
    let mut member = tokens_of_a_killed_job(&time).0;
    delete_tokens(&mut member);
    for form in 0..3 {
        // The peer is down for a while, and lacks a key that the member has stored.
        let mut peer = time.start("peer");
        rounds(&mut peer, &mut member, 2);
        let stored_peer = Disk::new(&mut peer).forms(&mut peer);
        set(&mut member, &format!("missed/{form}"));
        overflow(&mut member);
        member = time.restore("member", &Disk::new(&mut member).forms(&mut member)[form], 0);
        let (mut peer, mut new) = (time.restore("peer", &stored_peer[form], 0), time.start("new"));
        rounds(&mut member, &mut peer, 3);
        rounds(&mut new, &mut member, 3);
        // Neither is a key in doubt that a partition has held up.
        set(&mut member, &format!("late/{form}"));
        overflow(&mut peer);
        rounds(&mut member, &mut peer, 3);
        for host in [&mut member, &mut peer, &mut new] {
            assert!(has(host, &format!("missed/{form}")));
            assert!(set_aside(host).is_empty());
        }
    }
}

#[test]
fn a_successor_whose_clock_is_set_back_loses_no_write() {
    let time = Time::new();
    let (mut member, mut second) = member_and_early_successor(&time);
    set(&mut second, "early");
    rounds(&mut second, &mut member, 3);
    set(&mut second, "late");
    rounds(&mut second, &mut member, 1);
    assert!(has(&member, "early") && has(&member, "late"));
}

/// Returns a member, and a process whose clock is within the span that its id has at that member.
fn member_and_early_successor(time: &Time) -> (Host, Host) {
    let mut member = time.start("member");
    let mut first = time.start("worker");
    overflow(&mut first);
    time.pass(60_000);
    overflow(&mut first);
    rounds(&mut first, &mut member, 2);
    (member, time.start_with("worker", config(), 30_000))
}

#[test]
fn a_successor_loses_no_write_to_an_objection_that_a_host_passes_on_without_its_span() {
    for has_span_first in [false, true] {
        let time = Time::new();
        let (mut member, mut second) = member_and_early_successor(&time);
        let mut other = time.start("other");
        set(&mut second, "early");
        rounds(&mut second, &mut other, 1);
        datagrams(&mut member, &mut other, 60_000, 5);
        assert_eq!(set_aside(&other), ["early"]);
        if has_span_first {
            Link::new([&mut second, &mut member], Rounds::Many, Mode::Pull).round();
            Link::new([&mut second, &mut member], Rounds::Many, Mode::Pull).round();
        }
        rounds(&mut second, &mut other, 2);
        assert_eq!(has(&second, "early"), has_span_first);
        rounds(&mut second, &mut member, 3);
        rounds(&mut second, &mut other, 1);
        assert!(has(&second, "early") && has(&member, "early") && has(&other, "early"));
    }
}

#[test]
fn a_successor_does_not_bring_back_what_it_has_written_after_the_span_of_its_id() {
    for has_span_of_its_own_first in [false, true] {
        let time = Time::new();
        let (mut member, mut second) = member_and_early_successor(&time);
        set(&mut second, "early");
        if has_span_of_its_own_first {
            overflow(&mut second);
        }
        rounds(&mut second, &mut member, 3);
        time.pass(60_000);
        set(&mut second, "token");
        overflow(&mut second);
        rounds(&mut second, &mut member, 3);
        delete(&mut member, "token");
        time.pass(60_000);
        overflow(&mut member);
        rounds(&mut second, &mut member, 3);
        assert!(has(&member, "early") && !has(&member, "token"));
        assert_eq!(set_aside(&second), ["token"]);
    }
}

#[test]
fn an_objection_names_the_span_of_the_writer_although_the_key_has_a_span_too() {
    let time = Time::new();
    let mut member = member_and_early_successor(&time).0;
    let limits = Limits { value_bytes: 100, ..config().limits };
    let mut second = time.start_with("worker", Config { limits, ..config() }, 30_000);
    let mut other = time.start_with("other", config(), 40_000);
    set(&mut other, "early");
    set(&mut second, "early");
    rounds(&mut other, &mut second, 1);
    datagrams(&mut member, &mut other, 60_000, 5);
    assert_eq!(set_aside(&other), ["early"]);
    rounds(&mut other, &mut member, 2);
    // The successor refuses this value, so it never takes the member's ledger.
    member.set_shared(b"large", &[7; 200], None).expect("a small value");
    rounds(&mut second, &mut member, 3);
    assert!(has(&second, "early") && has(&member, "early"));
}

#[test]
fn a_value_that_a_successor_writes_again_replaces_no_write_that_waits_for_the_disk() {
    let now = |seconds: u64| Duration::from_secs(1_766_000_000 + seconds);
    let mut member = host_with("member", config());
    let mut first = host_with("worker", config());
    member.tick(now(120));
    make_span(&mut first, now(0), now(60));
    rounds(&mut first, &mut member, 2);

    let recovery = Recovery::new(b"worker", kit::process(2, 2), config(), Durability::Full);
    let mut second = recovery.and_then(Recovery::finish).expect("a valid id");
    second.tick(now(30));
    set(&mut second, "flag");
    save(&mut second);
    second.set_shared(b"flag", b"newer", None).expect("a small value");
    for _ in 0..3 {
        rounds(&mut second, &mut member, 2);
        save(&mut second);
    }
    assert_eq!(member.view().get_shared(b"flag"), Some(&b"newer"[..]));
}

#[test]
fn a_value_that_a_successor_writes_again_still_loses_to_a_later_write() {
    let time = Time::new();
    let (mut member, mut second) = member_and_early_successor(&time);
    set(&mut second, "flag");
    time.pass(10_000);
    let mut other = time.start("other");
    other.set_shared(b"flag", b"later", None).expect("a small value");
    time.pass(60_000);
    rounds(&mut second, &mut member, 3);
    assert!(has(&member, "flag"));
    rounds(&mut other, &mut member, 2);
    assert_eq!(member.view().get_shared(b"flag"), Some(&b"later"[..]));
}

#[test]
fn the_keys_that_damage_has_cost_are_not_taken_for_deleted() {
    let time = Time::new();
    let (mut member, mut peer) = (time.start("member"), time.start("peer"));
    overflow(&mut member);
    set(&mut member, "kept");
    overflow(&mut member);
    rounds(&mut peer, &mut member, 1);
    let last = persist::all_shared(member.view()).last().expect("the ledger");
    let mut salvaged = time.start("salvaged");
    persist::salvage_shared(&mut salvaged, &last).expect("valid records");
    rounds(&mut salvaged, &mut peer, 2);
    assert!(has(&salvaged, "kept"));
}

#[test]
fn a_value_with_a_ttl_stays_away_after_a_write_that_has_ended_earlier() {
    for ttl in [Some(Duration::from_millis(1)), None] {
        let time = Time::new();
        let (mut member, mut away) = (time.start("member"), time.start("away"));
        member.set_shared(b"guest", b"on", Some(Duration::from_secs(3600))).expect("a write");
        rounds(&mut away, &mut member, 1);
        member.set_shared(b"guest", b"off", ttl).expect("a write");
        delete(&mut member, "guest");
        time.pass(10);
        overflow(&mut member);
        rounds(&mut away, &mut member, 2);
        assert!(!has(&member, "guest"));
        assert_eq!(set_aside(&away), ["guest"]);

        away.tick(Duration::from_millis(time.pass(3_600_000)));
        away.tick(Duration::from_millis(time.pass(3_700_000)));
        assert!(set_aside(&away).is_empty(), "the value has expired");
    }
}

#[test]
fn malformed_sections_do_no_harm() {
    let (time, mut rng) = (Time::new(), fastrand::Rng::with_seed(first_seed()));
    let (mut member, mut peer) = (time.start("member"), time.start("peer"));
    set(&mut member, "kept");
    let syn = peer.initiate(1200).expect("a valid budget");
    for _ in 0..2000 {
        let mut byte = || [0, 1, 0x7f, 0xff, rng.u8(..)][rng.usize(..5)];
        let body: Vec<u8> = (0..usize::from(byte())).map(|_| byte()).collect();
        let mut message = Message::decode(&syn).expect("a valid message");
        message.skipped = vec![(34, &body), (36, &body)];
        member.receive(&message.encode(), 1200).expect("invalid lines are ignored");
    }
    let mut restored = time.restore("", &Stored::Snapshot(member.snapshot()), 0);
    rounds(&mut peer, &mut restored, 2);
    assert!(has(&peer, "kept"));
}

#[test]
fn the_digests_of_a_large_state_leave_room_for_objections() {
    let (time, config) = (Time::new(), Config::default());
    let [mut member, mut away] =
        ["member", "away"].map(|id| time.start_with(id, config.clone(), 0));
    (0..14_000).for_each(|key| _ = set(&mut member, &key.to_string()));
    rounds(&mut away, &mut member, 1);
    (0..80_000).for_each(|key| delete(&mut member, &key.to_string()));
    rounds(&mut away, &mut member, 10);
    assert_eq!(away.view().shared_len(), 0);
}
