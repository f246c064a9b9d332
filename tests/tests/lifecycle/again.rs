//! Plain rounds in datagrams, for a program that obeys `again`.

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Config, Host, Limits, LocalState, Ordering};
use plasmid_tests::datagrams::{name, process};
use plasmid_tests::kit::{self, next_warning};

const NOW_MS: u64 = 1_800_000_000_000;

fn host(at: usize, config: Config) -> Host {
    let mut host = kit::start(name(at), process(at, NOW_MS), config);
    host.tick(Duration::from_millis(NOW_MS));
    host
}

/// Starts a round at one host, and further ones while `again` is set. Returns their number.
fn rounds(hosts: [&mut Host; 2], most: usize) -> usize {
    let (mut next, mut count) = (Some(0), 0);
    while count < most
        && let Some(mut at) = next.take()
    {
        let mut message = hosts[at].initiate(1200).ok();
        while let Some(bytes) = message {
            at = 1 - at;
            let answer = hosts[at].receive(&bytes, 1200).expect("a valid message");
            // News with `more` must set `again`, and a round can bring that twice to one host.
            let has_more = Message::decode(&bytes).is_ok_and(|it| it.more.is_some());
            let earlier = if answer.again { next.replace(at) } else { None };
            assert!(earlier.is_none_or(|it| it == at && has_more), "a sweep causes two rounds");
            message = answer.message;
        }
        count += 1;
    }
    count
}

fn write(host: &mut Host, keys: impl Iterator<Item = usize>, value: &[u8]) {
    keys.for_each(|key| _ = host.set_shared(&name(key), value, None).expect("a write"));
}

#[test]
fn again_stays_set_until_the_host_lacks_no_shared_key() {
    for ordering in [Ordering::Depth, Ordering::Breadth] {
        let [mut a, mut b] = [0, 1].map(|at| host(at, Config { ordering, ..Config::default() }));
        // About 25 keys fit into an answer, and 50 lines into a digest.
        for (step, value, most) in [(1, b"1", 250), (50, b"2", 130), (5, b"3", 150), (1, b"4", 270)]
        {
            (0..40).for_each(|_| assert_eq!(rounds([&mut b, &mut a], 9), 1));
            write(&mut a, (0..4000).step_by(step), value);
            let count = rounds([&mut b, &mut a], 1000);
            assert!(a.view().shared_entries() == b.view().shared_entries(), "each {step}th key");
            assert!(count <= most, "each {step}th key takes {count} rounds");
        }
    }
}

#[test]
fn hosts_that_differ_for_good_do_not_sweep_all_the_time() {
    let limits = Limits { state_bytes: 300_000, ..Limits::default() };
    let (mut a, mut b) =
        (host(0, Config::default()), host(1, Config { limits, ..Config::default() }));
    write(&mut a, 0..2000, b"1");
    let mut run = |times| {
        (0..times)
            .map(|_| rounds([&mut b, &mut a], 1000) + rounds([&mut a, &mut b], 1000))
            .sum::<usize>()
    };
    run(20);
    assert!(run(100) <= 2 * 200 + 20);
}

#[test]
fn a_value_that_is_rewritten_faster_than_it_travels_arrives_and_so_do_the_keys_behind_it() {
    for (is_shared, history) in [(false, false), (false, true), (true, false)] {
        let config = Config { state: LocalState { history }, ..Config::default() };
        let [mut a, mut b] = [0, 1].map(|at| host(at, config.clone()));
        let (mut images, mut beats) = (BTreeSet::new(), BTreeSet::new());
        // A value takes 20 rounds, so about 20 can arrive.
        for number in 0..80 {
            let image = [number; 20_000];
            let written = if is_shared {
                a.set_shared(b"image", &image, None)
            } else {
                a.set(b"image", &image)
            };
            written.and_then(|_| a.set(b"beat", &[number])).expect("two writes");
            rounds([&mut b, &mut a], 5);
            let get = |key| b.participant(&name(0))?.get(key);
            images.extend(get(b"image").or(b.view().get_shared(b"image")).map(|it| it[0]));
            beats.extend(get(b"beat").map(|it| it[0]));
        }
        for seen in [images, beats] {
            assert!(seen.len() >= 8 && seen.last() >= Some(&50), "{is_shared} {history}: {seen:?}");
        }
        rounds([&mut b, &mut a], 1000);
        assert_eq!(b.participant(&name(0)).and_then(|it| it.get(b"beat")), Some(&[79][..]));
        assert!(a.view().shared_entries() == b.view().shared_entries());
    }
}

#[test]
fn a_host_that_learns_nothing_says_why() {
    let mut device = kit::start(b"device", process(0, 86_400_000), Config::default());
    device.tick(Duration::from_secs(86_400));
    let mut server = host(1, Config::default());
    rounds([&mut device, &mut server], 1);
    assert!(next_warning(&mut device).expect("a warning").contains("shows the year 1970"));
    assert_eq!(next_warning(&mut server), None);

    rounds([&mut host(2, Config { pad_datagrams: false, ..Config::default() }), &mut server], 1);
    assert!(next_warning(&mut server).expect("a warning").contains("pad_datagrams"));
}

#[test]
fn again_stays_set_for_many_large_values() {
    for (count, len) in [(50, 20_000), (200, 3_000), (200, 700)] {
        let [mut a, mut b] = [0, 1].map(|at| host(at, Config::default()));
        write(&mut a, 9_000..9_500, b"1");
        rounds([&mut b, &mut a], 9_999);
        write(&mut a, 0..count, &vec![1; len]);
        let taken = rounds([&mut b, &mut a], 9_999);
        assert_eq!(b.view().shared_len(), 500 + count, "{len} bytes, after {taken} rounds");
    }
}
