//! Builds the section of a message by which hosts share their [ledgers](super::ledger). A ledger
//! has *spans*: ranges of versions. A value in a span counts as deleted if the host lacks it.
//!
//! The section has an *outline*, which is the checksum and the length of the ledger, and perhaps a
//! *page* of its spans. A host may take a page only if it has all of the sender's values without a
//! TTL. Otherwise it would take those that it lacks for deleted ones.
//!
//! Hosts share their ledgers from the first delete on, long before they forget one. A delete does
//! not name the value that it has replaced, and all members that know that value can be gone by
//! then.

use alloc::vec::Vec;

use crate::shared::key::SharedKey;
use crate::shared::ledger::Ledger;
use crate::shared::view::SharedRef;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{LedgerPage, LedgerSection, MAX_LINE_LEN, MIN_SPAN_LEN, Outline, Span};
use crate::wire::message::{Kind, Message};

/// The size of the section `ledger`, unless the initiator has far fewer spans than the responder.
const PAGE_LEN: usize = 4096;

/// The section `ledger`, and its maximum size in bytes.
pub(super) type Section = (LedgerSection<Vec<Span>>, usize);

/// Returns the section `ledger` for a Syn. It has spans only if the host `sends_keys`.
pub(crate) fn for_syn(map: SharedRef<'_>, sends_keys: bool, seed: u64) -> Option<Section> {
    let ledger = &map.view.ledger;
    if !map.has_ledger() && ledger.heard.is_none() {
        return None;
    }
    let has_page = map.has_ledger() && !ledger.is_doubtful && sends_keys;
    Some(section(ledger, has_page.then_some(0), ledger.heard, PAGE_LEN, seed))
}

/// Returns the section `ledger` for the answer to a Syn. `lacked` are all keys that the peer
/// lacks, if they are known.
pub(crate) fn for_answer<'a>(
    map: SharedRef<'_>,
    syn: &Message<'_>,
    lacked: Option<impl Iterator<Item = SharedKey<'a>>>,
    budget: usize,
    seed: u64,
) -> Option<Section> {
    if !map.has_ledger() {
        return None;
    }
    let ledger = &map.view.ledger;
    let is_permanent = |held: SharedKey<'_>| held.write().is_some_and(|write| write.is_permanent());
    let has_page = !ledger.is_doubtful && lacked.is_some_and(|mut all| !all.any(is_permanent));
    let theirs = Extensions::ledger(syn).map(|section| section.outline);
    let lacking = theirs.map_or(0, |theirs| ledger.spans.outline().len.saturating_sub(theirs.len));
    let max_len = budget.min(PAGE_LEN + lacking as usize * MAX_LINE_LEN);
    Some(section(ledger, has_page.then_some(syn.sender.nonce), theirs, max_len, seed))
}

/// Returns the section with all spans, for a peer that takes them once the round is complete. That
/// round brings all values that this host had at its start, however fast others are written.
pub(crate) fn whole(map: SharedRef<'_>, nonce: u64) -> Option<Section> {
    let ledger = &map.view.ledger;
    Some(section(ledger, (!ledger.is_doubtful).then_some(nonce), None, whole_len(map), 0))
}

/// An upper bound on the size of that section, or 0 if the host has no ledger.
pub(crate) fn whole_len(map: SharedRef<'_>) -> usize {
    // The further lines are for the start of the section, and for the newest span of this process.
    let lines = map.view.ledger.spans.outline().len as usize + 3;
    if map.has_ledger() { lines * MAX_LINE_LEN } else { 0 }
}

/// Whether the sender of a message may have spans that this host lacks.
pub(crate) fn may_lack_spans(map: SharedRef<'_>, message: &Message<'_>) -> bool {
    Extensions::ledger(message).is_some_and(|it| it.outline != map.view.ledger.spans.outline())
}

/// Whether this host may have spans that the sender of a message lacks.
pub(crate) fn may_have_more_spans(map: SharedRef<'_>, message: &Message<'_>) -> bool {
    let theirs = Extensions::ledger(message).map(|section| section.outline);
    map.has_ledger() && theirs != Some(map.view.ledger.spans.outline())
}

/// Returns the section with only the newest span of this process.
pub(super) fn of_own_span(map: SharedRef<'_>) -> Option<Section> {
    let ledger = &map.view.ledger;
    let page = LedgerPage { forgotten: ledger.forgotten, nonce: 0, spans: [ledger.own?].into() };
    Some((LedgerSection { outline: ledger.spans.outline(), page: Some(page) }, PAGE_LEN))
}

/// Builds a section, which has a page if there is a `nonce` for it. `seed` picks the first span.
fn section(
    ledger: &Ledger,
    nonce: Option<u64>,
    theirs: Option<Outline>,
    max_len: usize,
    seed: u64,
) -> Section {
    let outline = ledger.spans.outline();
    let page = nonce.map(|nonce| {
        let count = if theirs == Some(outline) { 0 } else { outline.len };
        let start = seed.checked_rem(count).unwrap_or(0) as usize;
        let count = (count as usize).min(max_len / MIN_SPAN_LEN);
        let spans = ledger.spans.since(0).cycle().skip(start).take(count).collect();
        LedgerPage { forgotten: ledger.forgotten, nonce, spans }
    });
    (LedgerSection { outline, page }, max_len)
}

/// Whether `message` is the first SynAck with a ledger, and that ledger differs from this host's.
/// The host then needs another round at once, to learn of old deletes while the peer still runs.
pub(crate) fn is_first_ledger(map: SharedRef<'_>, message: &Message<'_>) -> bool {
    message.kind == Kind::SynAck && map.view.ledger.heard.is_none() && may_lack_spans(map, message)
}

/// Whether to send the flag `lasting`: this host also keeps old keys with a TTL while they may be
/// live. A peer of 0.1.5 sends those only after this flag. A host that no node runs
/// omits it until it has that many shared keys.
pub(crate) fn keeps_lasting(map: SharedRef<'_>) -> bool {
    map.env.is_node() || map.view.len() >= map.env.config.remembered
}
