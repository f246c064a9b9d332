//! A gossiper whose peers send anything. They know its tokens, and write any card.

use std::time::Duration;

use plasmid_core::wire::{Kind, Message};
use plasmid_core::{Config, GossiperConfig, Host, MemberState};

use crate::checksum::fix_checksum;
use crate::craft::{sections, tag};
use crate::datagrams::{Datagram, Member, Network, Process as _, name, options};
use crate::fuzz::choices::Choices;
use crate::fuzz::grammar::Grammar;
use crate::fuzz::{checks, mutate};
use crate::seeds::Coverage;

/// The first byte of a segment.
const SEGMENT: u8 = 3;

/// An address at which no process runs.
const STRANGER: usize = 3;

/// Runs up to `steps` steps against the first of three members. Every datagram that it sends is
/// well-formed and within the budget, its own value stays, and it never makes its program spin.
pub fn run(pick: &mut Choices, steps: usize) -> Coverage {
    let (mut net, mut coverage) = (Network::new(pick.u64(..4)), Coverage::new());
    let (budget, limit) = ([512, 1200][pick.usize(..2)], [0, 2_000][pick.usize(..2)]);
    net.log = Some(Vec::new());
    for at in 0..STRANGER {
        let mut options: GossiperConfig = options(at);
        (options.budget, options.bytes_per_second) = (budget, limit);
        net.add(Member::new(at, net.now_ms, Config::default(), options));
    }
    net.processes[0].host.set(b"own", b"value").expect("a write");
    for _ in 0..steps {
        if pick.is_exhausted() {
            break;
        }
        match pick.u8(..8) {
            0 | 1 => drop(net.run([10, 30, 1_000, 6_000][pick.usize(..4)])),
            2 => write(pick, &mut net),
            _ => {
                for datagram in forge(pick, &net) {
                    let situation = deliver(&mut net, &datagram, pick.usize(..=STRANGER));
                    *coverage.entry(situation).or_default() += 1;
                }
            }
        }
        assert_eq!(net.processes[0].host.get(b"own"), Some(&b"value"[..]));
    }
    let sent = net.log.iter().flatten().filter(|it| it.bytes[0] != SEGMENT);
    sent.for_each(|it| drop(checks::well_formed(&it.bytes)));
    coverage
}

/// Lets a peer write a large value, or a card that no gossiper has made.
fn write(pick: &mut Choices, net: &mut Network<Member>) {
    let host = &mut net.processes[1].host;
    let card = host.participant(host.id()).and_then(|it| it.card()).unwrap_or_default();
    let longest = format!("gossiper 6831 {}\n", u64::MAX);
    let cards = [card.to_vec(), b"gossiper 6831 0\n".into(), longest.into()];
    // A forged twin can make the peer refuse writes.
    let _ = match pick.u8(..3) {
        0 => host.set(b"large", &vec![7; pick.usize(..9_000)]),
        1 => host.set_card(&cards[pick.usize(..3)]),
        _ => host.set_card(&mutate::input(pick, &cards)),
    };
    net.pump(1);
}

/// Returns a changed copy of a real datagram, or an answer to the last call, perhaps in segments.
fn forge(pick: &mut Choices, net: &Network<Member>) -> Vec<Vec<u8>> {
    let recent = || net.log.iter().flatten().rev().take(32);
    if pick.bool() {
        let mut bytes = mutate::input(pick, &Vec::from_iter(recent().map(|it| it.bytes.clone())));
        if bytes.len() >= 4 && pick.bool() {
            fix_checksum(&mut bytes);
        }
        return vec![bytes];
    }
    let token_of = |it: &Datagram| {
        if it.from != 0 || Message::decode(&it.bytes).is_err() {
            return None;
        }
        Some(sections(&it.bytes).get(&tag::CALL)?.strip_prefix(&[0])?[..8].to_vec())
    };
    let token = recent().find_map(token_of).unwrap_or(vec![0; 8]);
    let hosts = Vec::from_iter(net.processes.iter().map(|it| &it.host));
    let kind = [Kind::Syn, Kind::SynAck, Kind::Ack][pick.usize(..3)];
    let mut message = Grammar::new(pick, hosts[0], &hosts).in_round(kind);
    let (role, member) = (pick.u8(..4), hosts[0].view().short_id(&name(1)).to_be_bytes());
    let rest = if role == 2 { member.to_vec() } else { vec![pick.u8(..20)] };
    message.add(tag::CALL, [&[role], &token[..], &rest].concat());
    let bytes = message.finish();
    if pick.bool() {
        return vec![bytes];
    }
    let parts = bytes.chunks(bytes.len().div_ceil(pick.usize(1..4)));
    let count = parts.len() as u8;
    let segment = |(index, part)| {
        let place = if pick.u8(..8) == 0 { [pick.u8(..18), pick.u8(..18)] } else { [index, count] };
        [&[SEGMENT], &token[..], &place, part].concat()
    };
    (0..).zip(parts).map(segment).collect()
}

/// Delivers a datagram, and checks that an error changes nothing. Returns what has happened.
fn deliver(net: &mut Network<Member>, datagram: &[u8], from: usize) -> &'static str {
    fn members(host: &Host) -> (u64, Vec<MemberState>) {
        let states = host.view().participants().into_iter().map(|it| it.member_state());
        (host.change_count(), states.collect())
    }
    // So the datagram does not bring a tick.
    net.pump(0);
    let Member { host, gossiper: Some(gossiper), .. } = &mut net.processes[0] else {
        unreachable!("all have a gossiper")
    };
    let (before, now) = (members(host), Duration::from_millis(net.now_ms));
    let result = gossiper.receive(host, datagram, &name(from), now);
    let has_changed = members(host) != before;
    assert!(result.is_ok() || !has_changed, "an error has changed the host");
    net.pump(0);
    assert!(net.processes[0].timeout_ms() <= 1000);
    match result {
        Err(_) => "refused datagrams",
        Ok(()) if has_changed => "datagrams with news",
        Ok(()) => "other datagrams",
    }
}
