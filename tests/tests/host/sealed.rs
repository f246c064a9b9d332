//! Tests sealed messages. A sender without the secret cannot read them, and gets no answer.

use plasmid::ZSTD;
use plasmid_core::{Config, Error, Host, Limits, MIN_BUDGET, Mode, Rounds, Secret};
use plasmid_tests::craft::answering;
use plasmid_tests::dump::Dump;
use plasmid_tests::kit::{self, fill, try_round};

const SECRET: [u8; 32] = [7; 32];
const OTHER: [u8; 32] = [8; 32];

/// The number of bytes that sealing adds to a message.
const SEAL_OVERHEAD: usize = 33;

fn secrets(all: &[[u8; 32]]) -> Vec<Secret> {
    all.iter().map(|bytes| Secret::new(bytes).expect("32 bytes")).collect()
}

fn host_with(id: &str, config: Config) -> Host {
    let mut host = kit::host_with(id, config);
    host.set(b"name", format!("the value of {id}").as_bytes()).expect("a small value");
    host
}

fn host(id: &str, all: &[[u8; 32]]) -> Host {
    host_with(id, Config { secrets: secrets(all), ..answering() })
}

fn knows(host: &Host, id: &str) -> bool {
    host.participant(id.as_bytes()).is_some_and(|copy| copy.get(b"name").is_some())
}

/// Returns whether `bytes` contain a value or an id in plain text.
fn reveals(bytes: &[u8]) -> bool {
    [&b"value"[..], b"alice", b"bob"]
        .iter()
        .any(|text| bytes.windows(text.len()).any(|window| window == *text))
}

#[test]
fn hosts_with_one_secret_gossip_and_reveal_nothing() {
    let [mut a, mut b] = ["alice", "bob"].map(|id| host(id, &[SECRET]));
    let messages = try_round(&mut a, &mut b, 1200).expect("both have the secret");
    assert!(knows(&a, "bob") && knows(&b, "alice"));
    assert!(messages.iter().all(|message| message[0] == 2 && !reveals(message)));

    let [mut a, mut b] = ["alice", "bob"].map(|id| host(id, &[]));
    let plain = try_round(&mut a, &mut b, 1200).expect("neither has a secret");
    assert!(plain.iter().any(|message| reveals(message)));
    let lens = |messages: &[Vec<u8>]| messages.iter().map(Vec::len).collect::<Vec<_>>();
    let longer: Vec<usize> = lens(&plain).iter().map(|len| len + SEAL_OVERHEAD).collect();
    assert_eq!(lens(&messages), longer);
}

#[test]
fn a_stranger_gets_no_answer() {
    let mut member = host("alice", &[SECRET]);
    let before = Dump::of(&member);
    let strangers =
        [(host("bob", &[]), Error::Unsealed), (host("eve", &[OTHER]), Error::UnknownSecret)];
    for (mut stranger, error) in strangers {
        let syn = stranger.initiate(1200).expect("a valid budget");
        assert_eq!(member.receive(&syn, 1200).map(|answer| answer.message), Err(error));
        let syn = member.initiate(1200).expect("a valid budget");
        let answer = stranger.receive(&syn, 1200).map(|answer| answer.message);
        assert_eq!(answer, Err(Error::UnknownSecret));
        assert!(!knows(&stranger, "alice"));
    }
    assert_eq!(Dump::of(&member), before);
    let refused = member.refused_messages();
    assert_eq!((refused.unsealed, refused.unknown_secret, refused.malformed), (1, 1, 0));
}

#[test]
fn equal_messages_look_different() {
    let mut a = host("alice", &[SECRET]);
    let [first, second] = [0; 2].map(|_| a.initiate(1200).expect("a valid budget"));
    assert_eq!(first.len(), second.len());
    assert_ne!(first[5..17], second[5..17], "the nonces differ");
}

#[test]
fn secrets_are_replaced_in_three_steps_without_a_refusal() {
    const NEW: [u8; 32] = OTHER;
    let mut hosts: Vec<Host> = (0..5).map(|at| host(&format!("host-{at}"), &[SECRET])).collect();
    let steps: [&[[u8; 32]]; 3] = [&[SECRET, NEW], &[NEW, SECRET], &[NEW]];
    for step in steps {
        for changed in 0..hosts.len() {
            hosts[changed].set_secrets(secrets(step)).expect("large messages are allowed");
            // All pairs gossip while only some hosts have the new list of secrets.
            for a in 0..hosts.len() {
                for b in (0..hosts.len()).filter(|b| *b != a) {
                    let [a, b] = hosts.get_disjoint_mut([a, b]).expect("two hosts");
                    try_round(a, b, 1200).expect("one secret is always in both keyrings");
                }
            }
        }
    }
    let mut late = host("late", &[SECRET]);
    let syn = late.initiate(1200).expect("a valid budget");
    assert_eq!(hosts[0].receive(&syn, 1200).map(drop), Err(Error::UnknownSecret));
}

#[test]
fn a_cluster_can_migrate_to_secrets() {
    let plain = |id| host(id, &[]);
    let [mut old, mut other] = ["alice", "bob"].map(plain);
    let secrets_of =
        || Config { secrets: secrets(&[SECRET]), accept_unsealed: true, ..answering() };
    let [mut new, mut newer] = ["carol", "dave"].map(|id| host_with(id, secrets_of()));
    // A host without the secret cannot read a sealed Syn, but its own Syn gets an unsealed answer.
    assert!(try_round(&mut new, &mut old, 1200).is_err());
    try_round(&mut old, &mut new, 1200).expect("the answer is not sealed");
    assert!(knows(&old, "carol") && knows(&new, "alice"));
    // Hosts with the secret relay updates between hosts without it.
    try_round(&mut new, &mut newer, 1200).expect("both have the secret");
    try_round(&mut other, &mut newer, 1200).expect("the answer is not sealed");
    assert!(knows(&other, "alice") && knows(&newer, "bob"));
    // `set_secrets` ends the migration: afterwards, the host refuses unsealed messages.
    assert_eq!(new.set_secrets(Vec::new()), Err(Error::NoSecret));
    new.set_secrets(secrets(&[SECRET])).expect("large messages are allowed");
    assert_eq!(try_round(&mut old, &mut new, 1200), Err(Error::Unsealed));
}

