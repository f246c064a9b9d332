//! Tests pushes between the two ends of a stream in memory.

mod agreement;
mod broadcast;
mod delivery;
mod relays;
mod repair;
mod weights;

use plasmid_core::wire::Message;
use plasmid_tests::craft::tag;

/// Returns the body of a section that the decoder skips, from an unpacked message.
fn section(frame: &[u8], tag: u64) -> Option<&[u8]> {
    let message = Message::decode(frame).ok()?;
    message.skipped.iter().find(|section| section.0 == tag).map(|section| section.1)
}

fn is_push(frame: &[u8]) -> bool {
    section(frame, tag::PUSH).is_some()
}
