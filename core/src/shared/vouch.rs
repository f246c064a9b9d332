//! Decides what a message says about the [ledger](crate::shared::ledger).
//!
//! A host may take spans only if it lacks none of the sender's permanent values. The responder's
//! comparison shows that for both directions, and so does a question that finds equal states.

use alloc::vec::Vec;

use crate::round::compare::{Comparison, Coverage};
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{
    LedgerSection, MAX_LINE_LEN, MIN_SPAN_LEN, Objection, Outline, Page, Span,
};
use crate::wire::message::{Kind, Message};
use crate::wire::time::VISITOR_PREFIX;

/// The size of the section `ledger`, unless the initiator has far fewer spans than the responder.
pub(super) const PAGE_LEN: usize = 4096;

/// The contents of the sections `ledger` and `objections`.
#[derive(Debug, Default)]
pub(crate) struct Vouching {
    has_outline: bool,
    /// If the message has a page: the nonce for it, and the outline of the peer's ledger.
    page: Option<(u64, Outline)>,
    /// The number of spans that the peer is known to lack.
    lacking: u64,
    pub(crate) objections: Vec<Objection>,
}

impl Vouching {
    pub(crate) fn for_syn(view: &View, terms: &Terms, objections: Vec<Objection>) -> Self {
        let heard = view.shared.ledger.heard;
        let is_pull = terms.stream.is_some_and(|stream| stream.is_pull);
        let has_page = view.shares_ledger() && !view.shared.ledger.is_doubtful && !is_pull;
        let has_outline = view.shares_ledger() || heard.is_some();
        Vouching {
            has_outline: has_outline && !view.id().starts_with(VISITOR_PREFIX),
            page: has_page.then_some((0, heard.unwrap_or_default())),
            lacking: 0,
            objections,
        }
    }

    pub(crate) fn for_answer(
        view: &View,
        message: &Message<'_>,
        found: &Comparison<'_>,
        terms: &Terms,
    ) -> Self {
        if view.shared.ledger.is_empty() && !view.shared.ledger.has_objections()
            || terms.is_read_only()
        {
            return Vouching::default();
        }
        let objections = view.shared.ledger.objections_for(message.sender.short);
        let is_visitor = message.sender.id.starts_with(VISITOR_PREFIX);
        if message.kind != Kind::Syn || !view.shares_ledger() || is_visitor {
            return Vouching { objections, ..Vouching::default() };
        }
        let mut missing = found.missing.iter().filter_map(|missing| missing.copy.write());
        let has_page = found.summary.coverage == Coverage::Complete
            && !view.shared.ledger.is_doubtful
            && !missing.any(|write| write.is_permanent());
        let theirs = Extensions::ledger(message).map(|section| section.outline);
        let len = view.shared.ledger.spans.outline().len;
        Vouching {
            has_outline: true,
            page: has_page.then_some((message.sender.nonce, theirs.unwrap_or_default())),
            lacking: theirs.map_or(0, |theirs| len.saturating_sub(theirs.len)),
            objections,
        }
    }

    /// Returns the section `ledger`, and its maximum size. `seed` picks the first span.
    pub(crate) fn section(
        &self,
        view: &View,
        seed: u64,
    ) -> Option<(LedgerSection<Vec<Span>>, usize)> {
        let (all, outline) =
            (view.shared.ledger.spans.since(0), view.shared.ledger.spans.outline());
        let max_len = PAGE_LEN + self.lacking as usize * MAX_LINE_LEN;
        let page = self.page.map(|(nonce, theirs)| {
            let count = if theirs == outline { 0 } else { outline.len };
            let start = seed.checked_rem(count).unwrap_or(0) as usize;
            let spans = all.cycle().skip(start).take(count as usize).take(max_len / MIN_SPAN_LEN);
            Page { forgotten: view.shared.ledger.forgotten, nonce, spans: spans.collect() }
        });
        self.has_outline.then_some((LedgerSection { outline, page }, max_len))
    }
}

impl View {
    /// Whether `message` is the first SynAck with a ledger, and that differs from this host's. A
    /// further round then brings the spans and the objections, before the peer can be replaced.
    pub(crate) fn is_first_ledger(&self, message: &Message<'_>) -> bool {
        message.kind == Kind::SynAck
            && self.shared.ledger.heard.is_none()
            && Extensions::ledger(message)
                .is_some_and(|theirs| theirs.outline != self.shared.ledger.spans.outline())
    }
}
