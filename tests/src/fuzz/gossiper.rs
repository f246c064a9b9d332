//! A gossiper whose peers send anything. They know its tokens, and write any card.

use std::time::Duration;

use plasmid_core::wire::{Kind, Message};
use plasmid_core::{Config, GossiperConfig, Host, MemberState};

use crate::checksum::fix_checksum;
use crate::craft::{sections, tag, varint};
use crate::datagrams::{CHANNEL, Datagram, Member, Network, Process as _, name, options};
use crate::fuzz::choices::Choices;
use crate::fuzz::grammar::Grammar;
use crate::fuzz::{checks, mutate};
use crate::seeds::Coverage;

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
            0 | 1 => drop(net.run([10, 30, 50, 1_000, 6_000][pick.usize(..5)])),
            2 => write(pick, &mut net),
            _ => {
                let datagram = forge(pick, &net);
                let situation = deliver(&mut net, &datagram, pick.usize(..=STRANGER));
                *coverage.entry(situation).or_default() += 1;
            }
        }
        assert_eq!(net.processes[0].host.get(b"own"), Some(&b"value"[..]));
    }
    let sent = net.log.iter().flatten().filter(|it| it.bytes[0] != CHANNEL);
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

/// Returns a changed copy of a real datagram, a packet of a channel, or an answer to the last call.
fn forge(pick: &mut Choices, net: &Network<Member>) -> Vec<u8> {
    let recent = || net.log.iter().flatten().rev().take(32);
    if let Some(real) = recent().find(|it| it.to == 0 && it.bytes[0] == CHANNEL)
        && pick.bool()
    {
        return packet(pick, net, &real.bytes[1..9]);
    }
    if pick.bool() {
        let mut bytes = mutate::input(pick, &Vec::from_iter(recent().map(|it| it.bytes.clone())));
        if bytes.len() >= 4 && pick.bool() {
            fix_checksum(&mut bytes);
        }
        return bytes;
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
    if pick.bool() {
        message.add(tag::CHANNELS, vec![pick.u8(..3)]);
    }
    message.finish()
}

/// Returns a packet of any kind and with any numbers, for the end of a channel with the id `to`.
fn packet(pick: &mut Choices, net: &Network<Member>, to: &[u8]) -> Vec<u8> {
    let kind = pick.u8(..6);
    let mut bytes = [&[CHANNEL], to, &[kind]].concat();
    if kind < 2 {
        bytes.extend(pick.u64(..1_000).to_be_bytes());
    }
    for _ in 0..2 {
        let max = [3, 200, 1 << 63][pick.usize(..3)];
        bytes.extend(varint(pick.u64(..max)));
    }
    if pick.bool() {
        let hosts = Vec::from_iter(net.processes.iter().map(|it| &it.host));
        let kind = [Kind::Syn, Kind::SynAck, Kind::Ack][pick.usize(..3)];
        let message = Grammar::new(pick, hosts[0], &hosts).in_round(kind).finish();
        // The hello of a stream, and a frame.
        bytes.extend([vec![1, 0], varint(message.len() as u64), message].concat());
    } else {
        bytes.extend((0..pick.usize(..20)).map(|_| pick.u8(..=255)));
    }
    bytes.extend([0; 4]);
    fix_checksum(&mut bytes);
    bytes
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
