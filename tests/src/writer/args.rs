//! Formats and parses the command line of the writer process.

use std::ffi::OsString;
use std::path::PathBuf;

use super::faulty_disk::Fault;
use super::writes::{Load, Writes};

/// The arguments of the writer process.
#[derive(Clone, Debug)]
pub struct Args {
    /// The path of the file.
    pub path: PathBuf,
    /// The sequence number of this process among those that open the file. It serves as the nonce
    /// and seeds the workload.
    pub run: u64,
    /// The number of writing threads.
    pub threads: u64,
    /// Whether the host is relaxed.
    pub is_relaxed: bool,
    /// Whether the host keeps replaced values.
    pub has_history: bool,
    /// The parameters of the workload.
    pub load: Load,
    /// How long a thread waits after each change, in microseconds.
    pub pause_us: u64,
    /// The defect of the disk.
    pub fault: Fault,
}

impl Args {
    /// Returns the sequence of writes that `thread` performs.
    pub fn writes(&self, thread: u64) -> Writes {
        Writes::new(self.load, self.run, thread)
    }

    /// Formats the command-line arguments.
    pub fn arguments(&self) -> Vec<OsString> {
        let numbers = [
            self.run,
            self.threads,
            u64::from(self.is_relaxed),
            u64::from(self.has_history),
            u64::from(self.load.keys),
            self.load.value as u64,
            self.pause_us,
            self.fault as u64,
        ];
        let path = std::iter::once(self.path.clone().into_os_string());
        path.chain(numbers.iter().map(|number| number.to_string().into())).collect()
    }

    /// Parses the output of [`Args::arguments`].
    pub fn parse(mut arguments: impl Iterator<Item = OsString>) -> Option<Self> {
        let path = PathBuf::from(arguments.next()?);
        let numbers = arguments.map(|argument| argument.to_str()?.parse().ok());
        let numbers: Option<Vec<u64>> = numbers.collect();
        let [run, threads, is_relaxed, has_history, keys, value, pause_us, fault] = numbers?[..]
        else {
            return None;
        };
        Some(Args {
            path,
            run,
            threads,
            is_relaxed: is_relaxed > 0,
            has_history: has_history > 0,
            load: Load { keys: u8::try_from(keys).ok()?, value: usize::try_from(value).ok()? },
            pause_us,
            fault: *Fault::ALL.get(usize::try_from(fault).ok()?)?,
        })
    }
}
