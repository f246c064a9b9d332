//! Taking the warnings of a host without a node.

use crate::boundary::{Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::read::or_not_found;
use crate::snapshot::plasmid_bytes;
use crate::status::plasmid_status;

/// Make the host keep its warnings for `plasmid_host_take_warning`, instead of printing them to
/// standard error. This includes the warnings of its gossiper, streams and exchanges. Call it right
/// after you have created the host.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_keep_warnings(host: *mut plasmid_host) -> plasmid_status {
    from_c!(Ref(host));
    host.call(|host| {
        host.keep_warnings();
        Ok(())
    })
}

/// Take the next warning that the host has kept. A warning is about messages that the host has
/// ignored, about another process with its id, or about shared writes that a wrong time may have
/// cost. Access `*text` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`, even on
/// failure.
///
/// Take all warnings about once a second, and after `plasmid_host_close`. They do not pile up: the
/// host has at most one of each kind a minute.
///
/// Errors:
/// - `PLASMID_NOT_FOUND`: there is no warning. The host of a node never has one, because its
///   warnings go to `plasmid_node_event`.
/// - `PLASMID_CONFLICT`: the host was inherited through a fork.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_take_warning(
    host: *mut plasmid_host,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Out(text));
    host.create(text, |host| {
        Ok(or_not_found(host.take_warning()?, "the host has no warning")?.into_bytes())
    })
}
