//! The line `crowd` of the membership text that a node publishes. It names the members that the
//! node *hears*: those that answer its pings. If they are many, it replaces the plain list `hears`.
//!
//! ```text
//! crowd <filter> <Tag>*
//! ```
//!
//! It is a Bloom filter, followed by the members that pass it by chance. So it is exact for all
//! members that its writer knows, and takes two bytes for a member instead of seven.

use crate::node::card::tag::Tag;

/// The size of the filter for each member, in characters. A character holds six bits.
const CHARS_PER_MEMBER: usize = 2;
const MAX_CHARS: usize = 2_600;

/// The number of bits that a member sets.
const HASHES: u64 = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Crowd {
    filter: Vec<u8>,
    pub(super) except: Vec<Tag>,
}

impl Crowd {
    /// Describes which of `all` members are `heard`. `heard` must be sorted.
    pub(crate) fn new(heard: &[Tag], all: impl Iterator<Item = Tag>) -> Self {
        let mut filter = vec![0; (CHARS_PER_MEMBER * heard.len()).clamp(1, MAX_CHARS)];
        for tag in heard {
            bits(*tag, filter.len()).for_each(|(at, bit)| filter[at] |= bit);
        }
        let mut crowd = Crowd { filter, except: Vec::new() };
        crowd.except =
            all.filter(|tag| heard.binary_search(tag).is_err() && crowd.has(*tag)).collect();
        crowd
    }

    pub(crate) fn has(&self, tag: Tag) -> bool {
        bits(tag, self.filter.len()).all(|(at, bit)| self.filter[at] & bit > 0)
            && !self.except.contains(&tag)
    }

    pub(super) fn parse(filter: &str, except: &str) -> Option<Self> {
        let filter = filter.bytes().map(|byte| byte.checked_sub(b'0').filter(|bits| *bits < 64));
        let filter = filter.collect::<Option<Vec<u8>>>().filter(|filter| !filter.is_empty())?;
        Some(Crowd { filter, except: Tag::parse_all(except).collect() })
    }

    pub(super) fn encode_filter(&self) -> String {
        self.filter.iter().map(|bits| char::from(b'0' + bits)).collect()
    }
}

/// The bits of a member in a filter of `chars` characters. A tag is a hash already.
fn bits(tag: Tag, chars: usize) -> impl Iterator<Item = (usize, u8)> {
    let numbers = (0..HASHES).map(move |n| (tag.0 + n * (tag.0 >> 21)) % (6 * chars as u64));
    numbers.map(|number| ((number / 6) as usize, 1 << (number % 6)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::card::{Card, MAX_HEARD};

    #[test]
    fn a_card_tells_the_largest_crowd_from_as_many_other_members() {
        for count in [40, MAX_HEARD] {
            let all = Vec::from_iter((0..2 * count as u64).map(|number| Tag::of(b"m", number)));
            let mut heard = all[..count].to_vec();
            heard.sort_unstable();
            let mut card = Card::default();
            card.liveness.crowd = Some(Crowd::new(&heard, all.iter().copied()));
            let crowd = Card::parse(&card.encode()).liveness.crowd.expect("a crowd");
            assert_eq!(
                Vec::from_iter(all.iter().copied().filter(|it| crowd.has(*it))),
                all[..count]
            );
        }
        assert_eq!(Card::parse(b"crowd  \ncrowd ~ \n"), Card::default());
    }
}
