//! The sections from tag 22 on, whose bodies cannot make a message malformed.

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::internal::{
    Control, Invitation, Notice, Objection, Pusher, Question, Receipt, Scope,
};
use plasmid_core::wire::{Message, cluster_hash, shared_short_id};
use plasmid_core::{Config, Host, Mode, Rounds};
use plasmid_tests::craft::{self, tag};
use plasmid_tests::fuzz::connection::{Connection, Role};
use plasmid_tests::kit::{A, B, Link};
use serde_json::{Value, json};

use super::files::{assert_written, bytes, named, number, text, vectors};
use super::hosts::{
    NOW_MS, answer, host, host_with, host_with_clock, initiate, process, run_round,
};
use super::json::{hex, hex_list, u64_hex};

const VISITOR: &[u8] = b"plasmid-visitor:v";

fn shared(key: &[u8]) -> u64 {
    shared_short_id(cluster_hash(b""), key)
}

/// Returns the host `a`, which has a clock and remembers one deleted shared key.
fn writer() -> Host {
    let mut host = host_with(b"a", 1, Config { remembered: 1, ..Config::default() });
    host.tick(Duration::from_millis(NOW_MS));
    host
}

/// Returns the host that reads the vectors. It has three shared keys.
fn reader() -> Host {
    let mut host = host_with_clock(b"b", 2);
    for key in ["flag", "flags", "mode"] {
        host.set_shared(key.as_bytes(), b"on", None).expect("a small value");
    }
    host
}

/// Returns the Syn and the SynAck of a round with receipts, and the push that `act` then causes.
fn talk(a: Host, act: impl FnOnce(&mut Pusher)) -> [Vec<u8>; 3] {
    let mut link = Link::new([a, reader()], Rounds::Many, Mode::PushPull).with_receipts();
    link.stream.gossip();
    let (syn, syn_ack) = (link.send(A), link.send(B));
    act(link.pusher(A));
    [syn, syn_ack, link.send(A)].map(|mut frames| frames.pop().expect("a message"))
}

fn pushed(act: impl FnOnce(&mut Pusher)) -> Vec<u8> {
    let [.., push] = talk(writer(), act);
    push
}

fn visit(scope: Option<Scope>) -> [Vec<u8>; 3] {
    let mut visitor = host(VISITOR, 3);
    scope.into_iter().for_each(|scope| visitor.set_scope(scope));
    talk(visitor, Pusher::ping)
}

#[track_caller]
fn assert_section(name: &str, written: &[u8]) {
    assert_written("sections.json", name, written);
}

#[test]
fn hosts_write_padding_and_features() {
    let mut host = Host::new(b"a", process(1), Config::default()).expect("a valid id");
    assert_section("padding", &host.initiate(512).expect("a valid budget"));
    let [syn, ..] = talk(writer(), Pusher::ping);
    assert_section("features", &syn);
}

#[test]
fn hosts_write_deadlines() {
    let mut host = writer();
    host.set_expiring(b"ready", b"1", Duration::from_secs(2)).expect("a small value");
    let syn = initiate(&mut self::host(b"b", 2));
    assert_section("deadlines", &answer(&mut host, &syn));
}

#[test]
fn hosts_write_the_sections_of_a_visit() {
    let [_, syn_ack, _] = visit(None);
    assert_section("time", &syn_ack);
    let [_, syn_ack, _] = visit(Some(Scope::Key([].into())));
    assert_section("time_and_keys", &syn_ack);
    for (name, scope) in [
        ("scope_key", Scope::Key(b"flag"[..].into())),
        ("scope_no_key", Scope::Key([].into())),
        ("scope_prefix", Scope::Prefix(b"fl"[..].into())),
        ("scope_long_key", Scope::Key([b'f'; 1025].into())),
    ] {
        let [syn, ..] = visit(Some(scope));
        assert_section(name, &syn);
    }
}

