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
    let out = Writer::new(Kind::Ack, data.state.env.cluster, data.state.sender(), MIN_BUDGET);
    finish(out, data, terms, Extensions { call: Some(call), ..Extensions::default() })
}

/// Completes a Syn that has a [page](super::pages) as its digest.
pub(super) fn page(data: &mut Data, terms: &Terms, out: Writer) -> Vec<u8> {
    let Terms { call, stage, .. } = *terms;
    let padded_len = terms.padded_len(true);
    finish(out, data, terms, Extensions { padded_len, call, stage, ..Extensions::default() })
}

fn finish(mut out: Writer, data: &mut Data, terms: &Terms, sections: Extensions<'_>) -> Vec<u8> {
    sections.put(&mut out);
    terms.pack(out.finish(), false, data.state.rng.u64(..))
}
