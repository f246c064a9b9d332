//! Builds the datagrams of a gossiper's calls.

use alloc::vec::Vec;

use crate::data::Data;
use crate::gossiper::calls::{Purpose, Subject};
use crate::host::Host;
use crate::round::describe::Request;
use crate::round::terms::Terms;
use crate::wire::ages::Ages;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Writer};
use crate::wire::part::Part;

/// Prepares the host to compare a part of its state. Returns the section that it sends for that.
pub(super) fn own_part(host: &mut Host, part: Part) -> Part {
    let view = &mut host.data.state.view;
    match part {
        Part::All => part,
        Part::Maps { .. } => Part::Maps { fingerprint: view.fingerprint_of_keys() },
        Part::Keys(_) => {
            view.track_key_sketches();
            part
        }
    }
}

pub(super) fn syn(host: &mut Host, purpose: Purpose, mut terms: Terms) -> Vec<u8> {
    match purpose {
        Purpose::Pull(Subject::Keys(lane)) => {
            let (slice, cells) = lane.next_slice(host.view(), terms.budget);
            terms.part = Some(own_part(host, Part::Keys(slice)));
            host.build_syn_with(Request::Slice { slice, cells }, &terms)
        }
        Purpose::Pull(Subject::Maps) => {
            terms.part = Some(own_part(host, Part::Maps { fingerprint: 0 }));
            host.build_syn(&terms)
        }
        _ => host.build_syn(&terms),
    }
}

/// Builds a ping or its answer: an Ack that has only the section `call`.
pub(super) fn signal(data: &mut Data, terms: &Terms, call: CallSection) -> Vec<u8> {
    let out = Writer::new(Kind::Ack, data.state.env.cluster, data.state.sender(), MIN_BUDGET);
    finish(out, data, terms, Extensions { call: Some(call), ..Extensions::default() })
}

/// Completes a message that asks a member whether it holds some of this host's state.
pub(super) fn question(data: &mut Data, terms: &Terms, out: Writer, ages: Option<Ages>) -> Vec<u8> {
    let own = data.state.own();
    data.state.own_map.sent.add(own.max_version, own.log.checksum());
    let Terms { call, stage, .. } = *terms;
    let padded_len = terms.padded_len(true);
    finish(out, data, terms, Extensions { padded_len, call, ages, stage, ..Extensions::default() })
}

fn finish(mut out: Writer, data: &mut Data, terms: &Terms, sections: Extensions<'_>) -> Vec<u8> {
    sections.put(&mut out);
    terms.pack(out.finish(), false, data.state.rng.u64(..))
}