#[test]
fn hosts_write_questions_receipts_and_doubts() {
    let sent = |control| pushed(|pusher| _ = pusher.send(control));
    let mut question = Question::default();
    (question.number, question.wants_round) = (300, true);
    assert_section("question", &sent(Control::Question(question)));
    let mut question = Question::default();
    (question.number, question.wants_store, question.members) = (300, true, vec![16, 32]);
    assert_section("question_with_members", &sent(Control::Question(question)));

    let mut receipt = Receipt::default();
    (receipt.number, receipt.is_same) = (300, true);
    assert_section("receipt", &sent(Control::Receipt(receipt)));
    let mut receipt = Receipt::default();
    (receipt.number, receipt.cannot_store) = (300, true);
    receipt.members =
        vec![(16, None), (32, Some(Objection::Refuses(64))), (48, Some(Objection::CannotStore))];
    assert_section("receipt_of_a_witness", &sent(Control::Receipt(receipt)));

    assert_section("doubts", &sent(Control::Suspicions(vec![((1 << 42) - 1, 0), (5, 7500)])));
}

#[test]
fn hosts_write_the_sections_of_relays() {
    assert_section("push", &pushed(|pusher| pusher.ask_to_forward(Some(vec![16, 32]))));
    assert_section("behind", &pushed(|pusher| _ = pusher.set_lag(300)));
    let sent = |fill: fn(&mut Notice)| {
        let mut notice = Notice::default();
        fill(&mut notice);
        pushed(|pusher| pusher.notify(notice))
    };
    assert_section("notice", &sent(|it| (it.wants_guard, it.path) = (true, vec![48, 16])));
    assert_section("notice_warning", &sent(|it| (it.is_warning, it.path) = (true, vec![16])));
    assert_section("notice_full", &sent(|it| it.is_full = true));
    assert_section("notice_spare", &sent(|it| it.is_spare = true));
    assert_section("invitation", &sent(|it| it.invitation = Some(Invitation::new(16, 32, 48))));
}

/// Returns a host that has deleted the reader's `flag`, and has forgotten that delete.
fn forgetful() -> Host {
    let mut host = writer();
    run_round(&mut host, &mut reader());
    host.delete_shared(b"flag").expect("a valid key");
    host.tick(Duration::from_millis(NOW_MS + 1000));
    host.delete_shared(b"mode").expect("a valid key");
    host
}

#[test]
fn hosts_write_ledgers_and_objections() {
    let mut a = forgetful();
    assert_section("ledger_in_a_syn", &initiate(&mut a));
    assert_section("ledger_in_a_syn_ack", &answer(&mut a, &initiate(&mut reader())));
    assert_section("ledger_without_page", &answer(&mut a, &initiate(&mut host(b"new", 2))));

    let (mut a, mut b) = (forgetful(), reader());
    let syn_ack = answer(&mut a, &initiate(&mut b));
    assert_section("objection", &answer(&mut a, &answer(&mut b, &syn_ack)));
}

fn receipt_fields(Receipt { number, is_same, cannot_store, members, .. }: Receipt) -> Value {
    let line = |(member, objection)| {
        let (verdict, subject) = match objection {
            None => (0, None),
            Some(Objection::Refuses(subject)) => (1, Some(u64_hex(subject))),
            Some(_) => (2, None),
        };
        json!({ "member": u64_hex(member), "verdict": verdict, "subject": subject })
    };
    let lines = Vec::from_iter(members.into_iter().map(line));
    json!({ "number": number, "is_same": is_same, "cannot_store": cannot_store, "members": lines })
}

fn doubt_fields(lines: &[(u64, u64)]) -> Value {
    lines.iter().map(|(life, left)| json!({ "life": life, "left": left })).collect()
}

fn notice_fields(notice: Notice) -> Value {
    json!({
        "wants_guard": notice.wants_guard,
        "is_warning": notice.is_warning,
        "is_full": notice.is_full,
        "is_spare": notice.is_spare,
        "path": hex_list(&notice.path),
    })
}

fn invitation_fields(Invitation { ring, door, password, .. }: Invitation) -> Value {
    json!({ "ring": u64_hex(ring), "door": u64_hex(door), "password": u64_hex(password) })
}

