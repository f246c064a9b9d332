//! Flow control, in clusters with default options and small datagrams.

use std::time::Duration;

use plasmid_core::{Config, Host, MIN_BUDGET, Process, wire};
use plasmid_tests::craft::{Craft, answering, tag, varint};
use plasmid_tests::kit::{self, gossip, round};
use plasmid_tests::paper::{Experiment, Faults, Mtu, Sizes, jain, max, mean};
use plasmid_tests::seeds::first_seed;

fn cluster(hosts: usize, budget: usize, sizes: Sizes) -> Experiment {
    Experiment::new(hosts, Config::default(), sizes, Mtu::Bytes(budget), first_seed())
}

/// Lets the rates settle. Returns the mean of the highest staleness, and each host's written bytes.
fn observe(all: &mut Experiment) -> (f64, Vec<f64>) {
    observe_for(all, 240)
}

fn observe_for(all: &mut Experiment, periods: usize) -> (f64, Vec<f64>) {
    let seconds = all.period_ms.div_ceil(1000);
    let run_period = |all: &mut Experiment| (0..seconds).for_each(|_| all.run_second());
    (0..120).for_each(|_| run_period(all));
    all.members.iter_mut().for_each(|member| member.written = 0);
    let count = all.members.len();
    let staleness = Vec::from_iter((0..periods).map(|period| {
        run_period(all);
        max(&all.stale(period % count, 0..count))
    }));
    (mean(&staleness), all.members.iter().map(|member| member.written as f64).collect())
}

fn total(all: &mut Experiment) -> f64 {
    observe(all).1.iter().sum()
}

fn greedy(hosts: usize) -> Experiment {
    let mut all = cluster(hosts, 1200, 4..=100);
    all.members.iter_mut().for_each(|member| member.desire(200.0));
    all
}

/// Compares a fifth of the writes that would fill all messages with ten times as many as that.
fn check_overload(hosts: usize, budget: usize, sizes: Sizes, prepare: fn(&mut Experiment)) {
    let size = (sizes.start() + sizes.end()) / 2 + 20;
    // A host writes about ten values above the budget in 240 periods. One more would look unfair.
    let periods = if *sizes.end() > budget { 960 } else { 240 };
    let [calm, paced, unpaced] =
        [(0.2, false), (10.0, true), (10.0, false)].map(|(load, is_on)| {
            let mut all = cluster(hosts, budget, sizes.clone());
            all.faults.lost = 0.2;
            prepare(&mut all);
            let capacity =
                2000.0 * budget as f64 / (size * (hosts - 1)) as f64 / all.period_ms as f64;
            all.members.iter_mut().for_each(|it| it.rate = load * capacity);
            if is_on {
                all.members.iter_mut().for_each(|it| it.desire(it.rate));
            }
            observe_for(&mut all, periods)
        });
    let (fairness, gain) = (jain(&paced.1), mean(&paced.1) / mean(&calm.1));
    let case = format!("{hosts} hosts, {budget} B, values of {sizes:?}");
    let (calm, paced, unpaced) = (calm.0, paced.0, unpaced.0);
    println!("{case}: {calm:.1} s, {paced:.1} s, {unpaced:.1} s, {fairness:.4}, {gain:.2} x");
    // Full messages cost about a second. A tiny cluster whose rounds happen to follow each other
    // needs less than that when it is calm.
    let limit = if hosts <= 4 { calm + 2.0 } else { 2.0 * calm };
    assert!(paced < limit && unpaced > 2.0 * calm, "{case}");
    assert!(fairness >= 0.99 && gain > 0.5, "{case}");
}

#[test]
#[ignore = "simulates up to 40 overloaded hosts"]
fn ten_times_too_many_writes_on_a_lossy_network_stay_fresh_and_fair() {
    check_overload(3, 512, 4..=40, |_| ());
    check_overload(4, 512, 4..=40, |_| ());
    check_overload(8, 1200, 4..=3000, |_| ());
    check_overload(12, 8000, 4..=2000, |_| ());
    check_overload(16, 1200, 4..=200, |_| ());
    check_overload(40, 1200, 4..=60, |_| ());
}

mod deep {
    #[test]
    #[ignore = "simulates 128 overloaded hosts"]
    fn ten_times_too_many_writes_of_128_hosts_stay_fresh_and_fair() {
        super::check_overload(128, 1200, 4..=20, |_| ());
        super::check_overload(128, 12_000, 4..=200, |_| ());
    }
}

#[test]
#[ignore = "a slow simulation"]
fn flow_control_works_in_a_star_and_with_slow_or_fast_rounds() {
    check_overload(12, 1200, 4..=60, |all| all.is_star = true);
    check_overload(8, 512, 4..=40, |all| all.period_ms = 20_000);
    check_overload(6, 1200, 100..=200, |all| all.period_ms = 200);
}

