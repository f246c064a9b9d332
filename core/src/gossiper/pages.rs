//! Finds out whether a member of an earlier release holds all that this host had at some moment.
//!
//! Such a member has no channels, and under steady writes no single round shows that it lacks
//! nothing. So the host lists its maps and keys with fixed versions, a *page* at a time. It repeats
//! each page until the member wants nothing of it. Later writes cannot delay that.

use alloc::vec::Vec;

use crate::round::describe::MAX_LINE_LEN;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::digest::{DigestCodec, DigestLine, Range};
use crate::wire::message::{Kind, Message, RequestKind, Writer};
use crate::wire::short::ShortId;

/// After this many lines, the host tries an ordinary round. The two hosts may agree by then.
const LINES_PER_ROUND: usize = 128;

/// The bytes of a page that are reserved for section headers and for the optional sections.
const RESERVED_LEN: usize = 48;

#[derive(Debug)]
pub(super) struct Pages {
    /// The lines that the member has yet to confirm, in ascending order.
    open: Vec<DigestLine>,
    /// The number of these lines on the last page. 0 if the last request was an ordinary round.
    listed: usize,
    /// The short id of the first map or key that has not been in `open` yet. `None` if all have.
    next: Option<ShortId>,
}

impl Pages {
    pub(super) const fn new() -> Self {
        Pages { open: Vec::new(), listed: 0, next: Some(0) }
    }

    /// Writes the next page. Returns `None` if an ordinary round comes next.
    pub(super) fn next_page(&mut self, view: &View, budget: usize) -> Option<Writer> {
        let first = self.open.first()?.short;
        let mut out = Writer::new(Kind::Syn, view.env.cluster, view.sender(), budget);
        self.listed = self.open.len().min((out.remaining() - RESERVED_LEN) / MAX_LINE_LEN);
        let range = Range { first, last: self.open[self.listed - 1].short };
        let mut codec = DigestCodec::start(range);
        let mut body = Vec::new();
        for line in &self.open[..self.listed] {
            codec.put(&mut body, line);
        }
        out.request(RequestKind::Digest(range), &body, &[], &[]);
        Some(out)
    }

    /// Reads an answer, which counts `lacks` maps and keys that the member lacks. Returns whether
    /// the member has now confirmed all.
    pub(super) fn on_answer(&mut self, view: &View, answer: &Message<'_>, lacks: usize) -> bool {
        let wanted = Vec::from_iter(answer.want.iter().flat_map(|want| want.lines()));
        if self.listed > 0 {
            if wanted.is_empty() {
                self.open.drain(..self.listed);
            }
        } else if wanted.len() == lacks {
            let held = wanted.iter().filter_map(|it| Some((it.short, view.held(it.short)?)));
            self.open = held.filter_map(line).collect();
            self.next = None;
        } else if let Some(first) = self.next {
            let mut lines = view.in_range(Range { first, last: ShortId::MAX }).filter_map(line);
            self.open = lines.by_ref().take(LINES_PER_ROUND).collect();
            self.next = lines.next().map(|line| line.short);
        }
        self.listed = 0;
        self.open.is_empty() && self.next.is_none()
    }
}

fn line((short, held): (ShortId, Held<'_>)) -> Option<DigestLine> {
    held.line().map(|(generation, max_version)| DigestLine { short, generation, max_version })
}
