//! The configurations in which the model of the shared map is explored.

use super::state::{Config, Counts};

/// Allows only actions of the network.
pub(crate) const NONE: Counts =
    Counts { sets: 0, leases: 0, sessions: 0, frees: 0, deletes: 0, jumps: 0, restarts: 0 };

/// Two hosts and two keys. The clock of the second host is two hours ahead. The programs set
/// twice and delete once.
pub(crate) const SMALL: Config = Config {
    clocks: &[Some(1), Some(3)],
    files: false,
    keys: 2,
    remembered: 1,
    counts: Counts { sets: 2, deletes: 1, ..NONE },
};

pub(crate) const EQUAL_CLOCKS: Config = Config { clocks: &[Some(1), Some(1)], ..SMALL };
pub(crate) const NO_CLOCK: Config = Config { clocks: &[None, Some(3)], ..SMALL };
pub(crate) const FILES: Config = Config { files: true, ..SMALL };
const THREE_HOSTS: Config = Config { clocks: &[Some(1), Some(3), Some(1)], ..SMALL };

/// A value that expires between the clocks of three hosts, one of which can jump.
pub(crate) const STUBS: Config =
    Config { counts: Counts { leases: 1, frees: 1, jumps: 1, ..NONE }, keys: 1, ..THREE_HOSTS };

/// The configurations that every run explores.
pub(crate) const QUICK: [Config; 10] = [
    // Sets and deletes.
    Config { counts: Counts { sets: 3, deletes: 2, restarts: 1, ..NONE }, ..SMALL },
    Config { counts: Counts { sets: 2, deletes: 3, restarts: 1, ..NONE }, ..EQUAL_CLOCKS },
    Config { counts: Counts { sets: 2, deletes: 2, ..NONE }, ..THREE_HOSTS },
    // Values with a TTL.
    Config { counts: Counts { sets: 1, leases: 2, deletes: 2, ..NONE }, ..SMALL },
    Config { counts: Counts { leases: 2, sessions: 1, deletes: 1, ..NONE }, keys: 3, ..SMALL },
    Config { counts: Counts { sets: 1, leases: 2, frees: 1, deletes: 1, ..NONE }, ..SMALL },
    // Wrong clocks.
    Config { counts: Counts { sessions: 1, restarts: 1, ..STUBS.counts }, ..STUBS },
    Config { counts: Counts { sets: 2, deletes: 2, jumps: 1, restarts: 1, ..NONE }, ..SMALL },
    Config { counts: Counts { sets: 2, leases: 1, deletes: 1, restarts: 1, ..NONE }, ..NO_CLOCK },
    Config { counts: Counts { sets: 2, deletes: 1, jumps: 1, restarts: 1, ..NONE }, ..FILES },
];

/// Additional configurations for `make test-deep`.
pub(crate) const DEEP: [Config; 6] = [
    Config { counts: Counts { sets: 3, deletes: 2, ..NONE }, keys: 3, ..SMALL },
    Config { counts: Counts { sets: 3, deletes: 3, ..NONE }, keys: 3, remembered: 2, ..SMALL },
    Config { counts: Counts { sets: 2, leases: 1, deletes: 2, jumps: 1, ..NONE }, ..FILES },
    Config { counts: Counts { sets: 3, deletes: 2, ..NONE }, ..THREE_HOSTS },
    Config { counts: Counts { sets: 2, leases: 2, deletes: 2, restarts: 1, ..NONE }, ..SMALL },
    Config {
        counts: Counts { sets: 1, leases: 1, deletes: 2, restarts: 1, ..NONE },
        clocks: &[None, Some(3), Some(1)],
        ..SMALL
    },
];
