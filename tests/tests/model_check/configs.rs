//! The configurations in which the model of copies is explored.

use crate::actions::{Config, Counts};
use crate::requests::Reading;
use crate::rules::Width;

/// An owner and two copies. Deltas contain one entry, and keep lists cover one version.
pub(crate) const SMALL: Config = Config {
    name: "",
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

/// `SMALL` with wants, and with sketches that are decoded completely or in part.
const SKETCHES: Config =
    Config { readings: Reading::OF_SKETCHES, wants: true, late_requests: true, ..SMALL };

/// An owner that deletes a key and compacts, so that copies must catch up.
const CATCH_UP: Counts = Counts { sets: 2, deletes: 1, compacts: 1, ..Counts::NONE };

/// An owner that restarts in a higher generation, and in a lower one.
const GENERATIONS: Counts = Counts { sets: 2, restarts: 1, setbacks: 1, ..Counts::NONE };

/// An owner that leaves, dies, is evicted and comes back.
const DEPARTURES: Counts =
    Counts { sets: 1, restarts: 1, leaves: 1, deaths: 1, evictions: 1, ..Counts::NONE };

/// The configurations that every run explores.
pub(crate) const QUICK: [Config; 7] = [
    Config { name: "catching up", counts: CATCH_UP, ..SMALL },
    Config {
        name: "catching up with two compactions, nothing late",
        late: 0,
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "a restart without state",
        counts: Counts { sets: 2, compacts: 1, restarts: 1, forgets: 1, ..Counts::NONE },
        ..SMALL
    },
    Config { name: "leaving and evicting", counts: Counts { forgets: 1, ..DEPARTURES }, ..SMALL },
    Config { name: "sketches and wants", counts: CATCH_UP, ..SKETCHES },
    Config { name: "sketches and wants with several generations", counts: GENERATIONS, ..SKETCHES },
    Config {
        name: "updates in fragments",
        readings: &[Reading::Whole],
        wants: true,
        widths: &[Width::Half],
        counts: Counts { sets: 2, compacts: 1, ..Counts::NONE },
        ..SMALL
    },
];

/// Additional configurations for `make test-deep`: about ten million states.
pub(crate) const DEEP: [Config; 14] = [
    Config {
        name: "catching up with two compactions and three sets, nothing late",
        late: 0,
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { sets: 3, compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "updates in fragments, with deletes",
        readings: &[Reading::Whole],
        wants: true,
        widths: &[Width::Half],
        counts: CATCH_UP,
        ..SMALL
    },
    Config {
        name: "catching up, digests late and answers misdelivered",
        late_requests: true,
        misdelivery: true,
        counts: Counts { sets: 3, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "catching up, two late messages",
        late: 2,
        late_requests: true,
        counts: CATCH_UP,
        ..SMALL
    },
    Config {
        name: "catching up with two compactions",
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config { name: "three copies", hosts: 4, counts: CATCH_UP, ..SMALL },
    Config {
        name: "a restart without state, misdelivered messages",
        misdelivery: true,
        counts: Counts { restarts: 1, forgets: 1, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "restarts, one with a clock that was set back",
        counts: Counts { compacts: 1, forgets: 1, ..GENERATIONS },
        ..SMALL
    },
    Config {
        name: "leaving and evicting, misdelivered messages",
        misdelivery: true,
        counts: Counts { evictions: 2, forgets: 1, ..DEPARTURES },
        ..SMALL
    },
    Config {
        name: "evicting while catching up",
        counts: Counts { evictions: 1, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "digests that are answered with wants",
        wants: true,
        late_requests: true,
        misdelivery: true,
        counts: CATCH_UP,
        ..SMALL
    },
    Config {
        name: "sketches and wants, misdelivered messages",
        misdelivery: true,
        widths: &[Width::Narrow, Width::Wide],
        counts: CATCH_UP,
        ..SKETCHES
    },
    Config {
        name: "sketches and wants, compactions and several generations",
        counts: Counts { compacts: 1, ..GENERATIONS },
        ..SKETCHES
    },
    Config {
        name: "sketches and wants, leaving and evicting",
        counts: Counts { forgets: 1, ..DEPARTURES },
        ..SKETCHES
    },
];

/// Additional configurations for `SEARCH=100`, which take many minutes.
pub(crate) const DEEPEST: [Config; 13] = [
    Config {
        name: "sketches and wants with several generations, two late messages",
        late: 2,
        counts: GENERATIONS,
        ..SKETCHES
    },
    Config {
        name: "sketches and wants with several generations, and hosts that forget",
        counts: Counts { deletes: 1, compacts: 1, forgets: 1, ..GENERATIONS },
        ..SKETCHES
    },
    Config {
        name: "sketches and wants with three sets, misdelivered messages",
        misdelivery: true,
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { sets: 3, ..CATCH_UP },
        ..SKETCHES
    },
    Config {
        name: "updates in fragments, several generations",
        late_requests: false,
        widths: &[Width::Half],
        counts: Counts { compacts: 1, ..GENERATIONS },
        ..SKETCHES
    },
    Config {
        name: "digests late and answers misdelivered, narrow and wide",
        late_requests: true,
        misdelivery: true,
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { sets: 3, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "two compactions and two deletes, nothing late",
        late: 0,
        widths: &[Width::Narrow, Width::Wide],
        counts: Counts { sets: 3, deletes: 2, compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "several generations, misdelivered messages",
        misdelivery: true,
        counts: Counts { deletes: 1, compacts: 1, forgets: 1, ..GENERATIONS },
        ..SMALL
    },
    Config {
        name: "everything that removes a participant",
        misdelivery: true,
        counts: Counts { setbacks: 1, evictions: 2, forgets: 1, ..DEPARTURES },
        ..SMALL
    },
    Config {
        name: "two compactions and three sets",
        counts: Counts { sets: 3, compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "two compactions, two late messages",
        late: 2,
        counts: Counts { compacts: 2, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "evicting and leaving while catching up",
        counts: Counts { evictions: 1, leaves: 1, ..CATCH_UP },
        ..SMALL
    },
    Config {
        name: "dying while catching up",
        counts: Counts { deaths: 1, evictions: 1, ..CATCH_UP },
        ..SMALL
    },
    Config { name: "evicted by one of three", hosts: 4, counts: DEPARTURES, ..SMALL },
];
