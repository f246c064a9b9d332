//! Converts the fuzz corpus. `corpus unpack DIR` writes one file per input, as `cargo fuzz`
//! expects. `corpus pack DIR` rebuilds `tests/corpus/` from such files.

use std::path::Path;
use std::{env, io};

use plasmid_tests::fuzz::corpus::{pack, unpack};

fn main() -> io::Result<()> {
    let words: Vec<String> = env::args().skip(1).collect();
    match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["unpack", directory] => unpack(Path::new(directory)),
        ["pack", directory] => pack(Path::new(directory)),
        _ => Err(io::Error::other("usage: corpus unpack|pack DIR")),
    }
}
