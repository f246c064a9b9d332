//! The CRC-32C checksum at the end of every message. Not every transport detects corruption, and a
//! single flipped bit in gossip state once stopped a large storage service for hours.

/// Computes the checksum with the fastest instructions that the CPU supports.
#[cfg(not(any(target_os = "none", target_family = "wasm")))]
pub(crate) fn crc32c(bytes: &[u8]) -> u32 {
    crc32c::crc32c(bytes)
}

/// Computes the checksum with a lookup table. The faster `crc32c` crate needs an operating system
/// to detect CPU features.
#[cfg(any(target_os = "none", target_family = "wasm"))]
pub(crate) fn crc32c(bytes: &[u8]) -> u32 {
    const TABLE: crc::Crc<u32> = crc::Crc::<u32>::new(&crc::CRC_32_ISCSI);
    TABLE.checksum(bytes)
}
