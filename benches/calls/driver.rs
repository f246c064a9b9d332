//! Times the calls of table.toml in Rust. benches/calls.py inserts them, and explains the protocol.

use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use std::{env, fs, io, thread};

use nix::time::ClockId;
use plasmid::*;

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

const KEY: &[u8] = b"few/0";
const VALUE: &[u8] = b"a value of thirty-two characters";
const FEW: &[u8] = b"few/";
const MEMBER: &[u8] = b"m0";
const DAY: Duration = Duration::from_secs(86_400);
const WAIT: Duration = Duration::from_secs(10);

fn fresh() -> &'static str {
    static TURN: AtomicBool = AtomicBool::new(false);
    if TURN.fetch_not(Relaxed) { "a" } else { "b" }
}

fn pull(target: &Host, source: &Host) -> Outcome<()> {
    let mut stream = target.create_stream(Rounds::One, Mode::Pull)?;
    let mut exchange = source.exchange(Rounds::One)?;
    while !stream.is_finished() {
        exchange.receive(&stream.transmit(usize::MAX)?)?;
        stream.receive(&exchange.transmit(usize::MAX)?)?;
    }
    Ok(())
}

fn follow(publisher: &Publisher) -> Outcome<Follower> {
    let (mut follower, mut subscription) = (Follower::new(), publisher.accept()?);
    while !follower.is_synced() {
        follower.receive(&subscription.transmit(Duration::ZERO)?)?;
        let answer = follower.transmit();
        if !answer.is_empty() {
            subscription.receive(&answer)?;
        }
    }
    Ok(follower)
}

/// Reads something of the first member.
fn member<T>(host: &Host, read: impl FnOnce(Participant<'_>) -> T) -> Outcome<T> {
    Ok(host.read(|host| host.view().participant(MEMBER).map(read))?.ok_or("no such member")?)
}

fn environment() -> Outcome<Settings> {
    let mut settings = Settings::default();
    settings.read_env()?;
    Ok(settings)
}

fn now() -> Outcome<f64> {
    Ok(Duration::from(ClockId::CLOCK_PROCESS_CPUTIME_ID.now()?).as_secs_f64())
}

fn main() -> Outcome<()> {
    let snapshot = fs::read("snapshot")?;
    let mut settings = Settings::default();
    settings.set_text("cluster", "calls")?;
    let options = settings.config();
    let copy = || Host::restore(&snapshot, options.clone());
    let (host, spare, watched) = (copy()?, copy()?, copy()?);
    let create = |id| Host::new(id, options.clone());
    let (peer, guest, gossiped) = (create("peer")?, create("guest")?, create("gossiped")?);
    for (target, source) in [(&peer, &host), (&host, &peer), (&gossiped, &host)] {
        pull(target, source)?;
    }
    let mut gossiper = Gossiper::new(&gossiped, GossiperConfig::new("here"))?;
    let node = Node::builder("calls").id("node").start()?;
    node.wait_ready(WAIT)?;
    pull(node.host(), &host)?;
    let mate = Node::builder("calls").id("mate").start()?;
    mate.wait_joined(WAIT)?;
    for _ in 0..env::args().nth(1).ok_or("no number of readers")?.parse()? {
        let mut reader = watched.messages("other/")?;
        thread::spawn(move || reader.next_timeout(DAY));
    }
    let publisher = Publisher::new(&gossiped, "flags/")?;
    let follower = follow(&publisher)?;
    let (shared, totals) = (host.shared(), host.totals(FEW));

    for line in io::stdin().lines() {
        let words: Vec<u32> = line?.split(' ').map(str::parse).collect::<Result<_, _>>()?;
        let (call, count) = (words[0], words[1]);
        // The calls go here.
    }
    Ok(())
}
