//! The slot of totals for a node without a data directory.
//!
//! Only one process at a time can listen on a port. It has the adds of its predecessors there if
//! some sibling has run all the time since. So the nodes of a machine pass on a *founder*: the
//! generation of the first one. When all have ended, the next node founds new slots.

use plasmid_core::wire::short_id;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::links::Links;
use crate::node::engine::membership::roster::Roster;

#[derive(Debug)]
pub(super) struct Slot {
    /// A number for the node's listener. `None` if it takes no slot by that.
    listener: Option<u64>,
    founder: Option<u64>,
}

impl Slot {
    pub(super) const fn new(listener: Option<u64>) -> Self {
        Slot { listener, founder: None }
    }

    /// Follows the earliest founder among the connected siblings. Returns it for the card, if the
    /// cluster has totals.
    pub(super) fn follow(
        &mut self,
        host: &Host,
        roster: &Roster,
        links: &Links,
    ) -> Result<Option<u64>, Error> {
        let (generation, has_totals) =
            host.read(|it| (it.view().generation(), it.room_of_totals()[0].used > 0))?;
        let peers = links.iter().filter_map(|link| roster.get(link.tag()?));
        let founders =
            peers.filter(|it| it.is_sibling).map(|it| it.card.founder.unwrap_or(it.generation));
        let founder = founders.fold(self.founder.unwrap_or(generation), u64::min);
        if self.founder.replace(founder) != Some(founder)
            && let Some(listener) = self.listener
        {
            host.lock().write(|it| it.set_slot(short_id(listener, &founder.to_be_bytes())))?;
        }
        Ok(has_totals.then_some(founder))
    }
}
