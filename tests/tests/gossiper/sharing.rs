//! A gossiper shares a link as TCP would, with all its channels together.

use fastrand::Rng;
use plasmid_tests::datagrams::sharing::{
    Bottleneck, FAST_POLICER, HOME_UPLINK, MODEM, SLOW_POLICER, Site, load_beside_download,
    load_with_random_loss, race_with_tcp,
};
use plasmid_tests::search;

use super::seeds;

#[test]
fn a_download_does_not_starve_a_load() {
    let ms = load_beside_download(1);
    assert!(ms <= 15_000, "{ms} ms");
}

#[test]
fn a_transfer_and_tcp_get_speeds_within_a_factor_of_five() {
    for (bottleneck, is_tcp_first) in [(MODEM, false), (FAST_POLICER, true)] {
        let (own, tcp) = race_with_tcp(&mut Site::new(1, 1, bottleneck), is_tcp_first);
        assert!(own <= 5 * tcp && tcp <= 5 * own, "{own} and {tcp} B/s on {bottleneck:?}");
    }
}

#[test]
fn a_policer_drops_at_most_a_fifth() {
    for devices in [1, 10] {
        let delivery = Site::new(1, devices, SLOW_POLICER).deliver(1, 500_000, 10_000);
        assert!(delivery.lost <= delivery.sent / 5, "{delivery:?} for {devices}");
    }
}

#[test]
fn sixty_devices_share_an_uplink() {
    let site = &mut Site::new(1, 60, HOME_UPLINK);
    let delivery = site.deliver(1, 200_000, 10_000);
    assert_eq!(site.false_failures, 0);
    assert!(delivery.sent <= 18_000_000, "{delivery:?}");
    assert!(delivery.ms <= 90_000 && delivery.flag_ms <= 3_000, "{delivery:?}");
}

/// A doubt and its refutation would change cards, which the server would push to all.
#[test]
fn the_start_of_many_transfers_brings_no_member_into_doubt() {
    seeds(4, |seed| {
        let site = &mut Site::new(seed, 60, Bottleneck { speed: 150_000, ..HOME_UPLINK });
        let before = site.net.processes[0].host.member_change_count();
        site.publish("value", 1, 200_000);
        site.run(15_000);
        assert_eq!(site.net.processes[0].host.member_change_count(), before);
    });
}

#[test]
fn a_series_of_short_transfers_does_not_flood_a_policer() {
    let site = &mut Site::new(1, 1, SLOW_POLICER);
    let before = site.net.sent[0];
    for second in 0..30 {
        site.publish(&format!("{second}/"), 1, 60_000);
        site.run(1_000);
    }
    let (sent, lost) = (site.net.sent[0] - before, site.net.lost[0]);
    assert!(lost <= sent / 5, "{lost} of {sent} bytes");
}

#[test]
fn a_transfer_goes_on_when_its_route_gets_much_longer() {
    let site = &mut Site::new(1, 1, MODEM);
    site.publish("file", 3, 1_000_000);
    site.run(1_000);
    site.net.link(1).delay_ms = 600;
    site.await_values("file", 3, 1_000_000, 60_000).expect("the files");
}

#[test]
fn a_transfer_keeps_a_deep_queue_short_enough_for_pings() {
    let site = &mut Site::new(1, 3, Bottleneck { queue_ms: 60_000, ..MODEM });
    site.publish("file", 5, 1_000_000);
    site.run(5_000);
    site.net.link(0).upload = Some(50_000);
    site.run(30_000);
    site.publish("flag", 1, 1);
    site.await_values("flag", 1, 1, 1_500).expect("the flag");
    assert_eq!(site.false_failures, 0);
}

/// Without loss, the link needs 22 s.
#[test]
fn random_loss_slows_a_long_transfer_by_a_bounded_factor() {
    for (loss, max_ms) in [(0.01, 44_000), (0.2, 88_000)] {
        let ms = load_with_random_loss(1, 1, 10, loss);
        assert!(ms <= max_ms, "{ms} ms at {loss}");
    }
}