#[test]
fn faults_restarts_and_departures_do_not_change_the_total_rate_for_good() {
    let (mut all, before) = (greedy(24), total(&mut greedy(12)));
    all.faults = Faults { lost: 0.3, late: 0.3, repeated: 0.5 };
    for at in 0..48 {
        all.members[at % 24] = all.member(at % 24);
        all.members[at % 24].desire(200.0);
        (0..3).for_each(|_| all.run_second());
    }
    all.members.truncate(12);
    all.faults = Faults::default();
    let ratio = total(&mut all) / before;
    assert!((0.8..1.25).contains(&ratio), "{ratio}");
}

#[test]
#[ignore = "a slow simulation"]
fn the_rates_stay_useful_while_messages_are_late_and_repeated() {
    // The ratio is near its lower bound, so it needs a long sample.
    let before = observe_for(&mut greedy(12), 960);
    let mut all = greedy(12);
    all.faults = Faults { lost: 0.0, late: 0.2, repeated: 0.5 };
    let (staleness, bytes) = observe_for(&mut all, 960);
    let ratio = mean(&bytes) / mean(&before.1);
    assert!((0.6..1.25).contains(&ratio) && staleness < 2.0 * before.0, "{ratio} {staleness}");
}

#[test]
fn the_others_get_what_modest_idle_and_unpaced_hosts_leave() {
    let (mut all, before) = (greedy(16), total(&mut greedy(16)));
    all.members[..8].iter_mut().for_each(|member| member.rate = 0.0);
    all.members[8..14].iter_mut().for_each(|member| member.desire(0.2));
    // A modest host writes too rarely for random sizes to even out.
    all.members[8..14].iter_mut().for_each(|member| member.sizes = 52..=52);
    all.members[8..11].iter_mut().for_each(|member| member.host.set_writes_per_minute(0));
    all.members[15].sizes = 200..=300;
    let (staleness, bytes) = observe(&mut all);
    let ratio = bytes.iter().sum::<f64>() / before;
    assert!(staleness < 8.0 && ratio > 0.7, "{staleness} {ratio}");
    assert!(jain(&bytes[8..14]) > 0.98 && jain(&bytes[14..]) > 0.98, "{bytes:?}");
}

#[test]
fn a_host_that_has_had_the_whole_rate_soon_shares_it() {
    let mut all = cluster(32, 1200, 20..=20);
    all.members.iter_mut().for_each(|member| member.desire(0.1));
    all.members[0].desire(200.0);
    observe(&mut all);
    // The rate rises and falls all the time, so a single sample says little.
    let samples = Vec::from_iter((0..120).map(|_| {
        all.run_second();
        all.members[0].advised_rate()
    }));
    assert!(mean(&samples) > 20.0, "{samples:?}");
    all.members.iter_mut().for_each(|member| member.desire(200.0));
    (0..20).for_each(|_| all.run_second());
    let rates = Vec::from_iter(all.members.iter().map(|member| member.advised_rate()));
    assert!(jain(&rates) > 0.98, "{rates:?}");
}

#[test]
fn idle_hosts_do_not_save_up_for_a_flood() {
    let mut all = greedy(16);
    all.members.iter_mut().for_each(|member| member.rate = 0.05);
    observe(&mut all);
    let paces: u64 = all.members.iter().filter_map(|member| member.host.write_pace()).sum();
    assert!(paces < 2 * 1200 * 1000, "{paces}");
}

fn host(id: &[u8], writes_per_minute: u64) -> Host {
    let process = Process { generation: 1 << 56, nonce: id[0].into(), seed: 1 };
    let mut host = kit::start(id, process, answering());
    host.set_writes_per_minute(writes_per_minute);
    host
}

#[test]
fn a_claim_of_a_peer_is_checked_and_limited() {
    let pace_after = |body: Vec<u8>| {
        let syn = Craft::new(1, wire::cluster_hash(b"")).section(tag::DIGEST, &[0]);
        let mut host = host(b"a", u64::MAX);
        host.receive(&syn.section(tag::RATES, &body).finish(), 1200).expect("a valid Syn");
        host.write_pace()
    };
    let rates = |desired, allowed| [varint(desired), varint(allowed)].concat();
    assert_eq!(pace_after(rates(1 << 48, 900_000)), Some(450_000));
    assert_eq!(pace_after(rates(1, 1 << 48)), Some(1_200_000));
    for invalid in [varint(7), vec![1, 0x80], rates(1, (1 << 48) + 1), rates(1 << 62, 900_000)] {
        assert_eq!(pace_after(invalid), pace_after(rates(1, 0)));
    }
}

