//! `record DIR` replaces the contents of a directory with the recordings. With
//! `record DIR durable`, every host of a transcript has a file.

use std::path::Path;
use std::{env, io};

use plasmid_tests::recordings;
use plasmid_tests::transcript::Storage;

fn main() -> io::Result<()> {
    let words: Vec<String> = env::args().skip(1).collect();
    match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [directory] => recordings::write(Path::new(directory), Storage::Memory),
        [directory, "durable"] => recordings::write(Path::new(directory), Storage::File),
        _ => Err(io::Error::other("usage: record DIR [durable]")),
    }
}
