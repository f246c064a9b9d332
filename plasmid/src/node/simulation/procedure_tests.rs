//! The procedures of the guide keep all keys, also when the shared map is past its limits.

use std::time::Duration;

use plasmid_core::Secret;

use crate::node::engine::Purpose;
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::process::open_data_dir;
use crate::node::simulation::site::{REMEMBERED, SEEDS, SPARE, Site, WORKERS};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;

type Order = [usize; 2];
type Procedure = fn(&mut Site, Order);

const ORDERS: [Order; 2] = [[0, 1], [1, 0]];
const DAY: Duration = Duration::from_secs(86_400);

const PROCEDURES: [(&str, Procedure); 7] = [
    ("a reload", |site, order| site.roll_out("a reload", order)),
    ("secrets", change_secrets),
    ("a higher limit", raise_limit),
    ("a backup", restore_backup),
    ("many short TTLs", outlive_short_ttls),
    ("expired bytes", cache_more_than_fits),
    ("many deletes", forget_deletes),
];

/// Adds a secret, rotates it, and removes it.
fn change_secrets(site: &mut Site, order: Order) {
    let add = [(&[1][..], true), (&[1], false)];
    let remove = [(&[2][..], true), (&[], false)];
    let rotate = [(&[1, 2][..], false), (&[2, 1], false), (&[2], false)];
    for (secrets, accept_unsealed) in [&add[..], &rotate, &remove].concat() {
        let secret = |byte: &u8| Secret::new([*byte; 32]).expect("32 bytes");
        site.config.secrets = secrets.iter().map(secret).collect();
        site.config.accept_unsealed = accept_unsealed;
        site.roll_out(&format!("the secrets {secrets:?}, unsealed: {accept_unsealed}"), order);
    }
}

fn raise_limit(site: &mut Site, order: Order) {
    site.config.limits.value_bytes += 100;
    site.roll_out("a higher limit", order);
    site.set("large", site.config.limits.value_bytes as usize, None);
}

/// Starts one machine from an old copy of a data directory.
fn restore_backup(site: &mut Site, order: Order) {
    let key = new_key(site);
    let backup = FakeDisk::default();
    site.set(&key, 8, None);
    let workers = site.cluster.running_on(order[0]);
    open_data_dir(&backup, site.cluster.host(workers[0]).expect("a worker"));
    site.delete(&key);
    site.set(&new_key(site), 8, None);
    site.stop(&workers);
    site.dir = Some(backup);
    site.start(order[0], WORKERS);
    site.dir = None;
}

fn outlive_short_ttls(site: &mut Site, order: Order) {
    site.set("session", 8, Some(DAY));
    for machine in order {
        (0..=REMEMBERED).for_each(|_| site.set(&new_key(site), 8, Some(SECOND / 5)));
        site.reload(machine);
    }
}

fn cache_more_than_fits(site: &mut Site, order: Order) {
    for machine in order {
        for _ in 0..REMEMBERED / 2 {
            site.set(&new_key(site), 50_000, Some(SECOND));
            site.cluster.advance(SECOND);
        }
        site.reload(machine);
    }
    site.cluster.advance(5 * SECOND);
    for at in site.cluster.running() {
        let view = site.cluster.host(at).expect("a worker").view().expect("an open host");
        let mut expiring = view.shared_writes().filter(|it| it.end_ms.is_some());
        assert!(expiring.all(|it| it.key == b"session" || it.value.is_none()));
    }
}

fn forget_deletes(site: &mut Site, order: Order) {
    for machine in order {
        for _ in 0..=REMEMBERED {
            let key = new_key(site);
            site.set(&key, 8, None);
            site.delete(&key);
        }
        site.reload(machine);
    }
}

fn new_key(site: &Site) -> String {
    format!("key-{}", site.cluster.now.as_millis())
}

/// Starts a site whose limits the procedures can cross.
fn small_site(seed: u64) -> Site {
    let mut site = Site::new(seed);
    site.config.limits.value_bytes = 60_000;
    site.config.limits.state_bytes = 300_000;
    site.roll_out("lower limits", ORDERS[0]);
    site
}

fn run(site: &mut Site, (name, procedure): (&str, Procedure), order: Order) {
    println!("{name} in the order {order:?}");
    procedure(site, order);
    site.check(name);
    site.check_newcomer();
}

#[test]
#[ignore = "a slow simulation"]
fn every_procedure_keeps_all_keys_in_both_orders() {
    for (order, seed) in ORDERS.into_iter().zip(1..) {
        let mut site = small_site(seed);
        PROCEDURES.into_iter().for_each(|procedure| run(&mut site, procedure, order));
    }
}

