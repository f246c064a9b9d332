//! Tests that reading, measuring and writing agree.

use super::*;
use crate::wire::ledger::{LedgerPage, Outline};
use crate::wire::message::{Kind, Sender};
use crate::wire::rates::MAX_RATE;
use crate::wire::time::SharedUsage;

fn writer(budget: usize) -> Writer {
    Writer::new(Kind::Ack, 1, Sender { id: b"a", short: 0, generation: 1, nonce: 1 }, budget)
}

#[test]
fn the_sections_that_are_cut_leave_room_for_the_longest_required_ones() {
    let scope = Scope::Prefix([7; 1024].into());
    let most = u64::MAX >> 1;
    let usage = SharedUsage { permanent_keys: most, ttl_keys: most, bytes: most };
    let spans = vec![Span { key: 1, writer: 2, from: 1 << 57, to: 1 << 58 }; 100];
    let page = Some(LedgerPage { forgotten: 1, nonce: 1, spans });
    let all = Extensions {
        features: Features { accepts_pushes: true, ..Features::default() },
        time: Some(Time { wall_ms: most, usage: Some(usage) }),
        ledger: Some((LedgerSection { outline: Outline::default(), page }, usize::MAX)),
        objections: vec![LedgerObjection { key: 1, version: 1 << 57, span: (0, 1 << 58) }; 100],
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
        assert!(super::body(&message, super::tag::LASTING).is_some());
        assert_eq!(Extensions::unheard(&message).as_ref(), Some(&all.unheard));
        assert!(spare < 100 || Extensions::objections(&message).is_some());
        assert!(spare < 100 || Extensions::ledger(&message).is_some());
    }
}