#[test]
fn a_transfer_recovers_from_an_outage_on_a_lossy_link() {
    let site = &mut Site::new(1, 1, Bottleneck { speed: 100_000_000, ..MODEM });
    site.publish("file", 10, 1_000_000);
    for (loss, ms) in [(0.2, 2_000), (0.7, 3_000)] {
        site.net.loss = Box::new(move |from, _| if from == 0 { loss } else { 0.0 });
        site.run(ms);
    }
    site.net.loss = Box::new(|_, _| 0.2);
    site.await_values("file", 10, 1_000_000, 40_000).expect("the files");
}

#[test]
fn slow_members_do_not_slow_the_channel_of_a_fast_one() {
    let [alone_ms, beside_ms] = [1, 10].map(|devices| {
        let site = &mut Site::new(1, devices, Bottleneck { speed: 100_000_000, ..MODEM });
        for at in 2..=devices {
            site.net.link(at).download = Some(20_000);
            site.net.link(at).queue_ms = Some(200);
        }
        site.publish("file", 5, 1_000_000);
        let start_ms = site.net.now_ms;
        // A short outage ends the start of the fast channel.
        site.run(400);
        site.net.loss = Box::new(|_, to| f64::from(to == 1));
        site.run(200);
        site.net.loss = Box::new(|_, _| 0.0);
        while site.net.processes[1].host.view().shared_entries().len() < 5 {
            site.run(50);
        }
        site.net.now_ms - start_ms
    });
    assert!(beside_ms <= alone_ms * 3 / 2, "{beside_ms} ms, not {alone_ms}");
}

/// The link has room for at least four datagrams, and for five times the bytes of idle devices.
fn random_site(rng: &mut Rng) -> (usize, Bottleneck) {
    let devices = [1, 1, 3, 10, 40][rng.usize(..5)];
    let speed = [30_000, 125_000, 500_000, 1_000_000][rng.usize(..4)].max(2_500 * devices as u64);
    let queue_ms = [20, 100, 300][rng.usize(..3)].max(6_000_000 / speed);
    (devices, Bottleneck { speed, queue_ms, has_policer: rng.bool(), trip_ms: rng.u64(10..100) })
}

search!(transfers_fill_a_shared_link_without_flooding_it, quick: 6, long: 30);
fn transfers_fill_a_shared_link_without_flooding_it(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let (devices, bottleneck) = random_site(rng);
        let site = &mut Site::new(seed, devices, bottleneck);
        let each = 30 * bottleneck.speed as usize / devices;
        let len = [1_000, 500_000][rng.usize(..2)].min(each).max(each / 2_000);
        let delivery = site.deliver(each / len, len, rng.u64(2_000..10_000));
        let case = format!("{delivery:?} for {devices} with {len} on {bottleneck:?}");
        assert_eq!(site.false_failures, 0, "{case}");
        // The slowest of these links carry less than one segment in a round trip.
        assert!(delivery.lost <= delivery.sent / 2, "{case}");
        // The link needs 30 s.
        assert!(delivery.ms <= 120_000 && delivery.flag_ms <= 15_000, "{case}");
    });
}

search!(transfers_and_tcp_starve_neither_each_other_nor_a_member, quick: 6, long: 30);
fn transfers_and_tcp_starve_neither_each_other_nor_a_member(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let (devices, bottleneck) = random_site(rng);
        let site = &mut Site::new(seed, devices, bottleneck);
        let (own, tcp) = race_with_tcp(site, rng.bool());
        let case = format!("{own} and {tcp} B/s for {devices} on {bottleneck:?}");
        assert_eq!(site.false_failures, 0, "{case}");
        // With a window of few segments, this TCP spends most of its time in timeouts.
        let window = bottleneck.speed * bottleneck.trip_ms / 1_000 / 1_200;
        let factor = if window < 10 { 30 } else { 10 };
        assert!(own <= factor * tcp && tcp <= 10 * own, "{case}");
    });
}
