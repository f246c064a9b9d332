//! Recomputes the checksum of a message, so that a deliberately damaged one reaches the decoder.

/// Replaces the last four bytes with the CRC-32C of the bytes before them. Does nothing if there
/// are fewer than four.
pub fn fix_checksum(message: &mut [u8]) {
    if let Some((body, crc)) = message.split_last_chunk_mut::<4>() {
        *crc = crc32c::crc32c(body).to_le_bytes();
    }
}
