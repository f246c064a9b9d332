//! Process identity and fork detection.

use std::time::Duration;

use plasmid_core::Process;

use crate::error::Error;
use crate::sys::{self, wall_clock};

/// Returns a fresh generation, nonce and random seed for a new host.
///
/// The *generation* orders the successive runs of a host. It is the Unix time in milliseconds ×
/// 2¹⁶. Its low 16 bits hold the microseconds and a random number. So it increases with each
/// restart, even within one millisecond.
///
/// [`Host::new`](crate::Host::new) calls this function. Call it directly only to override a field.
///
/// # Errors
///
/// [`Error::Entropy`] if the operating system cannot provide random numbers.
pub fn new_process() -> Result<Process, Error> {
    let generation = generation_at(wall_clock(), random()?);
    Ok(Process { generation, nonce: random()?, seed: random()? })
}

fn generation_at(now: Duration, random: u64) -> u64 {
    let millis = u64::try_from(now.as_millis()).unwrap_or(0);
    let within = match u64::from(now.subsec_nanos() % 1_000_000) {
        // A clock before 1970 and the clock of a browser have only whole milliseconds.
        0 => random & 0xffff,
        nanos => ((nanos / 1000) << 16) / 1000 + random % 64,
    };
    (millis << 16 | within) & (u64::MAX >> 1)
}

/// Returns a number that nobody can predict.
pub(crate) fn random() -> Result<u64, Error> {
    let mut bytes = [0; 8];
    sys::fill_random(&mut bytes).ok_or(Error::Entropy)?;
    Ok(u64::from_ne_bytes(bytes))
}

/// Notifies the library that this process is the child of a fork.
///
/// Inherited hosts then refuse writes with [`Error::Forked`], because two processes with one id
/// would overwrite each other. The child's copies of all sockets and lock files are closed, so
/// that it does not block a restart of its parent.
///
/// Call this in the child of every fork, before any host is used. The C library and the Python
/// package do so automatically.
pub fn was_forked() {
    sys::on_fork();
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::from_secs(1_766_000_000);

    #[test]
    fn a_restart_within_one_millisecond_gets_a_higher_generation() {
        let at = |micros: u64, random| {
            generation_at(NOW + Duration::from_nanos(micros * 1000 + 1), random)
        };
        assert!((0..2000).all(|micros| at(micros, u64::MAX) < at(micros + 1, 0)));
        assert_eq!(at(999, u64::MAX) >> 16, NOW.as_millis() as u64);
    }

    #[test]
    fn a_coarse_clock_leaves_all_low_bits_to_chance() {
        assert_eq!(generation_at(NOW, 0x1234_abcd) & 0xffff, 0xabcd);
    }
}