#[test]
fn own_and_shared_writes_count_and_none_is_refused() {
    for (desired, delay) in [(0, Duration::ZERO), (30, Duration::from_secs(2))] {
        let (mut own, mut shared) = (host(b"a", desired), host(b"b", desired));
        for _ in 0..100 {
            own.set(b"k", b"v").and_then(|_| shared.set_shared(b"k", b"v", None)).expect("writes");
        }
        for host in [own, shared] {
            assert!(host.write_delay().abs_diff(delay) <= delay / 100, "{:?}", host.write_delay());
        }
    }
}

#[test]
fn a_program_without_a_limit_of_its_own_is_paced_before_its_first_round() {
    let mut host = host(b"a", u64::MAX);
    [1, 3600].into_iter().for_each(|second| host.tick(Duration::from_secs(second)));
    let write = |_: &u32| host.write_delay().is_zero() && host.set(b"k", &[0; 95]).is_ok();
    assert_eq!((0..1000).take_while(write).count(), 13);
    // The rate now falls, but that does not make the earlier writes more expensive.
    host.initiate(1200).expect("a budget");
    assert!((1000..1100).contains(&host.write_delay().as_millis()), "{:?}", host.write_delay());
}

#[test]
fn a_long_pause_saves_one_second_of_the_desired_rate() {
    let mut host = host(b"a", 300);
    [1, 1 << 40].into_iter().for_each(|second| host.tick(Duration::from_secs(second)));
    let write = |_: &u32| host.write_delay().is_zero() && host.set(b"k", b"v").is_ok();
    assert_eq!((0..1000).take_while(write).count(), 6);
}

#[test]
fn a_rate_above_one_write_in_a_millisecond_is_reached() {
    for desired in [417, 5000] {
        let (mut a, mut b) = (host(b"a", 60 * desired), host(b"b", 0));
        let at = |ms: u64| Duration::from_millis((1 << 40) + ms);
        a.tick(at(1));
        (0..10).for_each(|_| gossip(&mut a, &mut b, 1 << 20));
        let mut count = 0;
        for ms in 1..=2000 {
            a.tick(at(ms));
            while a.write_delay().is_zero() {
                count += a.set(b"k", &[0; 20]).map(|_| 1).expect("a write");
                a.tick(at(ms));
            }
        }
        assert!(u64::abs_diff(count, 2 * desired) < desired / 50, "{count}");
    }
}

#[test]
fn hosts_that_hear_nobody_slow_down_and_recover() {
    let mut all = greedy(4);
    let before = observe(&mut all);
    all.faults.lost = 1.0;
    let ratio = total(&mut all) / before.1.iter().sum::<f64>();
    assert!(ratio < 0.1, "{ratio}");
    all.faults.lost = 0.0;
    assert!(mean(&observe(&mut all).1) > 0.9 * mean(&before.1));
}

#[test]
fn without_ticks_the_messages_let_time_pass() {
    let (mut a, mut b) = (host(b"a", 30), host(b"b", 0));
    a.set(b"k", b"v").expect("a write");
    assert!(!a.write_delay().is_zero());
    (0..5).for_each(|_| gossip(&mut a, &mut b, 1200));
    assert!(a.write_delay().is_zero());
}

#[test]
fn only_a_syn_offers_rates_to_a_host_without_flow_control() {
    let messages = |desired: [u64; 2]| {
        let (mut a, mut b) = (host(b"a", desired[0]), host(b"b", desired[1]));
        a.set(b"k", b"a").and_then(|_| b.set(b"k", b"b")).expect("writes");
        round(&mut a, &mut b, 1200)
    };
    let plain = messages([0, 0]);
    assert_eq!(messages([0, 60]), plain);
    assert_eq!(messages([60, 0])[1..], plain[1..]);
    assert_ne!(messages([60, 60])[1], plain[1]);
}

#[test]
fn the_rates_leave_room_for_progress_with_the_longest_ids() {
    let (mut a, mut b) = (host(&[b'a'; 128], u64::MAX), host(&[b'b'; 128], u64::MAX));
    for value in 0..3 {
        (0..200).for_each(|key| _ = b.set(&[key], &[value; 20]).expect("a write"));
        b.set(b"large", &[value; 3000]).and_then(|_| b.compact(None)).expect("a write");
        for _ in 0..600 {
            assert!(round(&mut a, &mut b, MIN_BUDGET).iter().all(|it| it.len() <= MIN_BUDGET));
        }
        assert_eq!(a.participant(b.id()).and_then(|it| it.get(b"large")), b.get(b"large"));
    }
}

#[test]
fn a_host_that_has_left_still_gossips() {
    let (mut a, mut b) = (host(b"a", 60), host(b"b", 60));
    a.set(b"k", b"v").and_then(|_| a.leave()).expect("a departure");
    round(&mut a, &mut b, 1200);
    assert_eq!(b.participant(b"a").map(|it| it.status()), Some(plasmid_core::Status::Left));
}
