//! Fits the number of followers into the limit of open files.

use crate::sys::{ALLOWS_FEW_FILES, raise_file_limit};

const DEFAULT_FOLLOWERS: u32 = 10_000;

/// The descriptors that followers must leave: 256 for HTTP, and the rest for the node.
const OTHER_FILES: u64 = 768;

/// Makes room for an agent without followers, where the default limit has none.
pub(super) fn reserve_others() {
    if ALLOWS_FEW_FILES {
        // With fewer files, the agent only serves fewer clients.
        let _ = raise_file_limit(OTHER_FILES);
    }
}

/// Raises the limit of open files as far as needed and allowed. Returns the number of followers
/// that fit, and fails if that is less than `wanted`.
pub(super) fn reserve(wanted: Option<u32>) -> Result<u32, String> {
    let followers = wanted.unwrap_or(DEFAULT_FOLLOWERS);
    let files = raise_file_limit(u64::from(followers) + OTHER_FILES)
        .map_err(|error| format!("cannot read the limit of open files: {error}"))?;
    let room = u32::try_from(files.saturating_sub(OTHER_FILES)).unwrap_or(u32::MAX);
    if room < wanted.unwrap_or(1) {
        return Err(format!(
            "the limit of {files} open files leaves room for {room} followers: raise it to {} \
             with `ulimit -n` or LimitNOFILE, or lower --max-followers",
            u64::from(followers) + OTHER_FILES
        ));
    }
    Ok(followers.min(room))
}
