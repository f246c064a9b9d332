//! Orders the members by zone, then by machine, and then by *tag*, a hash of id and generation.

use plasmid_core::wire::short_id;

use crate::node::card::place::MACHINE_BITS;
use crate::node::card::tag::{TAG_BITS, Tag};

/// The numbers of low bits in which the positions of one machine, one zone and the cluster differ.
pub(crate) const MACHINE: u32 = TAG_BITS;
pub(crate) const ZONE: u32 = MACHINE + MACHINE_BITS;
pub(crate) const CLUSTER: u32 = u128::BITS;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LayoutPosition(u128);

impl LayoutPosition {
    /// A member that names no machine has one of its own.
    pub(crate) fn new(zone: Option<&str>, machine: Option<u64>, tag: Tag) -> Self {
        let zone = zone.map_or(0, |name| short_id(0, name.as_bytes()));
        let [zone, machine, tag] = [zone, machine.unwrap_or(tag.0), tag.0].map(u128::from);
        LayoutPosition(zone << ZONE | machine << MACHINE | tag)
    }

    /// The number of low bits that contain all differences between two positions.
    pub(crate) const fn span(self, other: LayoutPosition) -> u32 {
        CLUSTER - (self.0 ^ other.0).leading_zeros()
    }

    pub(crate) const fn machine(self) -> u128 {
        self.0 >> MACHINE
    }

    pub(crate) const fn is_beside(self, other: LayoutPosition) -> bool {
        self.span(other) <= MACHINE
    }

    pub(crate) const fn has_bit(self, bit: u32) -> bool {
        self.0 >> bit & 1 == 1
    }

    /// The distance up to `other`, in a ring in which the lowest position follows the highest.
    pub(crate) const fn distance_to(self, other: LayoutPosition) -> u128 {
        other.0.wrapping_sub(self.0)
    }

    /// The XOR distance of `other` from a point in this zone that depends on this member's tag. So
    /// the members of one machine find different machines nearest.
    pub(crate) const fn scattered_distance(self, other: LayoutPosition) -> u128 {
        let point = self.0 >> ZONE << ZONE | (self.0 % (1 << MACHINE)) << MACHINE_BITS;
        point ^ other.0
    }
}