#[test]
fn procedures_in_any_sequence_keep_all_keys() {
    with_seeds(2, |seed| {
        let mut site = small_site(seed);
        for _ in 0..4 {
            let rng = &mut site.cluster.rng;
            let procedure = rng.usize(..PROCEDURES.len());
            let order = rng.usize(..2);
            run(&mut site, PROCEDURES[procedure], ORDERS[order]);
        }
    });
}

#[test]
fn a_reload_leaves_no_problem_with_a_seed() {
    with_seeds(2, |seed| {
        let mut site = Site::new(seed);
        for machine in SEEDS {
            let old = site.cluster.running_on(machine);
            site.start(machine, WORKERS);
            old.into_iter().for_each(|at| site.stop(&[at]));
        }
        site.cluster.advance(10 * SECOND);
        for at in site.cluster.running() {
            site.cluster.mailbox(at).status(|it| assert_eq!(it.problems.seeds, [].into()));
        }
    });
}

#[test]
fn a_firewall_that_admits_only_the_first_port_lets_a_newcomer_in_after_reloads() {
    let mut site = Site::new(1);
    site.cluster.network.admitted_port = Some(7527);
    for _ in 0..2 {
        for machine in SEEDS {
            site.reload(machine);
            site.cluster.advance(15 * SECOND);
            site.check("a reload");
        }
        site.check_newcomer();
    }
}

#[test]
fn machines_behind_such_a_firewall_stay_one_cluster_if_they_reload_at_once() {
    with_seeds(3, |seed| {
        let mut site = Site::new(seed);
        site.cluster.network.admitted_port = Some(7527);
        for round in 0..3 {
            let old = site.cluster.running();
            SEEDS.into_iter().for_each(|machine| drop(site.start(machine, WORKERS)));
            site.cluster.advance_randomly(0..3_000, MS);
            site.stop(&old);
            site.set(&format!("flag-{round}"), 8, None);
            site.check("two reloads");
        }
    });
}

/// No new worker has a seed that answers, so all still search for the cluster.
#[test]
fn machines_behind_such_a_firewall_meet_if_they_reload_before_any_is_ready() {
    let mut site = Site::new(1);
    site.cluster.network.admitted_port = Some(7527);
    let old = site.cluster.running();
    let new = SEEDS.map(|machine| site.start(machine, WORKERS)).concat();
    site.stop(&old);
    assert!(new.iter().all(|at| !site.cluster.progress(*at).is_settled));
    site.set("new", 8, None);
    site.cluster.converge(3 * SECOND);
}

#[test]
fn all_members_behind_such_a_firewall_confirm_to_the_command() {
    with_seeds(6, |seed| {
        let mut site = Site::new(seed);
        site.cluster.network.admitted_port = Some(7527);
        // The gateways, which are the oldest workers, then have other ports.
        for machine in SEEDS {
            site.stop(&site.cluster.running_on(machine)[..1]);
            site.start(machine, 1);
        }
        site.cluster.advance(60 * SECOND);
        let at = site.cluster.on_machine(0).end - 1;
        site.cluster.nodes[at].seeds.clear();
        site.cluster.start_visitor(at, "set", Purpose::Delivery);
        site.cluster.advance(SECOND / 10);
        site.cluster.write_flag(at, "rules", 8);
        let seen = site.cluster.host(at).expect("a visitor").begin_wait_stored(true);
        let (result, _) = site.cluster.wait(at, "rules", seen.expect("a host"), 5 * SECOND);
        assert_eq!(result, Ok(2 * WORKERS));
    });
}

#[test]
fn a_newcomer_finds_a_machine_whose_lowest_worker_has_just_crashed() {
    let mut site = Site::new(1);
    site.stop(&site.cluster.running_on(1));
    site.reload(0);
    site.cluster.advance(5 * SECOND);
    site.cluster.exit(site.cluster.running_on(0)[0]);
    site.check_newcomer();
}

#[test]
fn a_second_cluster_forms_on_the_same_seed_machines() {
    let mut site = Site::new(1);
    site.config.cluster = b"second".into();
    let second = [0, 1, SPARE].map(|machine| site.start(machine, 2)).concat();
    site.cluster.set_flag(second[0], "other");
    let has_formed = |it: &Cluster| second.iter().all(|at| it.has_flag(*at, "other"));
    assert!(site.cluster.run_until(10 * SECOND, has_formed));
    assert!(second.iter().all(|at| !site.cluster.has_flag(*at, "flag")));
}

#[test]
fn the_only_seed_finds_its_cluster_soon_after_a_restart_without_a_file() {
    with_seeds(2, |seed| {
        let mut site = Site::new(seed);
        site.cluster.network.records = Some(vec![0]);
        site.reload(1);
        site.cluster.advance(20 * SECOND);
        site.stop(&site.cluster.running_on(0));
        site.cluster.advance_randomly(0..20_000, MS);
        site.start(0, 1);
        site.cluster.advance(SECOND);
        site.check("a restart");
    });
}
