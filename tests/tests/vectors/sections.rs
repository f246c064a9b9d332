//! The sections from tag 22 on, whose bodies cannot make a message malformed.
//!
//! Each vector states its fields by hand. [`check`] compares them with what a host reads.

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::wire::{Message, cluster_hash, shared_short_id, short_id};
use plasmid_core::{
    Config, Control, Host, Invitation, Mode, Notice, Objection, Pusher, Question, Receipt, Rounds,
    Scope,
};
use plasmid_tests::craft::{
    self, Craft, digest, frames, objection, outline, page, push, question, receipt, span, tag,
    varint,
};
use plasmid_tests::fuzz::connection::{Connection, Role};
use plasmid_tests::sketches::Salt;
use serde_json::{Value, json};

use super::hosts::{answer, host, host_with, initiate, run_round};
use super::json::{hex, u64_hex};
use super::{bytes, text};

const VISITOR: &[u8] = b"plasmid-visitor:v";
const NOW_MS: u64 = 1_000_000;

/// A name, a meaning, a message, and the fields of its section.
type Case = (&'static str, &'static str, Vec<u8>, Value);

/// The vectors in `sections.json`.
pub(crate) fn vectors() -> Vec<Value> {
    let all = [
        (tag::PADDING, padding()),
        (tag::FEATURES, features()),
        (tag::PUSH, pushes()),
        (tag::TIME, times()),
        (tag::QUESTION, questions()),
        (tag::RECEIPT, receipts()),
        (tag::LEDGER, ledgers()),
        (tag::OBJECTIONS, objections()),
        (tag::DOUBTS, doubts()),
        (tag::NOTICE, notices()),
        (tag::INVITATION, invitations()),
        (tag::SCOPE, scopes()),
        (tag::RATES, rates()),
        (tag::LASTING, lasting()),
        (tag::UNHEARD, unheard()),
        (tag::SWEPT, swept()),
        (tag::CALL, calls()),
        (tag::AGES, ages()),
    ];
    let vector = |tag, (name, meaning, message, fields): Case| {
        let is_crafted = Message::decode(&message).expect(name).sender.nonce == 0;
        let origin = if is_crafted { "crafted" } else { "host" };
        json!({
            "name": name, "meaning": meaning, "origin": origin, "tag": tag, "hex": hex(&message),
            "fields": fields,
        })
    };
    all.into_iter().flat_map(|(tag, all)| all.into_iter().map(move |it| vector(tag, it))).collect()
}

fn short(id: &[u8]) -> u64 {
    short_id(cluster_hash(b""), id)
}

fn shared(key: &[u8]) -> u64 {
    shared_short_id(cluster_hash(b""), key)
}

fn hex_list(shorts: &[u64]) -> Vec<String> {
    shorts.iter().copied().map(u64_hex).collect()
}

fn many(count: u64) -> Vec<u64> {
    (1..=count).map(|number| 16 * number).collect()
}

fn crafted(kind: u8) -> Craft {
    Craft::new(kind, cluster_hash(b""))
}

fn crafted_push(tag: u64, body: &[u8]) -> Vec<u8> {
    crafted(3).section(tag::PUSH, &[0]).section(tag, body).finish()
}

/// Returns the host `a`, which has a clock and remembers one deleted shared key.
fn writer() -> Host {
    let mut host = host_with(b"a", 1, Config { remembered: 1, ..Config::default() });
    host.tick(Duration::from_millis(NOW_MS));
    host
}

/// Returns the host that reads the vectors, with the versions of its three shared keys.
fn reader() -> (Host, [u64; 3]) {
    let mut host = host(b"b", 2);
    host.tick(Duration::from_millis(NOW_MS));
    let set = |key: &str| host.set_shared(key.as_bytes(), b"on", None).expect("a small value");
    let versions = ["flag", "flags", "mode"].map(set);
    (host, versions)
}

