//! Remembers which writes the change feed has reported early. The feed is read in *passes*, each of
//! which covers the changes made before its first page.
//!
//! A pass with several pages also reports the writes that arrive between its pages, because a key
//! that changes all the time would otherwise never appear. The next pass must not repeat them. A
//! cursor is too small for a version per participant, so it refers to a list that the host keeps.
//! The host drops old lists, which only causes repeats.

use alloc::collections::{BTreeMap, VecDeque};

use crate::wire::short::ShortId;

/// The number of positions that the host keeps, for all readers together.
const CAPACITY: usize = 4096;

/// Identifies a list of positions. The empty list is 0.
pub(crate) type ListId = u64;

/// The generation and version up to which a reader has read a participant's map.
pub(crate) type Position = (u64, u64);

#[derive(Debug)]
struct Node {
    short: ShortId,
    position: Position,
    rest: ListId,
}

/// Immutable linked lists, so that a reader can use an old cursor again.
#[derive(Debug, Default)]
pub(crate) struct ReadAhead {
    /// The newest nodes of all lists.
    nodes: VecDeque<Node>,
    /// The number of nodes that were dropped.
    dropped: u64,
}

impl ReadAhead {
    /// Returns the list that consists of `rest` and one more position.
    pub(crate) fn add(&mut self, rest: ListId, short: ShortId, position: Position) -> ListId {
        if self.nodes.len() == CAPACITY {
            self.nodes.pop_front();
            self.dropped += 1;
        }
        self.nodes.push_back(Node { short, position, rest });
        self.dropped + self.nodes.len() as u64
    }

    /// Returns the positions of a list that are still stored.
    pub(crate) fn positions(&self, list: ListId) -> BTreeMap<ShortId, Position> {
        let node =
            |id: ListId| self.nodes.get(usize::try_from(id.checked_sub(self.dropped + 1)?).ok()?);
        let nodes = core::iter::successors(node(list), |last| node(last.rest));
        nodes.map(|node| (node.short, node.position)).collect()
    }
}
