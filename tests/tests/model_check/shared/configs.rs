//! The configurations in which the model of the shared map is explored.

use super::state::{Config, Counts};

/// Two hosts and two keys. The clock of the second host is two hours ahead.
pub(crate) const SMALL: Config = Config {
    name: "shared keys",
    clocks: &[Some(1), Some(3)],
    files: false,
    keys: 2,
    remembered: 1,
    counts: Counts { sets: 0, leases: 0, sessions: 0, frees: 0, deletes: 0, jumps: 0, restarts: 0 },
};

/// The configurations that every run explores.
pub(crate) const QUICK: [Config; 10] = [
    Config {
        name: "shared keys: sets and deletes",
        counts: Counts { sets: 3, deletes: 2, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: equal clocks",
        clocks: &[Some(1), Some(1)],
        counts: Counts { sets: 2, deletes: 3, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: values with a TTL",
        counts: Counts { sets: 1, leases: 2, deletes: 2, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: long and short TTLs",
        keys: 3,
        counts: Counts { leases: 2, sessions: 1, deletes: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: expired values are freed",
        counts: Counts { sets: 1, leases: 2, frees: 1, deletes: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: stubs and a clock that jumps",
        clocks: &[Some(1), Some(3), Some(1)],
        keys: 1,
        counts: Counts { leases: 1, sessions: 1, frees: 1, jumps: 1, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: a clock that jumps",
        counts: Counts { sets: 2, deletes: 2, jumps: 1, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: a host without a clock",
        clocks: &[None, Some(3)],
        counts: Counts { sets: 2, leases: 1, deletes: 1, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: hosts with files",
        files: true,
        counts: Counts { sets: 2, deletes: 1, jumps: 1, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: three hosts",
        clocks: &[Some(1), Some(3), Some(1)],
        counts: Counts { sets: 2, deletes: 2, ..SMALL.counts },
        ..SMALL
    },
];

/// Additional configurations for `make test-deep`.
pub(crate) const DEEP: [Config; 6] = [
    Config {
        name: "shared keys: three keys",
        keys: 3,
        counts: Counts { sets: 3, deletes: 2, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: three keys, of which two are remembered",
        keys: 3,
        remembered: 2,
        counts: Counts { sets: 3, deletes: 3, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: hosts with files, and more writes",
        files: true,
        counts: Counts { sets: 2, leases: 1, deletes: 2, jumps: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: three hosts and three sets",
        clocks: &[Some(1), Some(3), Some(1)],
        counts: Counts { sets: 3, deletes: 2, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: many values with a TTL",
        counts: Counts { sets: 2, leases: 2, deletes: 2, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
    Config {
        name: "shared keys: three hosts, one without a clock",
        clocks: &[None, Some(3), Some(1)],
        counts: Counts { sets: 1, leases: 1, deletes: 2, restarts: 1, ..SMALL.counts },
        ..SMALL
    },
];
