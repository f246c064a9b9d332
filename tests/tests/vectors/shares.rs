//! Totals: the updates with shares and packs, and the sums that a receiver takes from them.

use std::time::Duration;

use plasmid_core::Host;
use plasmid_tests::values::{pack, records, sets, share, share_key, shared_set};
use serde_json::{Value, json};

use super::hosts::{NOW_MS, host_with_clock, run_round, whole_state, with_delta};
use super::json::hex;

/// The numbers of a share with the amount 5, which starts now and lasts for a minute.
const FIVE: &str = "5 1000000 2 5 1060000 0";

/// The vectors in `shares.json`.
pub(crate) fn vectors() -> Vec<Value> {
    [from_hosts(), crafted_records(), single_shares(), joins(), packs()].concat()
}

fn add(host: &mut Host, name: &[u8], amount: i64, seconds: u64) {
    host.add_to_total(b"hits/", name, amount, Duration::from_secs(seconds)).expect("room");
}

/// Lets `host` learn of a share of `b` that ends earlier.
fn race(host: &mut Host) {
    let mut other = host_with_clock(b"b", 2);
    add(&mut other, b"alice", 10, 30);
    run_round(host, &mut other);
}

fn from_hosts() -> Vec<Value> {
    let sent = |name, meaning, then: fn(&mut Host)| {
        let mut host = host_with_clock(b"a", 1);
        add(&mut host, b"alice", 5, 60);
        then(&mut host);
        vector(name, meaning, "host", &whole_state(&mut host))
    };
    vec![
        sent("share", "The first add of a process.", |_| ()),
        sent("second_add", "The count grows, and the end stays.", |it| add(it, b"alice", -7, 1)),
        sent("clear", "One record ends both windows.", |host| {
            race(host);
            host.clear_total(b"hits/", b"alice").expect("room");
        }),
        sent("add_after_clear", "The stamp of the next window follows the clear.", |host| {
            host.clear_totals(b"hits/").expect("room");
            add(host, b"alice", 1, 10);
        }),
        sent("race", "The earlier window is kept until the later one ends.", |host| {
            race(host);
            host.tick(Duration::from_millis(NOW_MS));
        }),
        sent("escapes", "One name needs all escapes.", |host| {
            add(host, b"\"\\%, \0\x7f\xff#~", i64::MIN, 90);
        }),
    ]
}

/// Each pack also has a share with two adds, the amount 5 and the turn 7.
fn crafted_records() -> Vec<Value> {
    let list = [
        ("other_slot", "Both count.", "alice s 2 990000 1060000 7 2 5 0 0 0 0 0"),
        ("greater_count", "It gives the amount.", "alice s 1 990000 1060000 7 3 4 0 0 0 0 0 9"),
        ("successor", "Its base has the share.", "alice s 1 990000 1060000 9 1 10 8 2 5 0 0"),
        ("stale_base", "The share raises it.", "alice s 1 990000 1060000 9 1 10 8 1 6 0 0"),
        ("own_base", "This is no share.", "alice s 1 990000 1060000 9 1 10 10 1 6 0 0"),
        ("raced", "An earlier window ends it.", "alice s 2 980000 995000 7 1 1 0 0 0 0 65000"),
        ("race_forgotten", "That has expired.", "alice s 2 980000 995000 7 1 1 0 0 0 0 3000"),
        ("cleared_name", "The stamp is below the clear.", "alice c 990001 1060000"),
        ("earlier_clear", "The stamp is not below it.", "alice c 990000 1060000"),
        ("cleared_prefix", "The name starts with it.", "al p 990001 1060000"),
        ("other_name", "Only the kind p is a prefix.", "al c 990001 1060000"),
        ("unknown_kind", "A reader ignores it.", "alice x 990001 1060000"),
    ];
    let delta = |record| {
        let pack = records(&[record, "alice s 1 990000 1060000 7 2 5 0 0 0 0 0"]);
        shared_set(&share_key(b"hits/", 0), &pack, NOW_MS << 18, NOW_MS + 62_000)
    };
    list.map(|(name, meaning, record)| crafted(name, meaning, &delta(record))).into()
}

