//! Zstandard compression of large messages on streams.

use plasmid_core::Compression;

/// The fastest regular level. The next levels take twice as long and save only a few percent.
const LEVEL: i32 = 1;

/// Zstandard compression of large messages on streams, used only if both ends enable it. Set it as
/// [`Config::compression`](crate::Config::compression) where bandwidth is expensive.
pub const ZSTD: Compression = Compression { compress, decompress };

fn compress(message: &[u8]) -> Option<Vec<u8>> {
    let mut compressed = Vec::with_capacity(zstd_safe::compress_bound(message.len()));
    zstd_safe::compress(&mut compressed, message, LEVEL).ok()?;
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
