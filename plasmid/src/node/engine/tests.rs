//! Tests of single parts, without an engine. The simulation tests how they work together.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::internal::Weight;

use super::context::{Command, Context, Urgency};
use super::health::Health;
use super::health::local::LocalHealth;
use super::io::{Action, Ends, LinkId, Now};
use super::links::link::Sign;
use super::links::{LinkEvent, Links};
use super::rounds::Rounds;
use super::storage::Storage;
use super::times::{CALL, GIVE_UP, PROMPT, TICK, WARM_UP};
use crate::host::Host;
use crate::node::card::Phase;

/// All that a part reads: a new node with `count` connections whose peers have said nothing.
struct Bed {
    host: Host,
    links: Links,
    roster: super::membership::roster::Roster,
    health: Health,
    storage: Storage,
    out: VecDeque<Command>,
}

impl Bed {
    fn new(count: u16) -> Self {
        let host = Host::new("node", Default::default()).expect("an id");
        let mut links = Links::new(host.clone(), 1);
        for remote in (1..=count).map(|port| SocketAddr::from(([10, 0, 0, 1], port))) {
            links.call(remote, CALL, Duration::ZERO);
            let Some(Action::Connect(id, _)) = links.next_action() else { panic!("no call") };
            links.on_connected(id, Ends { local: remote, remote }, Duration::ZERO).expect("a host");
        }
        let health = Health::new(Rng::with_seed(1));
        let storage = Storage::new(false, false);
        Bed { host, links, roster: Default::default(), health, storage, out: VecDeque::new() }
    }

    fn at(&mut self, now: Duration) -> Context<'_> {
        let Bed { host, links, roster, health, storage, out } = self;
        Context {
            now,
            host,
            links,
            roster,
            card: None,
            health,
            storage,
            phase: Phase::Starting,
            has_met_peer: false,
            is_brief: false,
            out,
        }
    }

    fn start_rounds(&mut self, rounds: &mut Rounds, now: Duration) -> Vec<LinkId> {
        let next = || {
            let (id, weight) = rounds.next_round(&self.at(now))?;
            self.links.start_round(id, weight, now);
            Some(id)
        };
        std::iter::from_fn(next).collect()
    }
}

#[test]
fn a_new_node_uses_its_next_connection_only_when_the_first_stays_silent() {
    let mut bed = Bed::new(2);
    let mut rounds = Rounds::new(Rng::with_seed(1));
    [1, 2].into_iter().for_each(|id| rounds.request(id, Urgency::Paced, Weight::Full));
    assert_eq!(bed.start_rounds(&mut rounds, PROMPT / 2), [1]);
    assert_eq!(rounds.next_at(), PROMPT);
    assert_eq!(bed.start_rounds(&mut rounds, PROMPT), [2]);
}

#[test]
fn a_change_starts_a_round_on_each_connection_without_pushes_but_not_on_its_source() {
    let mut bed = Bed::new(3);
    let mut rounds = Rounds::new(Rng::with_seed(1));
    let mut next = |rounds: &mut Rounds| {
        let (id, weight) = rounds.next_round(&Context { has_met_peer: true, ..bed.at(PROMPT) })?;
        bed.links.start_round(id, weight, PROMPT);
        Some(id)
    };
    assert_eq!([next(&mut rounds), next(&mut rounds)], [Some(1), None]);
    rounds.on_change(Some(2));
    assert_eq!([next(&mut rounds), next(&mut rounds)], [Some(3), None]);
    rounds.on_change(None);
    assert_eq!(next(&mut rounds), Some(2));
}

#[test]
fn a_node_starts_at_most_fifty_rounds_a_second() {
    let mut bed = Bed::new(200);
    let mut rounds = Rounds::new(Rng::with_seed(1));
    (1..=200).for_each(|id| rounds.request(id, Urgency::Paced, Weight::Full));
    let mut started = [0; 3];
    for now in (0..3_000).map(Duration::from_millis) {
        while let Some((id, weight)) =
            rounds.next_round(&Context { has_met_peer: true, ..bed.at(now) })
        {
            bed.links.start_round(id, weight, now);
            started[now.as_secs() as usize] += 1;
        }
    }
    // The first second also uses up the rounds that an idle node has saved.
    assert_eq!(started, [74, 50, 50]);
}

#[test]
fn a_parent_that_lags_gives_its_peers_more_time_and_steps_back() {
    for (lag, is_late) in [(Duration::ZERO, true), (PROMPT, false)] {
        let Bed { mut links, mut health, roster, .. } = Bed::new(1);
        let now = 3 * PROMPT;
        links.start_round(1, Weight::Full, Duration::ZERO);
        health.on_tick(true, &roster, &links, now);
        health.on_wake(now - lag, Now { uptime: now, wall: now });
        health.poll(std::iter::empty(), false, &links, now);
        assert_eq!((health.is_late(1), health.local().is_impaired(now)), (is_late, !is_late));
    }
}

#[test]
fn each_impaired_sibling_makes_a_parent_wait_longer_before_it_steps_back() {
    for (siblings, term) in [(0, 1), (1, 4), (2, 60), (9, 60)] {
        let mut local = LocalHealth::new(Rng::with_seed(1));
        let steps_back = |tick: &u32| {
            let now = WARM_UP + TICK * *tick;
            local.on_tick(true, siblings, now);
            local.on_wake(now - PROMPT, now, now);
            local.is_impaired(now)
        };
        assert_eq!((1..100).find(steps_back), Some(term), "{siblings} siblings");
    }
}

#[test]
fn a_pause_of_this_process_ends_no_connection() {
    let mut links = Bed::new(1).links;
    assert!(matches!(links.next_event(), Some(LinkEvent::Sign(1, Sign::Opened))));
    links.on_paused(TICK, TICK);
    links.poll(GIVE_UP);
    assert!(links.next_event().is_none() && links.next_at() == GIVE_UP + TICK);
    links.poll(GIVE_UP + TICK);
    assert!(matches!(links.next_event(), Some(LinkEvent::Closed(..))));
}
