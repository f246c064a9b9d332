//! Reads the file of the option `secrets_file`.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use plasmid_core::Secret;

use crate::error::InvalidOption;
use crate::text_file::decode;

/// The maximum size of the file.
const MAX_BYTES: u64 = 64 << 10;

/// Returns the secrets in a file. Blank lines and lines that start with `#` are skipped.
pub(super) fn read(path: &Path) -> Result<Vec<Secret>, InvalidOption> {
    let refuse = |cause: String| InvalidOption(format!("the secrets file {path:?} {cause}"));
    let bytes = read_bytes(path).map_err(|error| refuse(format!("cannot be read: {error}")))?;
    // Random bytes can contain line ends. Lines of text are longer than this.
    if bytes.len() == 32
        && let Ok(secret) = Secret::parse(&bytes)
        && !bytes.is_ascii()
    {
        return Ok(vec![secret]);
    }
    let text = decode(&bytes).map_err(|error| refuse(format!("cannot be read: {error}")))?;
    let lines = text.trim_start_matches('\u{feff}').split("\r\n");
    let mut secrets = Vec::new();
    for (line, number) in lines.flat_map(|part| part.split(['\n', '\r'])).zip(1_u32..) {
        let line = line.trim();
        if !line.is_empty() && !line.starts_with('#') {
            let invalid = |error| refuse(format!("is invalid in line {number}: {error}"));
            secrets.push(Secret::parse(line).map_err(invalid)?);
        }
    }
    // A node would otherwise run without the protection that its operator has asked for.
    if secrets.is_empty() { Err(refuse("has no secret".to_owned())) } else { Ok(secrets) }
}

fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(io::Error::other("it is larger than 64 KiB"));
    }
    Ok(bytes)
}