#[test]
fn every_sealed_message_fits_into_its_budget() {
    let [mut a, mut b] = ["alice", "bob"].map(|id| host(id, &[SECRET]));
    let needed = MIN_BUDGET + SEAL_OVERHEAD;
    assert_eq!(a.initiate(needed - 1), Err(Error::BudgetTooSmall { needed }));
    let syn = a.initiate(needed).expect("the smallest budget");
    let error = b.receive(&syn, needed - 1).map(drop);
    assert_eq!(error, Err(Error::BudgetTooSmall { needed }));
    b.receive(&syn, 0).expect("the host may stay silent");

    for budget in [needed, 600, 1200, 5000] {
        let lens = |all, budget| {
            let [mut a, mut b] = ["alice", "bob"].map(|id| host(id, all));
            fill(&mut b, 200, 50);
            let messages = try_round(&mut a, &mut b, budget).expect("both have the same secrets");
            messages.iter().map(Vec::len).collect::<Vec<_>>()
        };
        let (sealed, plain) = (lens(&[SECRET], budget), lens(&[], budget - SEAL_OVERHEAD));
        assert!(sealed.iter().all(|len| *len <= budget));
        assert_eq!(sealed, plain.iter().map(|len| len + SEAL_OVERHEAD).collect::<Vec<_>>());
    }
}

#[test]
fn room_needed_includes_the_seal() {
    let config = Config { secrets: secrets(&[SECRET]), ..answering() };
    let mut sender = kit::host_with("bob", config);
    sender.set(b"large", &[1; 3000]).expect("a small value");
    let mut send = |budget| {
        let syn = host("alice", &[SECRET]).initiate(1200).expect("a valid budget");
        sender.receive(&syn, budget).expect("both have the secret");
        sender.room_needed()
    };
    let needed = send(1200);
    // With a little less room, the update still fits into a random half of the answers.
    assert_eq!((0..20).map(|_| send(needed - 1)).max(), Some(needed));
    assert_eq!((0..20).map(|_| send(needed)).max(), Some(0));
}

#[test]
fn message_bytes_must_leave_space_for_the_seal() {
    let message_bytes = MIN_BUDGET as u64;
    let limits = Limits { message_bytes, ..Limits::default() };
    let mut host = host_with("alice", Config { limits, ..answering() });
    let before = Dump::of(&host);
    let error = host.set_secrets(secrets(&[SECRET])).map_err(|error| error.to_string());
    assert_eq!(
        error,
        Err("message_bytes is 512, the minimum is 545: raise this option".to_owned())
    );
    assert_eq!(Dump::of(&host), before);
    host.initiate(MIN_BUDGET).expect("the host still has no secret");
}

#[test]
fn streams_are_compressed_and_then_sealed() {
    let sizes = [None, Some(ZSTD)].map(|compression| {
        let config = || Config { secrets: secrets(&[SECRET]), compression, ..answering() };
        let [mut a, mut b] = ["alice", "bob"].map(|id| host_with(id, config()));
        fill(&mut b, 20_000, 50);
        let [requests, answers] = kit::stream_round(&mut a, &mut b, Mode::Pull);
        assert!(!requests.iter().chain(&answers).any(|frame| reveals(frame)));
        assert_eq!(kit::len(&a, b"bob"), 20_001);
        answers.concat().len()
    });
    assert!(sizes[0] > 20_000 * 50 && sizes[1] < sizes[0] / 5, "{sizes:?}");
}

#[test]
fn a_stranger_on_a_stream_gets_not_a_single_byte() {
    for all in [&[][..], &[OTHER]] {
        let [mut member, mut stranger] = [host("alice", &[SECRET]), host("eve", all)];
        let mut exchange = member.exchange(Rounds::Many);
        let mut stream = stranger.create_stream(Rounds::One, Mode::PushPull);
        let bytes = stream.transmit(&mut stranger, usize::MAX);
        assert!(exchange.receive(&mut member, &bytes).is_err());
        assert_eq!(exchange.transmit(usize::MAX), b"");
        assert!(!knows(&member, "eve"));
    }
}

#[test]
fn a_secret_has_32_bytes_or_64_digits() {
    let digits = "07".repeat(32);
    let same = [Secret::new(SECRET), Secret::new(&digits)].map(|secret| secret.expect("a secret"));
    assert_eq!(format!("{:?}", same[0]), format!("{:?}", same[1]));
    let [mut a, mut b] = [("alice", 0), ("bob", 1)]
        .map(|(id, at)| host_with(id, Config { secrets: vec![same[at].clone()], ..answering() }));
    try_round(&mut a, &mut b, 1200).expect("the secrets are the same");
    let wrong = [
        "",
        "short",
        &digits[32..],
        "correct horse battery staple 123",
        &digits[1..],
        &format!("{digits}0"),
        &digits.replace('7', "g"),
    ];
    for wrong in wrong {
        assert_eq!(Secret::new(wrong).map(drop), Err(Error::InvalidSecret), "{wrong:?}");
    }
}
