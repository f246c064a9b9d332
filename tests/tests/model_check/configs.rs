//! The configurations in which the model of copies is explored.

use crate::actions::{Config, Counts};
use crate::requests::Reading;
use crate::rules::Width;

/// An owner and two copies. Deltas contain one entry, and keep lists cover one version.
pub(crate) const SMALL: Config = Config {
    hosts: 3,
    late: 1,
    readings: &[Reading::Exact],
    wants: false,
    late_requests: false,
    misdelivery: false,
    widths: &[Width::Narrow],
    counts: Counts::NONE,
    prelude: &[],
};

/// `SMALL` with deltas that can also contain everything.
pub(crate) const WIDE: Config = Config { widths: &[Width::Narrow, Width::Wide], ..SMALL };

/// `SMALL` with late digests, and with answers that reach the wrong host.
const ASTRAY: Config = Config { late_requests: true, misdelivery: true, ..SMALL };

/// `SMALL` with wants, and with sketches that are decoded completely or in part.
const SKETCHES: Config =
    Config { readings: Reading::OF_SKETCHES, wants: true, late_requests: true, ..SMALL };

/// `SKETCHES` with deltas of both sizes, which can reach the wrong host.
const SKETCHES_ASTRAY: Config = Config { misdelivery: true, widths: WIDE.widths, ..SKETCHES };

/// Every update travels in two fragments.
const FRAGMENTS: Config =
    Config { readings: &[Reading::Whole], wants: true, widths: &[Width::Half], ..SMALL };

/// An owner that deletes a key and compacts, so that copies must catch up.
pub(crate) const CATCH_UP: Counts = Counts { sets: 2, deletes: 1, compacts: 1, ..Counts::NONE };

/// An owner that restarts in a higher generation, and in a lower one.
pub(crate) const GENERATIONS: Counts = Counts { sets: 2, restarts: 1, setbacks: 1, ..Counts::NONE };

/// An owner that leaves, dies, is evicted and comes back.
const DEPARTURES: Counts =
    Counts { sets: 1, restarts: 1, leaves: 1, deaths: 1, evictions: 1, ..Counts::NONE };

/// The configurations that every run explores.
pub(crate) const QUICK: [Config; 7] = [
    Config { counts: CATCH_UP, ..SMALL },
    Config { counts: Counts { compacts: 2, ..CATCH_UP }, late: 0, ..WIDE },
    Config { counts: Counts { deletes: 0, restarts: 1, forgets: 1, ..CATCH_UP }, ..SMALL },
    Config { counts: Counts { forgets: 1, ..DEPARTURES }, ..SMALL },
    Config { counts: CATCH_UP, ..SKETCHES },
    Config { counts: GENERATIONS, ..SKETCHES },
    Config { counts: Counts { deletes: 0, ..CATCH_UP }, ..FRAGMENTS },
];

/// Additional configurations for `make test-deep`: about ten million states.
pub(crate) const DEEP: [Config; 14] = [
    // Catching up.
    Config { counts: CATCH_UP, hosts: 4, ..SMALL },
    Config { counts: CATCH_UP, late: 2, late_requests: true, ..SMALL },
    Config { counts: CATCH_UP, wants: true, ..ASTRAY },
    Config { counts: CATCH_UP, ..SKETCHES_ASTRAY },
    Config { counts: CATCH_UP, ..FRAGMENTS },
    Config { counts: Counts { sets: 3, ..CATCH_UP }, ..ASTRAY },
    Config { counts: Counts { compacts: 2, ..CATCH_UP }, ..WIDE },
    Config { counts: Counts { sets: 3, compacts: 2, ..CATCH_UP }, late: 0, ..WIDE },
    // Restarts.
    Config { counts: Counts { restarts: 1, forgets: 1, ..CATCH_UP }, misdelivery: true, ..SMALL },
    Config { counts: Counts { compacts: 1, forgets: 1, ..GENERATIONS }, ..SMALL },
    Config { counts: Counts { compacts: 1, ..GENERATIONS }, ..SKETCHES },
    // Leaving and evicting.
    Config { counts: Counts { evictions: 1, ..CATCH_UP }, ..SMALL },
    Config { counts: Counts { forgets: 1, ..DEPARTURES }, ..SKETCHES },
    Config {
        counts: Counts { evictions: 2, forgets: 1, ..DEPARTURES },
        misdelivery: true,
        ..SMALL
    },
];

/// Additional configurations for `SEARCH=100`, which take many minutes.
pub(crate) const DEEPEST: [Config; 13] = [
    // Catching up.
    Config { counts: Counts { sets: 3, ..CATCH_UP }, widths: WIDE.widths, ..ASTRAY },
    Config { counts: Counts { sets: 3, ..CATCH_UP }, ..SKETCHES_ASTRAY },
    Config { counts: Counts { compacts: 2, ..CATCH_UP }, late: 2, ..SMALL },
    Config { counts: Counts { sets: 3, compacts: 2, ..CATCH_UP }, ..SMALL },
    Config { counts: Counts { sets: 3, deletes: 2, compacts: 2, ..CATCH_UP }, late: 0, ..WIDE },
    // Restarts.
    Config { counts: GENERATIONS, late: 2, ..SKETCHES },
    Config { counts: Counts { deletes: 1, compacts: 1, forgets: 1, ..GENERATIONS }, ..SKETCHES },
    Config {
        counts: Counts { deletes: 1, compacts: 1, forgets: 1, ..GENERATIONS },
        misdelivery: true,
        ..SMALL
    },
    Config {
        counts: Counts { compacts: 1, ..GENERATIONS },
        readings: Reading::OF_SKETCHES,
        ..FRAGMENTS
    },
    // Leaving and evicting.
    Config { counts: Counts { evictions: 1, leaves: 1, ..CATCH_UP }, ..SMALL },
    Config { counts: Counts { deaths: 1, evictions: 1, ..CATCH_UP }, ..SMALL },
    Config { counts: DEPARTURES, hosts: 4, ..SMALL },
    Config {
        counts: Counts { setbacks: 1, evictions: 2, forgets: 1, ..DEPARTURES },
        misdelivery: true,
        ..SMALL
    },
];
