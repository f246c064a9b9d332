//! Finds out whether a member holds all that this host had at some moment.
//!
//! An *audit* begins with an ordinary gossip round, which usually shows that the member lacks
//! nothing, or which few maps and keys it lacks. If the hosts differ in too much, the audit goes
//! through the whole state, a page of *lines* at a time. A line is the version of one map or key.
//! The versions on a page stay fixed, so later writes cannot delay the audit.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::mem;

use crate::host::Host;
use crate::maps::log::scan::Quota;
use crate::maps::perishable::Label;
use crate::round::compare::Missing;
use crate::round::describe::MAX_LINE_LEN;
use crate::round::put::Fit;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::ages::Ages;
use crate::wire::call::CallSection;
use crate::wire::digest::{DigestLine, LineCodec, Range};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message, RequestKind, Writer};
use crate::wire::short::ShortId;
use crate::wire::want::WantLine;

/// After this many lines, an audit tries another round. The two hosts may agree by then.
const LINES_PER_ROUND: usize = 128;

/// The bytes of a request that are reserved for section headers and for the optional sections.
const RESERVED_LEN: usize = 48;

/// A member has confirmed that it holds all that this host had when it asked with `ticket`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Confirmation {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Its generation.
    pub generation: u64,
    /// The number that the host has passed to `Gossiper::confirm`.
    pub ticket: u64,
    /// The shared key or the map of this host that the member has refused to accept, if any.
    pub refuses: Option<ShortId>,
}

/// The question that waits for its answer.
#[derive(Clone, Copy, Debug, Default)]
enum Question {
    #[default]
    Round,
    /// A page that lists this many lines from the start of `Audit::open`.
    Page(usize),
    /// Updates that the member keeps asking for. The answer says whether it has refused them.
    Offer { short: ShortId, is_whole: bool },
}

/// The progress of the audit of one member.
#[derive(Debug, Default)]
struct Audit {
    ticket: u64,
    /// The generation of this host at the first question.
    generation: Option<u64>,
    /// The nonce of the process that has answered so far.
    process: Option<u64>,
    question: Question,
    /// The lines that the member has yet to confirm, in ascending order.
    open: Vec<DigestLine>,
    /// The short id of the first map or key that has not been in `open` yet. `None` if all have.
    next: Option<ShortId>,
    /// What the member has asked for in its last answer to a page.
    wanted: Vec<WantLine>,
    /// What the member has asked for twice in a row. The audit sends these updates in an `Offer`.
    stuck: Vec<WantLine>,
}

#[derive(Debug, Default)]
pub(super) struct Audits(BTreeMap<ShortId, Audit>);

impl Audits {
    /// Begins an audit of a member. An audit that is already running goes on with its old ticket.
    pub(super) fn begin(&mut self, member: ShortId, ticket: u64) {
        self.0.entry(member).or_insert(Audit { ticket, next: Some(0), ..Audit::default() });
    }

    pub(super) fn has(&self, member: ShortId) -> bool {
        self.0.contains_key(&member)
    }

    pub(super) fn retain(&mut self, is_needed: impl Fn(ShortId) -> bool) {
        self.0.retain(|member, _| is_needed(*member));
    }

    /// Writes the next question for a member. Returns `None` if that is an ordinary round.
    pub(super) fn question(
        &mut self,
        member: ShortId,
        view: &View,
        len: usize,
    ) -> Option<(Writer, Option<Ages>)> {
        let audit = self.0.get_mut(&member)?;
        audit.generation.get_or_insert(view.generation());
        if audit.open.is_empty() {
            return None;
        }
        let writer = |kind| Writer::new(kind, view.env.cluster, view.sender(), len);
        Some(match audit.stuck.last() {
            Some(wanted) => audit.offer(*wanted, view, writer(Kind::Ack)),
            None => (audit.page(writer(Kind::Syn)), None),
        })
    }

