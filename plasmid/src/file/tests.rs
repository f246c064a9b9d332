//! Tests with files that are crafted to be slow to parse.

use super::*;

/// Builds a frame to append to the file `bytes`. Its header declares a payload of `len` bytes.
fn frame(bytes: &[u8], previous: u32, len: usize, payload: &[u8]) -> Vec<u8> {
    let header = read_le(&bytes[..HEADER_LEN], HEADER_LEN - 4) as u32;
    let (at, synced) = (bytes.len() as u64, 0_u64);
    let mut frame = [&FRAME_MAGIC[..], &(len as u32).to_le_bytes(), &at.to_le_bytes()].concat();
    frame.extend_from_slice(&synced.to_le_bytes());
    frame.extend_from_slice(&previous.to_le_bytes());
    let checksum = checksum(&[&header.to_le_bytes(), &frame, payload]);
    [&frame[..], &checksum.to_le_bytes(), payload].concat()
}

/// Each frame claims to extend to the end of the file, so verifying them all would be quadratic.
#[test]
fn parsing_a_crafted_file_takes_linear_time() {
    for frames in [100, 1_600] {
        let header = header(0, 1);
        let start = checksum(&[&header]);
        let mut file = [&header[..], &start.to_le_bytes()].concat();
        file.extend(frame(&file, start, 0, &[]));
        let end = file.len() as u64 + 1;
        assert!(Contents::read(&file).is_ok());
        file.push(0);
        for left in (0..frames).rev() {
            file.extend(frame(&file, 0, left * FRAME_HEADER_LEN, &[]));
        }
        CHECKED.set(0);
        let read = Contents::read(&file);
        assert!(matches!(read, Err(FileError::Damaged { at }) if at == end - 1));
        assert!(CHECKED.get() <= 2 * file.len(), "{} of {}", CHECKED.get(), file.len());
    }
}
