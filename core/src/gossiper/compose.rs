//! Builds the datagrams of a gossiper's calls.

use alloc::vec::Vec;

use crate::data::Data;
use crate::round::terms::Terms;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Writer};

/// Builds a ping or its answer: an Ack that has only the section `call`.
pub(super) fn signal(data: &mut Data, terms: &Terms, call: CallSection) -> Vec<u8> {
    let mut out = Writer::new(Kind::Ack, data.state.env.cluster, data.state.sender(), MIN_BUDGET);
    Extensions { call: Some(call), ..Extensions::default() }.put(&mut out);
    terms.pack(out.finish(), false, data.state.rng.u64(..))
}
