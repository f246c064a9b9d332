//! The id of a node whose program has chosen none.

use crate::error::Error;
use crate::process::new_process;
use crate::sys::net::host_name;

/// Returns the default id of a node, `hostname:port`.
pub(super) fn default_id(port: Option<u16>) -> Vec<u8> {
    let name = host_name();
    let name = if name.is_empty() { "node".to_owned() } else { name };
    // A node that does not listen has no port, so use the process id.
    let number = port.map_or_else(std::process::id, u32::from);
    format!("{}:{number}", name.chars().take(64).collect::<String>()).into_bytes()
}

/// Returns a new id for a visitor. Containers can have equal hostnames and process ids.
pub(super) fn visitor_id() -> Result<Vec<u8>, Error> {
    let suffix = format!("-{:04x}", new_process()?.nonce as u16);
    Ok([plasmid_core::Host::VISITOR_PREFIX, &default_id(None), suffix.as_bytes()].concat())
}
