//! Answers the peers that want their state confirmed.
//!
//! A node stores received keys with a delay. A visitor has no disk, and tells its user that the
//! write is done. So it asks for an answer that comes only when the node has stored.

use plasmid_core::{Question, Receipt};

use crate::error::Error;
use crate::node::engine::Engine;
use crate::node::engine::asking::OpenQuestion;
use crate::node::engine::io::{LinkId, Now};
use crate::wait::goal::Goal;
use crate::wait::quorum::{Peers, Quorum};
use crate::wait::seen::WaitSeen;

impl Engine {
    pub(super) fn on_question(
        &mut self,
        id: LinkId,
        question: Question,
        now: Now,
    ) -> Result<(), Error> {
        let Question { number, wants_round, wants_store, members, is_same, .. } = question;
        if wants_round && !is_same {
            self.hurry_round(id);
        }
        let writer = self.links.get(&id).and_then(|link| link.push_peer);
        let peers = (!members.is_empty()).then_some(Peers::Members(members));
        let goal = peers.map(|peers| Goal::new(Quorum { peers, ..Quorum::default() }));
        let witnessed = goal.map(|goal| self.host.begin_wait(Goal { wants_store, writer, ..goal }));
        let store = (wants_store && self.storage.has_disk()).then(|| self.storage.request());
        let mut receipt = Receipt::default();
        (receipt.number, receipt.is_same) = (number, is_same);
        self.must_plan |= witnessed.is_some();
        self.questions.insert(id, OpenQuestion { receipt, is_sent: false, store, witnessed });
        self.answer_questions(now)
    }

    /// Sends the receipts that are ready or have changed.
    pub(super) fn answer_questions(&mut self, now: Now) -> Result<(), Error> {
        for (id, mut open) in std::mem::take(&mut self.questions) {
            let Some(is_stored) = open.store.map_or(Some(true), |it| self.storage.result(it))
            else {
                self.questions.insert(id, open);
                continue;
            };
            let mut receipt = open.receipt.clone();
            receipt.cannot_store = !is_stored;
            if let Some(goal) = open.witnessed.as_ref().map(WaitSeen::goal) {
                receipt.members = self.host.query(|host, receipts| {
                    let peers = receipts.iter().filter(|(peer, _)| goal.concerns(host, peer));
                    let verdicts = peers.filter_map(|(peer, _)| {
                        Some((
                            host.view().short_id(peer),
                            goal.verdict(host, receipts, peer)?.err(),
                        ))
                    });
                    verdicts.collect()
                })?;
            }
            let Some(link) = self.links.get_mut(&id) else { continue };
            if !open.is_sent || receipt != open.receipt {
                link.pusher().into_iter().for_each(|pusher| pusher.give(receipt.clone()));
                self.push_on(id, now);
            }
            (open.receipt, open.is_sent) = (receipt, true);
            if open.witnessed.is_some() && self.links.contains_key(&id) {
                self.questions.insert(id, open);
            }
        }
        Ok(())
    }

    /// Delays the next answer to a visitor that confirms its writes by rounds, as `doctor` and the
    /// commands of earlier releases do. If storing fails, the connection times out.
    pub(super) fn hold_answer_until_stored(&mut self, id: LinkId) {
        if let Some(link) = self.links.get_mut(&id).filter(|_| self.storage.has_disk())
            && link.is_for_confirmation()
        {
            link.holds.store = Some(self.storage.request());
        }
    }
}