    /// Handles the answer to a question. Unless the audit is over then, ask the next one.
    pub(super) fn on_answer(&mut self, host: &Host, answer: &Message<'_>) -> Option<Confirmation> {
        let view = host.view();
        let peer = answer.sender;
        let mut audit = self.0.remove(&peer.short)?;
        if !host.is_accepted_in(audit.generation.unwrap_or(view.generation())) {
            return None;
        }
        // Abandon the audit if the member does not say how much it lacks (it is leaving or
        // overloaded), or if it has restarted and so may have lost what it had confirmed.
        let CallSection::Answer { lacks, .. } = Extensions::call(answer)? else { return None };
        let lacks = lacks?;
        if *audit.process.get_or_insert(peer.nonce) != peer.nonce {
            return None;
        }
        let wanted = Vec::from_iter(answer.want.iter().flat_map(|want| want.lines()));
        let refuses = audit.advance(view, lacks.into(), wanted).filter(|it| is_own(view, *it));
        if refuses.is_none() && (audit.next.is_some() || !audit.open.is_empty()) {
            self.0.insert(peer.short, audit);
            return None;
        }
        let (id, generation) = (peer.id.into(), peer.generation);
        Some(Confirmation { id, generation, ticket: audit.ticket, refuses })
    }
}

impl Audit {
    fn page(&mut self, mut out: Writer) -> Writer {
        let count = self.open.len().min((out.remaining() - RESERVED_LEN) / MAX_LINE_LEN);
        let range = Range { first: self.open[0].short, last: self.open[count - 1].short };
        let (mut codec, mut body) = (LineCodec::start(range), Vec::new());
        self.open[..count].iter().for_each(|line| codec.put(&mut body, line));
        out.request(RequestKind::Digest(range), &body, &[], &[]);
        self.question = Question::Page(count);
        out
    }

    fn offer(&mut self, wanted: WantLine, view: &View, mut out: Writer) -> (Writer, Option<Ages>) {
        let missing = Missing::wanted(view, wanted);
        let is_whole = missing.as_ref().is_none_or(|missing| {
            out.delta(out.remaining() - RESERVED_LEN, 1, |out, bytes| {
                let fit = missing.put(out, &mut Quota { bytes, entries: usize::MAX });
                if fit == Fit::Nothing {
                    missing.put_next_fragment(out, bytes);
                }
                fit == Fit::All
            })
        });
        // An incomplete offer stays marked as such in a retry, because its answer can still come.
        if !matches!(self.question, Question::Offer { is_whole: false, .. }) {
            self.question = Question::Offer { short: wanted.short, is_whole };
        }
        let lines = missing.iter().filter_map(Missing::sent_label).map(Label::to_line);
        (out, Ages::of(lines.collect()))
    }

    /// Returns the map or key that the member has refused, if it has.
    fn advance(&mut self, view: &View, lacks: usize, wanted: Vec<WantLine>) -> Option<ShortId> {
        match mem::take(&mut self.question) {
            Question::Round if wanted.len() == lacks => {
                let held = wanted.iter().filter_map(|it| Some((it.short, view.held(it.short)?)));
                (self.open, self.next) = (held.filter_map(line).collect(), None);
            }
            Question::Round => {
                let rest = Range { first: self.next?, last: ShortId::MAX };
                let mut lines = view.in_range(rest).filter_map(line);
                self.open = lines.by_ref().take(LINES_PER_ROUND).collect();
                self.next = lines.next().map(|line| line.short);
            }
            Question::Page(count) if wanted.is_empty() => drop(self.open.drain(..count)),
            Question::Page(_) if wanted == self.wanted => self.stuck = mem::take(&mut self.wanted),
            Question::Page(_) => self.wanted = wanted,
            Question::Offer { short, is_whole } => {
                self.stuck.pop();
                self.open.retain(|line| line.short != short || !is_whole && lacks == 0);
                return (lacks > 0).then_some(short);
            }
        }
        None
    }
}

fn line((short, held): (ShortId, Held<'_>)) -> Option<DigestLine> {
    held.line().map(|(generation, max_version)| DigestLine { short, generation, max_version })
}

fn is_own(view: &View, short: ShortId) -> bool {
    let write = view.held(short).and_then(|held| held.write());
    short == view.own_short() || write.is_some_and(|write| write.writer == view.id())
}
