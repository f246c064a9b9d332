//! Connects one host to a series of hostile stream peers and followers.

use plasmid_core::internal::Control;
use plasmid_core::wire::{Kind, Message};
use plasmid_core::{Host, Mode, Rounds, Secret};

use crate::checksum;
use crate::craft::{prefixed, tag, varint};
use crate::fuzz::choices::Choices;
use crate::fuzz::connection::{Connection, Role, SECRET};
use crate::fuzz::grammar::Grammar;
use crate::fuzz::{checks, host, mutate};
use crate::seal::seal;
use crate::seeds::Coverage;

/// Every role of a host.
pub const ROLES: [Role; 4] =
    [Role::Responder, Role::Initiator(Mode::PushPull), Role::Initiator(Mode::Pull), Role::ReadOnly];

/// Sends up to `max_steps` messages, on streams on which the host has one of `roles`. Returns the
/// counts of what the host has accepted and refused.
pub fn run(pick: &mut Choices, roles: &[Role], max_steps: usize) -> Coverage {
    let (mut host, mut coverage) = (host::target(pick), Coverage::new());
    if pick.bool() {
        host.forward_all_but([].into());
    } else {
        host.forward_nothing();
    }
    if pick.u8(..4) == 3 {
        let secret = Secret::new(SECRET).expect("32 bytes");
        host.set_secrets(vec![secret]).expect("the limits allow sealed messages");
    }
    let mut open: Option<Connection> = None;
    for _ in 0..max_steps {
        if pick.is_exhausted() {
            break;
        }
        let mut connection = open.take().unwrap_or_else(|| connect(pick, &mut host, roles));
        // Sometimes the peer does not read, so that its next message arrives out of turn.
        if pick.u8(..16) < 15 {
            connection.read(&mut host);
        }
        if connection.due().is_none() && pick.u8(..16) < 15 {
            connection.read(&mut host);
        }
        let mut count = |situation| *coverage.entry(situation).or_default() += 1;
        if !connection.is_finished() && step(pick, &mut host, &mut connection, &mut count) {
            open = Some(connection);
        }
    }
    coverage
}

fn connect(pick: &mut Choices, host: &mut Host, roles: &[Role]) -> Connection {
    let (role, level) = (roles[pick.usize(..roles.len())], pick.u8(..6));
    let rounds = if level == 0 { Rounds::One } else { Rounds::Many };
    let mut connection = Connection::new(host, role, rounds, pick.u8(..));
    if level > 1 {
        connection.enable_push(host, level > 2);
    }
    connection
}

/// Sends one message. Returns whether the stream can continue.
fn step(
    pick: &mut Choices,
    host: &mut Host,
    connection: &mut Connection,
    count: &mut impl FnMut(&'static str),
) -> bool {
    let (due, has_pushes, choice) = (connection.due(), connection.has_pushes(), pick.u8(..16));
    let mut grammar = Grammar::new(pick, host, &[]);
    let mut message = match (choice, due) {
        (7..15, _) if has_pushes => grammar.push().finish(),
        (0..15, Some(kind)) => grammar.in_round(kind).finish(),
        _ => grammar.any().finish(),
    };
    if pick.u8(..16) == 15 {
        message = mutate::input(pick, &[message]);
        checksum::fix_checksum(&mut message);
    }
    let is_push = has_pushes && checks::has(&message, tag::PUSH);
    let is_in_turn = Message::decode(&message).is_ok_and(|message| {
        let is_stranger = message.cluster != plasmid_core::wire::cluster_hash(b"");
        Some(message.kind) == due && !is_push && !is_stranger && message.sender.id != host.id()
    });
    let (frame, is_usual) = envelope(pick, &message, !host.config().secrets.is_empty());
    if pick.u8(..64) == 63 {
        // Without its length, the peer cannot know how much of the frame the host still awaits.
        connection.send(host, &message, &frame);
        return false;
    }
    let cut_rounds = connection.cut_rounds();
    let is_accepted = connection.send(host, &message, &prefixed(&frame));
    assert!(is_accepted || !is_in_turn || !is_usual, "the host has refused a message in turn");
    count(match (is_accepted, is_push) {
        (true, true) => "accepted pushes",
        (false, true) => "refused pushes",
        (true, false) if due == Some(Kind::Ack) => "accepted Acks",
        (true, false) => "accepted Syns and SynAcks",
        (false, false) => "refused messages",
    });
    for control in connection.take_controls() {
        match control {
            Control::Question(it) if it.is_same => count("questions with the same state"),
            Control::Receipt(_) => count("receipts"),
            Control::Suspicions(_) => count("doubts"),
            Control::Notice(it) if it.invitation.is_some() => count("invitations"),
            _ => {}
        }
    }
    // The peer cannot follow the turns after a message that it has sent blindly, or its own cut.
    is_accepted && if is_push { connection.cut_rounds() == cut_rounds } else { due.is_some() }
}

/// Returns the frame for a message, which may be compressed, and is usually sealed if `has_secret`.
/// Also returns whether every host accepts such a frame.
fn envelope(pick: &mut Choices, message: &[u8], has_secret: bool) -> (Vec<u8>, bool) {
    let mut frame = message.to_vec();
    let (is_compressed, is_sealed) = (pick.u8(..16) == 15, has_secret != (pick.u8(..32) == 31));
    if is_compressed {
        let compressed = (plasmid::ZSTD.compress)(message).expect("compression succeeds");
        frame = [&[0][..], &varint(message.len() as u64), &prefixed(b""), &compressed].concat();
    }
    if is_sealed {
        frame = seal(&SECRET, [0; 12], &frame);
    }
    (frame, !is_compressed && is_sealed == has_secret)
}
