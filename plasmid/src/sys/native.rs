//! What all operating systems have in common.

use std::ffi::OsString;
use std::io::Write as _;
pub(crate) use std::time::Instant;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use plasmid_core::Compression;

pub(crate) const HAS_FILES: bool = true;

pub(crate) const COMPRESSION: Option<Compression> = Some(ZSTD);

/// The reason why [`fill_random`] can fail.
pub(crate) const NO_ENTROPY: &str = "the operating system cannot provide random numbers";

pub(crate) const fn has_clock() -> bool {
    true
}

/// The time since the Unix epoch, by the machine's clock.
pub(crate) fn wall_clock() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Fills `bytes` with random numbers that are fit for secrets.
pub(crate) fn fill_random(bytes: &mut [u8]) -> Option<()> {
    getrandom::fill(bytes).ok()
}

/// Prints a warning to standard error, for programs whose logger does not receive it.
pub(crate) fn show_warning(text: &str) {
    // Ignore errors: a closed standard error must not fail the operation that warns.
    let _ = writeln!(std::io::stderr(), "plasmid: {text}");
}

/// The names and values of the environment variables. Under `RTLD_DEEPBIND`, a library can see an
/// empty list, so this also asks for the `expected` ones by name.
pub(crate) fn variables(
    expected: impl Iterator<Item = String>,
) -> Option<Vec<(OsString, OsString)>> {
    let named = expected.filter_map(|name| std::env::var_os(&name).map(|it| (name.into(), it)));
    Some(std::env::vars_os().chain(named).collect())
}

/// The CRC-32C of the concatenation of `parts`.
pub(crate) fn crc32c(parts: &[&[u8]]) -> u32 {
    parts.iter().fold(0, |crc, part| crc32c::crc32c_append(crc, part))
}

/// The fastest regular level. The next levels take twice as long and save only a few percent.
const ZSTD_LEVEL: i32 = 1;

/// Zstandard compression of large messages on streams, used only if both ends enable it. Set it as
/// [`Config::compression`](crate::Config::compression) where bandwidth is expensive.
pub const ZSTD: Compression = Compression { compress, decompress };

fn compress(message: &[u8]) -> Option<Vec<u8>> {
    let mut compressed = Vec::with_capacity(zstd_safe::compress_bound(message.len()));
    zstd_safe::compress(&mut compressed, message, ZSTD_LEVEL).ok()?;
    Some(compressed)
}

fn decompress(compressed: &[u8], len: usize) -> Option<Vec<u8>> {
    // Require exactly one frame. Zstandard would also accept concatenated frames.
    if zstd_safe::find_frame_compressed_size(compressed) != Ok(compressed.len()) {
        return None;
    }
    // The buffer's capacity limits the output, so a peer cannot cause a larger allocation.
    let mut message = Vec::with_capacity(len);
    zstd_safe::decompress(&mut message, compressed).ok()?;
    (message.len() == len).then_some(message)
}