/// Delivers the message of a vector to the reader, and asserts that it acts on the vector's fields.
/// `pushes.json` and `rates.json` show the effects of `features`, `push` and `rates`. The tests
/// of TTLs and the simulation show those of `lasting` and `unheard`. The tests of `again` and of
/// gossipers show those of `swept`, `call`, `stage`, `failed` and `channels`, and the tests of
/// messages those of `ages`. The tests of `wait_seen` show that of `skipped`, and those of pushes
/// those of `behind`, `flow` and `declined`. The tests of lifetimes show that of `deadlines`.
fn check(vector: &Value) {
    let (name, message) = (text(vector, "name"), bytes(vector, "hex"));
    let (mut host, fields) = (reader(), &vector["fields"]);
    let decoded = Message::decode(&message).expect(name);
    if decoded.sender.id == host.id() {
        host = self::host(VISITOR, 3);
    }
    // The process that has written a value knows that a span which it has not made is no proof.
    if number(vector, "tag") == tag::OBJECTIONS {
        let mut other = self::host(b"other", 4);
        run_round(&mut other, &mut host);
        host = other;
    }
    let role = if message[1] == 2 { Role::Initiator(Mode::PushPull) } else { Role::Responder };
    let (mut connection, sent) = Connection::deliver(&mut host, role, &message).expect(name);
    let (mut question, mut receipt, mut doubts, mut notice) = (None, None, Vec::new(), None);
    for control in connection.take_controls() {
        match control {
            Control::Question(it) => question = Some(it),
            Control::Receipt(it) => receipt = Some(it),
            Control::Suspicions(it) => doubts = it,
            Control::Notice(it) => notice = Some(it),
            Control::Forward(_) => {}
        }
    }
    let (read, expected) = match number(vector, "tag") {
        tag::TIME => {
            let read = |time| {
                let keys = Some(host.reported_usage().permanent_keys).filter(|keys| *keys > 0);
                json!({ "time": time, "keys": keys })
            };
            (json!(decoded.time_ms().map(read)), fields.clone())
        }
        tag::QUESTION => {
            // A host shows only whether the cell equals its own.
            let own = named("sections.json", "question")["fields"]["cell"].take();
            let read = question.map(|it| {
                json!({
                    "number": it.number,
                    "wants_round": it.wants_round, "wants_store": it.wants_store,
                    "cell": if it.is_same { own } else { json!(hex(&[0; 20])) },
                    "members": hex_list(&it.members),
                })
            });
            (json!(read), fields.clone())
        }
        tag::RECEIPT => (json!(receipt.map(receipt_fields)), fields.clone()),
        tag::DOUBTS => (doubt_fields(&doubts), fields.clone()),
        tag::NOTICE => (json!(notice.map(notice_fields)), fields.clone()),
        tag::INVITATION => {
            (json!(notice.and_then(|it| it.invitation).map(invitation_fields)), fields.clone())
        }
        tag::LEDGER => {
            // A host that takes the page shows the same ledger in its next Syn. It takes none from
            // the Syn, whose sender has a delete that it lacks.
            let syn = initiate(&mut host);
            let own = craft::sections(&syn).get(&tag::LEDGER).map(|body| hex(&body[..8]));
            let has_same = own.is_some_and(|checksum| fields["checksum"] == checksum);
            (json!(has_same), json!(fields["page"]["nonce"] == u64_hex(2)))
        }
        tag::OBJECTIONS => {
            let aside = host.view().set_aside_writes().map(|write| u64_hex(shared(write.key)));
            let keys = fields.as_array().expect("lines").iter().map(|line| text(line, "key"));
            (json!(BTreeSet::from_iter(aside)), json!(BTreeSet::from_iter(keys)))
        }
        tag::SCOPE => {
            let answer = Message::decode(&sent[0]).expect("a SynAck");
            let mut keys = Vec::from_iter(answer.updates().map(|updates| hex(updates.id)));
            keys.sort();
            let is_needed = |key: &String| match fields["prefix"].as_str() {
                Some(prefix) => key.starts_with(prefix),
                None => fields.is_null() || fields["key"] == *key,
            };
            let all = ["flag", "flags", "mode"].map(|key| hex(key.as_bytes()));
            (json!(keys), all.into_iter().filter(is_needed).collect())
        }
        _ => return,
    };
    assert_eq!(read, expected, "{name}");
}

#[test]
fn hosts_read_these_sections() {
    vectors("sections.json").iter().for_each(check);
}
