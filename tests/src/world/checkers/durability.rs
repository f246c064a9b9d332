//! The survival of acknowledged writes when disks, processes and the power fail.

use std::collections::BTreeSet;

use plasmid_core::{Error, View};

use crate::disk::is_disk_full;
use crate::world::host::position;
use crate::world::{Call, Checker, Event, Map, Source, Storage, World, map_of};

/// The host that has the file. All other hosts are its peers.
const OWNER: usize = 0;

/// Checks that the first host loses no acknowledged write, and that neither readers nor peers see
/// a write that can still be lost. A relaxed host may return to any earlier state instead.
#[derive(Default)]
pub struct Durability {
    /// The state after each start and each successful call.
    acknowledged: Vec<State>,
    /// The map that the process was storing when its disk failed. The file may contain it.
    in_doubt: Option<Map>,
    /// Whether the last failure was a full disk, from which the host may recover.
    may_recover: bool,
    /// The position at which the current process started, and rewrote the file.
    started_at: (u64, u64),
    /// Whether peers know several generations that the owner has lost. The owner overtakes the
    /// first one, but can mistake the second one for a twin.
    may_conflict: bool,
}

/// The state of one participant at one host.
#[derive(PartialEq)]
struct State {
    position: (u64, u64),
    map: Map,
}

impl State {
    fn of(view: &View, id: &[u8]) -> State {
        State { position: view.participant(id).map_or((0, 0), position), map: map_of(view, id) }
    }

    fn own(view: &View) -> State {
        State::of(view, view.id())
    }
}

impl Checker for Durability {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            _ if at != OWNER => {}
            Event::Called(_, Ok(_)) => {
                if self.in_doubt.take().is_some() {
                    assert!(self.may_recover, "the host writes after a disk failure");
                    world.count("recoveries");
                }
                world.count("acknowledged calls");
                self.acknowledged.push(State::own(&world.view(at)));
            }
            Event::Called(_, Err(plasmid::Error::Host(error))) => {
                assert!(*error == Error::Conflict && self.may_conflict, "refused: {error}");
            }
            Event::Called(call, Err(error)) if self.in_doubt.is_none() => {
                self.check_failure(world, call, error);
            }
            Event::OpenedCorrupted(host) => {
                let State { position, map } = State::own(&host.view());
                let is_valid = self.has_existed(&map) && position >= self.started_at;
                assert!(is_valid, "a flipped bit has led to a wrong state at {position:?}");
            }
            Event::Started(source, _) => {
                let found = State::own(&world.view(at));
                if source != Source::Empty {
                    self.check_peers(world, source, &found);
                    self.check_recovery(world, source, &found);
                }
                (self.started_at, self.in_doubt) = (found.position, None);
                self.acknowledged.push(found);
            }
            _ => {}
        }
    }
}

impl Durability {
    fn last(&self) -> &State {
        self.acknowledged.last().expect("the owner has started")
    }

    fn has_existed(&self, map: &Map) -> bool {
        self.in_doubt.as_ref() == Some(map)
            || self.acknowledged.iter().any(|state| state.map == *map)
    }

    /// Checks that a failed write stays invisible, and that the host stops writing but can gossip.
    fn check_failure(&mut self, world: &mut World, call: &Call, error: &plasmid::Error) {
        world.count("disk failures");
        let mut map = self.last().map.clone();
        let is_relaxed = world.machines[OWNER].spec.storage == Storage::Relaxed;
        assert!(
            is_relaxed || State::own(&world.view(OWNER)).map == map,
            "a failed write is visible"
        );
        call.apply_to_map(&mut map);
        (self.in_doubt, self.may_recover) = (Some(map), is_disk_full(error));
        if !matches!(call, Call::Close) {
            let next = world.try_call(OWNER, Call::Set(b"k".into(), b"v".into(), None));
            assert_eq!(next.as_ref(), Err(error), "the host writes after a disk failure");
            let syn = world.initiate(OWNER, 1, 1 << 16).expect("the budget is large enough");
            world.deliver(&syn, 1 << 16).expect("the peer answers");
        }
    }

    /// Compares the recovered state with the acknowledged writes.
    fn check_recovery(&self, world: &World, source: Source, found: &State) {
        let (now, before) = (found.position, self.last().position);
        if source == Source::OlderFile {
            assert!(self.acknowledged.contains(found), "the state at {now:?} never existed");
        } else if world.machines[OWNER].spec.storage == Storage::Relaxed {
            assert!(self.has_existed(&found.map), "the map at {now:?} never existed");
        } else {
            let is_last = found.map == self.last().map && now >= before;
            let is_next = self.in_doubt.as_ref() == Some(&found.map) && now > before;
            assert!(is_last || is_next, "a write is lost: recovered {now:?} after {before:?}");
        }
    }

    /// Checks that no peer is ahead of the recovered owner, and that the recovered copies of the
    /// peers are current or older.
    fn check_peers(&mut self, world: &World, source: Source, found: &State) {
        let (owner, spec) = (world.view(OWNER), &world.machines[OWNER].spec);
        let mut lost_generations = BTreeSet::new();
        for peer in world.all().skip(1).map(|at| world.view(at)) {
            let (copy, real) = (State::of(&owner, peer.id()), State::own(&peer));
            assert!(copy.position < real.position || copy == real, "a recovered copy is wrong");
            let seen = peer.participant(owner.id()).map_or((0, 0), position);
            // A relaxed host can lose generations, unless each process starts with a higher one.
            // Excuse: The last copy.
            let may_be_ahead = source == Source::OlderFile
                || (spec.storage == Storage::Relaxed && spec.generation_step.is_none());
            assert!(
                seen <= found.position || may_be_ahead,
                "a peer is ahead of the file: {seen:?}"
            );
            lost_generations.extend((seen.0 > found.position.0).then_some(seen.0));
        }
        self.may_conflict = lost_generations.len() > 1;
    }
}