/// Returns a participant delta with a share in the first format, always of the same writer.
fn share_of(id: &[u8], numbers: &str) -> Vec<u8> {
    sets(id, 1, 0, &[(share_key(b"hits/alice", 1), share(numbers))])
}

fn single_shares() -> Vec<Value> {
    let list = [
        ("further_numbers", "A reader ignores them.", "5 1000000 1 5 1060000 0 7 8"),
        ("last_millisecond", "A share counts until its end.", "5 900000 1 5 1060000 59999"),
        ("ended", "It does not count at its end.", "5 900000 1 5 1060000 60000"),
        ("ahead", "The start is keep - start + 1 s ahead.", "5 1011000 1 5 1021000 0"),
        ("too_far_ahead", "The start is further ahead.", "5 1011001 1 5 1021001 0"),
        ("greatest_amount", "It is 2^63 - 1.", "5 1000000 1 9223372036854775807 1060000 0"),
        ("amount_too_great", "This is no share.", "5 1000000 1 9223372036854775808 1060000 0"),
        ("twenty_digits", "This is no share.", "5 1000000 10000000000000000000 5 1060000 0"),
        ("five_numbers", "This is no share.", "5 1000000 1 5 1060000"),
        ("plus_sign", "This is no share.", "5 1000000 1 +5 1060000 0"),
        ("prefix_too_long", "This is no share.", "11 1000000 1 5 1060000 0"),
        ("negative_end", "This is no share.", "5 1000000 1 5 1060000 1060001"),
    ];
    list.map(|(name, meaning, numbers)| crafted(name, meaning, &share_of(b"a", numbers))).into()
}

fn joins() -> Vec<Value> {
    let list = [
        ("same_share_twice", "It counts once.", FIVE),
        ("greater_number", "It gives the amount.", "5 1000000 3 4 1060000 0"),
        ("earlier_end", "It wins, even with a lower number.", "5 1000000 1 9 1060000 20000"),
        (
            "cleared_predecessor",
            "With another start, its end is unused.",
            "5 999999 1 9 1060000 1060000",
        ),
    ];
    let both = |numbers| [share_of(b"a", FIVE), share_of(b"b", numbers)].concat();
    list.map(|(name, meaning, numbers)| crafted(name, meaning, &both(numbers))).into()
}

fn packs() -> Vec<Value> {
    let key = |writer| share_key(b"hits/alice", writer);
    let whole = pack(&[(key(1), FIVE), (key(2), FIVE)]);
    let damaged = pack(&[(key(2), "5 x"), (b"hits/alice".into(), FIVE), (key(3), FIVE)]);
    let list = [
        ("share_in_map_and_pack", "Each of the two writers counts once.", &whole[..]),
        ("damaged_items", "Only the last item of the pack is a share.", &damaged),
        ("cut_pack", "Without its last quote, it is no pack.", &whole[..whole.len() - 1]),
    ];
    let beside_a_share = |pack| {
        let pack = shared_set(&share_key(b"hits/", 0), pack, NOW_MS << 18, NOW_MS + 60_000);
        [share_of(b"a", FIVE), pack].concat()
    };
    list.map(|(name, meaning, pack)| crafted(name, meaning, &beside_a_share(pack))).into()
}

fn crafted(name: &str, meaning: &str, delta: &[u8]) -> Value {
    vector(name, meaning, "crafted", &with_delta(delta))
}

fn vector(name: &str, meaning: &str, origin: &str, bytes: &[u8]) -> Value {
    let mut host = host_with_clock(b"receiver", 77);
    host.receive(bytes, 0).expect(name);
    let describe = |name: &[u8]| {
        let end = host.total_ttl(b"", name).map(|ttl| NOW_MS + ttl.as_millis() as u64);
        json!({ "name": hex(name), "value": host.total(b"", name).ok(), "end": end })
    };
    let totals = Vec::from_iter(host.total_names(b"").into_iter().map(describe));
    json!({
        "name": name, "meaning": meaning, "origin": origin, "hex": hex(bytes), "now": NOW_MS,
        "totals": totals,
    })
}
