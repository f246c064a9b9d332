//! Live views, beside a model that lists the host again for each comparison.

use std::collections::BTreeMap;
use std::time::Duration;

use fastrand::Rng;
use plasmid::{Batch, Config, Diffs, Error, Host, Live, LiveEntry, MemberState, Process, core};

use crate::helpers::{datagram_round, seeds};

type Model = BTreeMap<(Vec<u8>, Vec<u8>), Vec<u8>>;

fn host(id: &[u8], generation: u64) -> Host {
    // Slow readers then get `replace` and `reset`.
    let mut config = Config { remembered: 4, ..Config::default() };
    config.limits.change_records = 6;
    let process = Process { generation, nonce: generation, seed: 1 };
    core::Host::new(id, process, config).expect("a valid id").into()
}

fn model(host: &Host, is_shared: bool) -> Result<Model, Error> {
    let view = host.view()?;
    let mut maps = vec![(&[][..], view.shared_entries())];
    if !is_shared {
        let all = view.participants().into_iter();
        let alive = all.filter(|it| it.member_state() == MemberState::Alive);
        maps = alive.map(|it| (it.id(), it.entries())).collect();
    }
    let all = maps.iter().flat_map(|(id, map)| map.iter().map(move |it| (id, it)));
    let all = all.filter(|(_, it)| it.key.starts_with(b"a"));
    Ok(all.filter_map(|(id, it)| Some(((id.to_vec(), it.key.into()), it.value?.into()))).collect())
}

fn name(entry: &LiveEntry) -> (Vec<u8>, Vec<u8>) {
    (entry.member.to_vec(), entry.key.to_vec())
}

/// Applies the next difference, which must fit `copy` exactly and change it.
fn follow(diffs: &mut Diffs, copy: &mut Model) -> Result<(), Error> {
    let Some(diff) = diffs.try_next()? else { return Ok(()) };
    assert!(diff.added.len() + diff.changed.len() + diff.removed.len() > 0);
    for new in &diff.added {
        assert_eq!(copy.insert(name(new), new.value.to_vec()), None);
    }
    for (old, new) in &diff.changed {
        assert_ne!(old.value, new.value);
        assert_eq!(copy.insert(name(new), new.value.to_vec()), Some(old.value.to_vec()));
    }
    for old in &diff.removed {
        assert_eq!(copy.remove(&name(old)), Some(old.value.to_vec()));
    }
    Ok(())
}

/// Lets something happen at one host. In every second period, there are two partitions.
fn step(hosts: &mut [Host; 4], time: u64, rng: &mut Rng) -> Result<(), Error> {
    let (at, value, ttl) = (rng.usize(..4), [rng.u8(..2)], Duration::from_secs(30));
    let other = at ^ if time / 100 % 2 == 1 { 1 } else { rng.usize(1..4) };
    let [key, second] = [0, 3].map(|first| [rng.u8(b'a'..=b'b'), first + rng.u8(..3)]);
    let states =
        [MemberState::Alive, MemberState::Alive, MemberState::Failed, MemberState::Stopped];
    let one = hosts[at].clone();
    hosts.iter().try_for_each(|it| it.tick_at(Duration::from_secs(1_700_000_000 + time)))?;
    match rng.u8(..100) {
        0..15 => one.set(key, value).map(drop),
        15..20 => one.set_expiring(key, value, ttl).map(drop),
        20..25 => one.commit(Batch::new().delete(key).set(second, value)).map(drop),
        25..35 => one.shared().set(key, value).map(drop),
        35..45 => one.shared().set_expiring(second, value, ttl).map(drop),
        45..50 => one.shared().delete(key).map(drop),
        50..53 => one.change(|it| _ = it.compact(None)),
        53..65 => one.change(|it| it.mark(&[other as u8], states[rng.usize(..4)])),
        65 => one.leave().map(drop),
        66 => one.evict([other as u8]).map(drop),
        67..71 => one.renew().map(drop),
        71..73 if at > 0 => {
            hosts[at] = host(&[at as u8], one.view()?.generation() + 1);
            Ok(())
        }
        _ => datagram_round(&one, &hosts[other], 600),
    }
}

#[test]
fn views_and_their_differences_agree_with_the_model() -> Result<(), Error> {
    for seed in seeds(120) {
        let (mut rng, is_shared) = (Rng::with_seed(seed), seed % 2 == 0);
        let mut hosts = [0, 1, 2, 3].map(|id| host(&[id], 1));
        let live = if is_shared { hosts[0].shared().live("a") } else { hosts[0].live("a") }?;
        let (mut readers, mut seen) = (Vec::new(), 0);
        for time in 0..800 {
            if time % 200 == 0 {
                readers.push((live.diffs()?, Model::new(), 1 + time / 10));
            }
            // A host that has left refuses writes.
            assert!(matches!(step(&mut hosts, time, &mut rng), Ok(()) | Err(Error::Host(_))));
            let expected = model(&hosts[0], is_shared)?;
            seen += expected.len();
            for (diffs, copy, _) in readers.iter_mut().filter(|it| rng.u64(..it.2) == 0) {
                follow(diffs, copy)?;
                assert_eq!(*copy, expected, "seed {seed} at {time}");
            }
            if rng.u8(..10) == 0 {
                let listed = live.entries()?.into_iter().map(|it| (name(&it), it.value.to_vec()));
                assert_eq!(Vec::from_iter(listed), Vec::from_iter(expected), "seed {seed}");
            }
        }
        assert!(seen > 100, "seed {seed} has had too few keys");
    }
    Ok(())
}

#[test]
fn a_waiting_reader_sees_whole_batches_up_to_the_last_and_ends_with_the_host() -> Result<(), Error>
{
    let host = host(b"a", 1);
    let diffs = host.live("")?.diffs()?;
    let reader = std::thread::spawn(|| diffs.collect::<Result<Vec<_>, _>>());
    for value in 0..=255 {
        host.commit(Batch::new().set(b"x", [value]).set(b"y", [value]))?;
        std::thread::yield_now();
    }
    host.close()?;
    let values = Vec::from_iter(reader.join().expect("no panic")?.into_iter().map(|diff| {
        let all = diff.added.iter().chain(diff.changed.iter().map(|(_, new)| new));
        Vec::from_iter(all.map(|it| it.value[0]))
    }));
    assert!(values.iter().all(|pair| pair[0] == pair[1]));
    assert_eq!(values.last(), Some(&vec![255, 255]));
    Ok(())
}

#[test]
fn members_own_even_shares_and_a_departure_moves_only_its_own() -> Result<(), Error> {
    let observer = host(b"observer", 1);
    let workers = observer.live("worker")?;
    assert_eq!(workers.owner("job")?, None);
    for number in 0..10 {
        let worker = host(format!("web-{number}").as_bytes(), 1);
        worker.set("worker", "")?;
        datagram_round(&observer, &worker, 600)?;
    }
    let owners = |view: &Live| -> Result<Vec<_>, _> {
        (0..10_000).map(|key| view.owners(format!("shard/{key}"), 2)).collect()
    };
    let (before, mut shares) = (owners(&workers)?, BTreeMap::new());
    before.iter().for_each(|owners| *shares.entry(&owners[0]).or_insert(0) += 1);
    assert!(shares.len() == 10 && shares.values().all(|share| *share <= 1_150), "{shares:?}");

    observer.change(|it| it.mark(b"web-3", MemberState::Failed))?;
    for (before, after) in before.iter().zip(owners(&workers)?) {
        assert_eq!(after[0], before[usize::from(before[0] == b"web-3")]);
    }
    assert_eq!(workers.get_from("web-3", "worker")?, None);
    Ok(())
}
