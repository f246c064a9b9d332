//! Tests that reading, measuring and writing agree.

use super::*;
use crate::wire::ledger::{Outline, Page};
use crate::wire::message::{Kind, Sender};
use crate::wire::rates::MAX_RATE;
use crate::wire::receipt;

fn writer(budget: usize) -> Writer {
    Writer::new(Kind::Ack, 1, Sender { id: b"a", short: 0, generation: 1, nonce: 1 }, budget)
}

#[test]
fn a_question_arrives_with_the_result_of_the_comparison() {
    let objections =
        [None, Some(receipt::Objection::Refuses(48)), Some(receipt::Objection::CannotStore)];
    let members = [16, 32, 64].into_iter().zip(objections).collect();
    let receipt = Receipt { number: 300, is_same: false, cannot_store: true, members };
    let members = Vec::from([16, 32]);
    let question =
        Question { number: 7, wants_round: false, wants_store: true, members, is_same: true };
    let [same, other] =
        [0, 1].map(|byte| Cell::read(&mut Reader::new(&[byte; 64])).expect("a cell"));
    let mut out = writer(1000);
    Extensions { question: Some((&question, same)), receipt: Some(&receipt), ..Default::default() }
        .put(&mut out);

    let bytes = out.finish();
    let message = Message::decode(&bytes).expect("a message");
    assert_eq!(Extensions::receipt(&message), Some(receipt));
    assert_eq!(Extensions::question(&message, || Some(same)), Some(question));
    assert_eq!(Extensions::question(&message, || Some(other)).map(|it| it.is_same), Some(false));
}

#[test]
fn a_truncated_section_is_skipped() {
    let bytes = writer(1000).finish();
    let mut message = Message::decode(&bytes).expect("a message");
    for body in [&[7][..], &[7, 0, 1, 2, 3]] {
        message.skipped = vec![(tag::QUESTION, body), (tag::RECEIPT, body)];
        assert_eq!(Extensions::question(&message, || None), None);
        assert_eq!(Extensions::receipt(&message), None);
    }
}

#[test]
fn the_sections_that_are_cut_leave_room_for_the_longest_required_ones() {
    let (scope, most) = (Scope::Prefix([7; 1024].into()), u64::MAX >> 1);
    let spans = vec![Span { key: 1, writer: 2, from: 1 << 57, to: 1 << 58 }; 100];
    let page = Some(Page { forgotten: 1, nonce: 1, spans });
    let all = Extensions {
        features: Features { accepts_pushes: true, ..Features::default() },
        time: Some(Time { wall_ms: most, permanent_keys: Some(most) }),
        ledger: Some((LedgerSection { outline: Outline::default(), page }, usize::MAX)),
        objections: vec![Objection { key: 1, version: 1 << 57, span: (0, 1 << 58) }; 100],
        scope: Some(&scope),
        rates: Some(Rates { desired: MAX_RATE, allowed: MAX_RATE }),
        keeps_lasting: true,
        unheard: Vec::from_iter(0..3000),
        ..Extensions::default()
    };
    for spare in 0..200 {
        let budget = writer(1000).finish().len() + all.required_len() + spare;
        let mut out = writer(budget);
        all.put(&mut out);
        let bytes = out.finish();
        assert!(bytes.len() <= budget, "{spare} spare bytes");
        let message = Message::decode(&bytes).expect("a message");
        assert_eq!(Extensions::time(&message), all.time);
        assert_eq!(Extensions::scope(&message).as_ref(), all.scope);
        assert_eq!(Extensions::rates(&message), all.rates);
        assert!(Extensions::keeps_lasting(&message));
        assert_eq!(Extensions::unheard(&message).as_ref(), Some(&all.unheard));
        assert!(spare < 100 || Extensions::objections(&message).is_some());
        assert!(spare < 100 || Extensions::ledger(&message).is_some());
    }
}
