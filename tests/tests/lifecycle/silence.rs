//! A participant that has stopped appears silent at all hosts, however few of them remain.

use plasmid_core::Config;
use plasmid_tests::world::{Spec, World};

/// Hosts relay when they last heard from a participant. Their clocks stand still between ticks, and
/// each host ticks at a different moment. This must not make a silent participant appear alive.
#[test]
fn a_silent_participant_grows_older_at_all_hosts() {
    for survivors in [2, 3, 10] {
        let mut world = World::new(1);
        for n in 0..=survivors {
            let at = world.add(Spec::new(format!("host-{n}"), Config::default()));
            world[at].set(b"color", b"red").expect("the value is small");
        }
        world.advance(1000);
        // Only the first host meets the participant that will stop. The others rely on its reports.
        for peer in (0..4).flat_map(|_| 1..=survivors) {
            world.round(0, peer, 1200);
        }
        let silent = world.machines.remove(survivors).spec.id;
        for second in 2..302 {
            for at in world.all() {
                world.now_ms = (1000 * second + 1000 * at / survivors) as u64;
                world.tick(at);
                let peer = (at + 1 + second % (survivors - 1)) % survivors;
                world.round(at.min(peer), at.max(peer), 1200);
            }
        }
        for host in world.hosts() {
            let silence = host.participant(&silent).and_then(|copy| copy.last_heard());
            let seconds = silence.expect("the host has heard from the participant").as_secs();
            assert!((270..=310).contains(&seconds), "{survivors} survivors: {seconds} s");
        }
    }
}