/// Returns the Syn and the SynAck of a round with receipts, and the push that `act` then causes.
fn talk(mut a: Host, act: impl FnOnce(&mut Pusher)) -> [Vec<u8>; 3] {
    let mut b = reader().0;
    let mut stream = a.create_stream(Rounds::Many, Mode::PushPull);
    let mut exchange = b.exchange(Rounds::Many);
    stream.enable_push(&mut a);
    exchange.enable_push(&mut b);
    [stream.pusher(), exchange.pusher()]
        .into_iter()
        .flatten()
        .for_each(|it| it.offer_receipts(false));
    stream.gossip();
    let syn = stream.transmit(&mut a, usize::MAX);
    exchange.receive(&mut b, &syn).expect("a Syn");
    let syn_ack = exchange.transmit(usize::MAX);
    stream.receive(&mut a, &syn_ack).expect("a SynAck");
    act(stream.pusher().expect("pushes are enabled"));
    stream.push(&mut a);
    let push = stream.transmit(&mut a, usize::MAX);
    [syn, syn_ack, push].map(|bytes| frames(&bytes).last().expect("a message").to_vec())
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

fn padding() -> Vec<Case> {
    let process = super::hosts::process(1);
    let mut host = Host::new(b"a", process, Config::default()).expect("a valid id");
    let syn = host.initiate(512).expect("a valid budget");
    vec![("padding", "A Syn fills a third of its budget.", syn, json!({ "length": 133 }))]
}

fn features() -> Vec<Case> {
    let [syn, ..] = talk(writer(), Pusher::ping);
    let fields = json!({ "accepts_pushes": true, "is_read_only": false, "gives_receipts": true });
    vec![("features", "An initiator offers pushes and receipts.", syn, fields)]
}

fn pushes() -> Vec<Case> {
    let message = pushed(|pusher| pusher.set_relay(Some(many(2))));
    let fields = json!({ "asks_for_round": false, "relay": hex_list(&many(2)) });
    vec![("push", "The sender asks for a relay.", message, fields)]
}

fn rates() -> Vec<Case> {
    let body = [varint(1 << 48), varint(900_000)].concat();
    let syn = crafted(1).section(tag::DIGEST, &digest(&[])).section(tag::RATES, &body).finish();
    let fields = json!({ "desired": 1u64 << 48, "allowed": 900_000 });
    vec![("rates", "The sender desires the highest rate.", syn, fields)]
}

fn lasting() -> Vec<Case> {
    let syn = crafted(1).section(tag::DIGEST, &digest(&[])).section(tag::LASTING, &[]).finish();
    vec![("lasting", "The sender also keeps the keys that expire last.", syn, json!({}))]
}

fn swept() -> Vec<Case> {
    let body = [32u64, 71].map(u64::to_be_bytes).concat();
    let answer = |body| crafted(2).section(tag::SWEPT, body).finish();
    let fields = json!({ "first": u64_hex(32), "next": u64_hex(64) });
    vec![
        ("swept", "`next` is rounded down to a short id.", answer(&body), fields),
        ("swept_partial", "It has 15 bytes.", answer(&body[..15]), Value::Null),
    ]
}

fn calls() -> Vec<Case> {
    let body = |role: u8, rest: &[u8]| [&[role][..], &7u64.to_be_bytes(), rest].concat();
    let syn = |body: Vec<u8>| {
        crafted(1).section(tag::DIGEST, &digest(&[])).section(tag::CALL, &body).finish()
    };
    let answer = |body: Vec<u8>| crafted(2).section(tag::CALL, &body).finish();
    let ack = |body: Vec<u8>| crafted(3).section(tag::CALL, &body).finish();
    let probe = json!({ "token": u64_hex(7), "member": u64_hex(32) });
    let witness = json!({ "token": u64_hex(7), "age": 9 });
    let asks = |window: u8| json!({ "token": u64_hex(7), "window": window });
    let answers = |lacks: Option<u8>| json!({ "token": u64_hex(7), "lacks": lacks });
    vec![
        ("call", "The answer may have four datagrams.", syn(body(0, &[4])), asks(4)),
        ("call_wide", "A window is at most 16.", syn(body(0, &[17])), asks(16)),
        ("call_partial", "The window is missing.", syn(body(0, &[])), Value::Null),
        ("call_unknown_role", "The first byte is 4.", syn(body(4, &[1])), Value::Null),
        (
            "call_probe",
            "The sender cannot reach a member.",
            ack(body(2, &32u64.to_be_bytes())),
            probe,
        ),
        ("call_witness", "It has answered 9 ms ago.", ack(body(3, &[9])), witness),
        ("call_answer", "The sender lacks nothing.", answer(body(1, &[0])), answers(Some(0))),
        ("call_answer_bare", "It may lack anything.", answer(body(1, &[])), answers(None)),
    ]
}

fn ages() -> Vec<Case> {
    let syn = |parts: &[&[u8]]| {
        crafted(1).section(tag::DIGEST, &digest(&[])).section(tag::AGES, &parts.concat()).finish()
    };
    let (short, origin) = (&32u64.to_be_bytes(), &7u64.to_be_bytes());
    let fields =
        |uptime: Option<u8>, lines| json!({ "uptime": uptime, "acquaintance": 9, "lines": lines });
    let clock = json!([{ "short": u64_hex(32), "clock": 100, "lag": 2, "steady": 3 }]);
    let gone = json!([{
        "short": u64_hex(0), "clock": 100, "lag": 2, "steady": 3, "origin": u64_hex(7),
        "generation": 1, "number": 5, "time": 90, "version": 0, "id": "61",
    }]);
    vec![
        (
            "ages_new_host",
            "The sender has run for 4 ms.",
            syn(&[&[5, 9]]),
            fields(Some(4), json!([])),
        ),
        (
            "ages_clock",
            "The line omits nothing.",
            syn(&[&[0, 9], short, &[100, 2, 3, 0]]),
            fields(None, clock),
        ),
        (
            "ages_gone",
            "The map of a is gone, after five messages.",
            syn(&[&[0, 9], &[0; 8], &[100, 2, 3, 1], origin, &[1, 5, 90, 0, 1, b'a']]),
            fields(None, gone),
        ),
        ("ages_partial", "A line is truncated.", syn(&[&[0, 9], short]), Value::Null),
    ]
}

fn unheard() -> Vec<Case> {
    let body = [&7u64.to_be_bytes()[..], &[1, 2, 3]].concat();
    let syn = crafted(1).section(tag::DIGEST, &digest(&[])).section(tag::UNHEARD, &body).finish();
    vec![("unheard", "A rest of fewer than 8 bytes is ignored.", syn, json!([u64_hex(7)]))]
}

fn times() -> Vec<Case> {
    let ([_, plain, _], [_, scoped, _]) = (visit(None), visit(Some(Scope::Key([].into()))));
    let body = |body: &[u8]| crafted(2).section(tag::TIME, body).finish();
    let fields = |time: u64, keys: Option<u64>| json!({ "time": time, "keys": keys });
    vec![
        ("time", "A visitor gets the responder's clock.", plain, fields(NOW_MS, None)),
        ("time_and_keys", "A scope adds the number of keys.", scoped, fields(NOW_MS, Some(3))),
        ("time_extra_bytes", "Later bytes are ignored.", body(&[7, 8, 0x80]), fields(7, Some(8))),
        ("time_invalid_keys", "The time still counts.", body(&[7, 0x80]), fields(7, None)),
        ("time_invalid", "The Varint is not in its shortest form.", body(&[0x87, 0]), Value::Null),
    ]
}

/// Returns the single-cell sketch of the reader's state.
fn reader_cell() -> Vec<u8> {
    let host = reader().0;
    let copies = host.view().shared_writes().map(|write| (shared(write.key), 0, write.version));
    craft::sketch(&Salt::new(cluster_hash(b"")).cells(1, &Vec::from_iter(copies)))
}

fn questions() -> Vec<Case> {
    let (same, other) = (reader_cell(), [0; 20]);
    let fields = |flags: u8, cell: &[u8], members: &[u64]| {
        json!({
            "number": 300, "wants_round": flags & 1 > 0, "wants_store": flags & 2 > 0,
            "cell": hex(cell), "members": hex_list(members),
        })
    };
    let asked = |flags: u8, members: Vec<u64>| {
        let mut it = Question::default();
        (it.number, it.wants_round, it.wants_store) = (300, flags & 1 > 0, flags & 2 > 0);
        it.members = members;
        pushed(|pusher| _ = pusher.send(Control::Question(it)))
    };
    let body = |body: &[u8]| crafted_push(tag::QUESTION, body);
    let long = [question(300, 0, &other, &many(256)), vec![9]].concat();
    vec![
        (
            "question",
            "The sender has the receiver's state.",
            asked(1, vec![]),
            fields(1, &same, &[]),
        ),
        (
            "question_with_members",
            "The receiver is to store, and to be a witness for two members.",
            asked(2, many(2)),
            fields(2, &same, &many(2)),
        ),
        (
            "question_unknown_flags",
            "Bits 2 to 7 are ignored. The cell is that of an empty state.",
            body(&question(300, 0xfc, &other, &[])),
            fields(0, &other, &[]),
        ),
        (
            "question_most_members",
            "All bytes after 256 members are ignored.",
            body(&long),
            fields(0, &other, &many(256)),
        ),
        ("question_partial_cell", "It ends within the cell.", body(&long[..22]), Value::Null),
        ("question_partial_member", "It ends within a member.", body(&long[..35]), Value::Null),
        (
            "question_invalid_cell",
            "The sums are not below their primes.",
            body(&question(300, 0, &[0xff; 20], &[])),
            Value::Null,
        ),
    ]
}

fn receipt_fields(number: u64, flags: [bool; 2], lines: &[(u64, u8, u64)]) -> Value {
    let line = |(member, verdict, subject): &(u64, u8, u64)| {
        let subject = (*verdict == 1).then(|| u64_hex(*subject));
        json!({ "member": u64_hex(*member), "verdict": verdict, "subject": subject })
    };
    let members = Vec::from_iter(lines.iter().map(line));
    json!({ "number": number, "is_same": flags[0], "cannot_store": flags[1], "members": members })
}

fn receipts() -> Vec<Case> {
    let given = |flags: [bool; 2], members: &[(u64, Option<Objection>)]| {
        let mut it = Receipt::default();
        (it.number, [it.is_same, it.cannot_store], it.members) = (300, flags, members.to_vec());
        pushed(|pusher| _ = pusher.send(Control::Receipt(it)))
    };
    let objections = [None, Some(Objection::Refuses(64)), Some(Objection::CannotStore)];
    let witnessed = Vec::from_iter(many(3).into_iter().zip(objections));
    let body = |body: &[u8]| crafted_push(tag::RECEIPT, body);
    let lines = Vec::from_iter(many(257).into_iter().map(|member| (member, 0, 0)));
    vec![
        (
            "receipt",
            "The two states were equal.",
            given([true, false], &[]),
            receipt_fields(300, [true, false], &[]),
        ),
        (
            "receipt_of_a_witness",
            "The sender has failed to store. Three members have given the three verdicts.",
            given([false, true], &witnessed),
            receipt_fields(300, [false, true], &[(16, 0, 0), (32, 1, 64), (48, 2, 0)]),
        ),
        (
            "receipt_unknown_values",
            "Bits 2 to 7 are ignored, and so is a needless subject. \
             An unknown verdict counts as 1.",
            body(&receipt(7, 0xfc, &[(16, 0, 64), (32, 9, 64)])),
            receipt_fields(7, [false; 2], &[(16, 0, 0), (32, 1, 64)]),
        ),
        (
            "receipt_most_members",
            "All bytes after 256 members are ignored.",
            body(&receipt(7, 0, &lines)),
            receipt_fields(7, [false; 2], &lines[..256]),
        ),
        ("receipt_no_flags", "It ends after the number.", body(&[7]), Value::Null),
        (
            "receipt_partial_member",
            "It ends within the second member.",
            body(&receipt(7, 0, &lines)[..30]),
            Value::Null,
        ),
    ]
}

/// The checksum of a ledger with these spans.
fn checksum(spans: &[[u64; 4]]) -> u64 {
    let step = |hash: u64, word: &u64| {
        (hash.rotate_left(29) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(32)
    };
    spans.iter().map(|span| span.iter().fold(0, step)).fold(0, u64::wrapping_add)
}

/// Returns a host that has deleted the reader's `flag`, and has forgotten that delete. Also returns
/// the version of the delete.
fn forgetful() -> (Host, u64) {
    let mut host = writer();
    run_round(&mut host, &mut reader().0);
    let deleted = host.delete_shared(b"flag").expect("a valid key").expect("the key exists");
    host.tick(Duration::from_millis(NOW_MS + 1000));
    host.delete_shared(b"mode").expect("a valid key");
    (host, deleted)
}

fn ledgers() -> Vec<Case> {
    let fields = |(checksum, count): (u64, u64), page: Option<(u64, u64, &[[u64; 4]])>| {
        let span = |[key, writer, from, to]: &[u64; 4]| {
            let (key, writer) = (u64_hex(*key), u64_hex(*writer));
            json!({ "key": key, "writer": writer, "from": from, "to": to })
        };
        let page = page.map(|(forgotten, nonce, spans)| {
            let spans = Vec::from_iter(spans.iter().map(span));
            json!({ "forgotten": forgotten, "nonce": u64_hex(nonce), "spans": spans })
        });
        json!({ "checksum": u64_hex(checksum), "count": count, "page": page })
    };
    let ((mut a, forgotten), (mut b, [flag, _, mode])) = (forgetful(), reader());
    let key_span = |key: &[u8], version| [shared(key), short(b"b"), version, version];
    let spans = [key_span(b"flag", flag), key_span(b"mode", mode)];
    // A page starts at a random span.
    let turned = [spans[1], spans[0]];
    let own = (checksum(&spans), 2);
    let syn = initiate(&mut a);
    let with_page = answer(&mut a, &initiate(&mut b));
    let without_page = answer(&mut a, &initiate(&mut host(b"new", 2)));

    let one = [[0, short(b"w"), 5, 9]];
    let head = (checksum(&one), 1);
    let whole = [outline(head.0, 1), page(12, 2), span(0, short(b"w"), 5, 9)].concat();
    let body = |parts: &[&[u8]]| crafted(2).section(tag::LEDGER, &parts.concat()).finish();
    let too_high = span(16, 32, 1 << 60, 1 << 60);
    vec![
        (
            "ledger_in_a_syn",
            "The sender has deleted two keys of b, and has forgotten the first delete.",
            syn,
            fields(own, Some((forgotten, 0, &turned))),
        ),
        (
            "ledger_in_a_syn_ack",
            "The initiator lacks no permanent value, so it gets a page with its nonce.",
            with_page,
            fields(own, Some((forgotten, 2, &spans))),
        ),
        ("ledger_without_page", "The initiator lacks a value.", without_page, fields(own, None)),
        (
            "ledger_writer_span",
            "The span covers the values of w from version 5 to 9.",
            body(&[&whole]),
            fields(head, Some((12, 2, &one))),
        ),
        (
            "ledger_invalid_span",
            "The second span starts at 2^60. It is ignored, and so is the third.",
            body(&[&whole, &too_high, &span(16, 32, 1, 1)]),
            fields(head, Some((12, 2, &one))),
        ),
        (
            "ledger_partial_page",
            "It ends within the nonce.",
            body(&[&whole[..17]]),
            fields(head, None),
        ),
        ("ledger_no_count", "It ends after the checksum.", body(&[&whole[..8]]), Value::Null),
    ]
}

fn objections() -> Vec<Case> {
    let (mut a, (mut b, [flag, flags, mode])) = (forgetful().0, reader());
    let syn_ack = answer(&mut a, &initiate(&mut b));
    let objecting = answer(&mut a, &answer(&mut b, &syn_ack));
    let line = |key: &[u8], version: u64, before: u64, after: u64| {
        let key = shared(key);
        let fields =
            json!({ "key": u64_hex(key), "version": version, "before": before, "after": after });
        (objection(key, version, before, after), fields)
    };
    let (first, second) = (line(b"flag", flag, 0, 0), line(b"mode", mode, 1, 0));
    let invalid = line(b"flags", flags, flags + 1, 0).0;
    let body = |parts: &[&[u8]]| crafted(3).section(tag::OBJECTIONS, &parts.concat()).finish();
    vec![
        ("objection", "The sender has forgotten the delete of flag.", objecting, json!([first.1])),
        (
            "objections_with_a_span",
            "A writer span covers the second value.",
            body(&[&first.0, &second.0]),
            json!([first.1, second.1]),
        ),
        (
            "objections_invalid_line",
            "The span of the second line starts below 0. It is ignored, and so is the third.",
            body(&[&first.0, &invalid, &second.0]),
            json!([first.1]),
        ),
        ("objections_partial_line", "The line lacks `after`.", body(&[&first.0[..15]]), json!([])),
    ]
}

fn doubt_fields(lines: &[(u64, u64)]) -> Value {
    lines.iter().map(|(life, left)| json!({ "life": life, "left": left })).collect()
}

fn doubts() -> Vec<Case> {
    let lines = [((1 << 42) - 1, 0), (5, 7500)];
    let message = pushed(|pusher| _ = pusher.send(Control::Suspicions(lines.to_vec())));
    let body = |body: &[u8]| crafted_push(tag::DOUBTS, body);
    let first = doubt_fields(&[(7, 0)]);
    vec![
        ("doubts", "One member has failed, and one is in doubt.", message, doubt_fields(&lines)),
        ("doubts_partial_line", "The second line is ignored.", body(&[7, 0, 8]), first.clone()),
        (
            "doubts_invalid_line",
            "The second line has a padded Varint. It is ignored, and so is the third.",
            body(&[7, 0, 8, 0x80, 0, 9, 1]),
            first,
        ),
    ]
}

fn notice_fields([guard, warning, full, spare]: [bool; 4], path: &[u64]) -> Value {
    json!({
        "wants_guard": guard, "is_warning": warning, "is_full": full, "is_spare": spare,
        "path": hex_list(path),
    })
}

fn notices() -> Vec<Case> {
    let case = |name, meaning, bit, path: Vec<u64>| {
        let (mut it, flags) = (Notice::default(), [0, 1, 2, 3].map(|at| at == bit));
        ([it.wants_guard, it.is_warning, it.is_full, it.is_spare], it.path) = (flags, path.clone());
        (name, meaning, pushed(|pusher| pusher.notify(it)), notice_fields(flags, &path))
    };
    let body = |body: &[u8]| crafted_push(tag::NOTICE, body);
    let path = |len| notice_fields([false; 4], &many(len));
    let long = push(0xf0, &many(33));
    vec![
        case("notice", "The receiver should guard the sender's relay.", 0, vec![48, 16]),
        case("notice_warning", "The receiver's relay is silent.", 1, vec![16]),
        case("notice_full", "The sender has too many streams.", 2, vec![]),
        case("notice_spare", "The stream carries no pushes.", 3, vec![]),
        ("notice_longest_path", "Bits 4 to 7 and the 33rd id are ignored.", body(&long), path(32)),
        ("notice_partial_id", "The second id is ignored.", body(&long[..12]), path(1)),
        ("notice_empty", "The flags are missing.", body(&[]), Value::Null),
    ]
}

fn invitation_fields(Invitation { ring, door, password, .. }: Invitation) -> Value {
    json!({ "ring": u64_hex(ring), "door": u64_hex(door), "password": u64_hex(password) })
}

fn invitations() -> Vec<Case> {
    let (mut notice, invitation) = (Notice::default(), Invitation::new(16, 32, 48));
    notice.invitation = Some(invitation);
    let (message, fields) = (pushed(|pusher| pusher.notify(notice)), invitation_fields(invitation));
    let long = &push(0, &many(4))[1..];
    let body = |notice: &[u8], body: &[u8]| {
        let message = crafted(3).section(tag::PUSH, &[0]).section(tag::NOTICE, notice);
        message.section(tag::INVITATION, body).finish()
    };
    let alone = crafted_push(tag::INVITATION, long);
    vec![
        ("invitation", "A notice shows the way to a ring.", message, fields.clone()),
        ("invitation_extra_bytes", "Later bytes are ignored.", body(&[0], long), fields),
        ("invitation_partial", "It has 23 bytes.", body(&[0], &long[..23]), Value::Null),
        ("invitation_invalid_notice", "The notice is empty.", body(&[], long), Value::Null),
        ("invitation_alone", "The push has no notice.", alone, Value::Null),
    ]
}

fn scopes() -> Vec<Case> {
    let syn = |scope| visit(Some(scope))[0].clone();
    let key = |key: &[u8]| (syn(Scope::Key(key.into())), json!({ "key": hex(key) }));
    let (one, none, long) = (key(b"flag"), key(b""), [b'f'; 1025]);
    let body = |sender: &[u8], body: &[u8]| {
        let syn =
            Craft::from(1, cluster_hash(b""), sender, 1, 0).section(tag::DIGEST, &digest(&[]));
        syn.section(tag::SCOPE, body).finish()
    };
    let prefix = |prefix: &[u8]| json!({ "prefix": hex(prefix) });
    vec![
        ("scope_key", "The visitor needs one key.", one.0, one.1),
        ("scope_no_key", "The empty key stands for none.", none.0, none.1),
        (
            "scope_prefix",
            "The visitor needs the keys with a prefix.",
            syn(Scope::Prefix(b"fl"[..].into())),
            prefix(b"fl"),
        ),
        (
            "scope_long_key",
            "A key of 1,025 bytes is sent as a prefix.",
            key(&long).0,
            prefix(&long[..1024]),
        ),
        ("scope_unknown_form", "The first byte is 2.", body(VISITOR, b"\x02flag"), Value::Null),
        ("scope_empty", "The first byte is missing.", body(VISITOR, b""), Value::Null),
        ("scope_of_a_member", "The sender is no visitor.", body(b"x", b"\0flag"), Value::Null),
    ]
}

/// Delivers the message of a vector to the reader, and asserts that it acts on the vector's fields.
/// `pushes.json` and `rates.json` show the effects of `features`, `push` and `rates`. The tests
/// of TTLs and the simulation show those of `lasting` and `unheard`. The tests of `again` and of
/// gossipers show those of `swept` and `call`, and the tests of messages those of `ages`.
pub(crate) fn check(vector: &Value) {
    let (name, message) = (text(vector, "name"), bytes(vector, "hex"));
    let (mut host, fields) = (reader().0, &vector["fields"]);
    let decoded = Message::decode(&message).expect(name);
    if decoded.sender.id == host.id() {
        host = self::host(VISITOR, 3);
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
            Control::Relay(_) => {}
        }
    }
    let (read, expected) = match vector["tag"].as_u64().expect("a tag") {
        tag::TIME => {
            let read = |time| json!({ "time": time, "keys": host.reported_keys() });
            (json!(decoded.time_ms().map(read)), fields.clone())
        }
        tag::QUESTION => {
            // A host shows only whether the cell equals its own.
            let read = question.map(|it| {
                json!({
                    "number": it.number,
                    "wants_round": it.wants_round, "wants_store": it.wants_store,
                    "cell": hex(&if it.is_same { reader_cell() } else { vec![0; 20] }),
                    "members": hex_list(&it.members),
                })
            });
            (json!(read), fields.clone())
        }
        tag::RECEIPT => {
            let line = |(member, objection): (u64, Option<Objection>)| match objection {
                None => (member, 0, 0),
                Some(Objection::Refuses(subject)) => (member, 1, subject),
                Some(_) => (member, 2, 0),
            };
            let read = receipt.map(|it| {
                let lines = Vec::from_iter(it.members.into_iter().map(line));
                receipt_fields(it.number, [it.is_same, it.cannot_store], &lines)
            });
            (json!(read), fields.clone())
        }
        tag::DOUBTS => (doubt_fields(&doubts), fields.clone()),
        tag::NOTICE => {
            let read = notice.map(|it| {
                notice_fields([it.wants_guard, it.is_warning, it.is_full, it.is_spare], &it.path)
            });
            (json!(read), fields.clone())
        }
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
