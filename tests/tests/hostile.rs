//! Hostile input. `fuzz`, `files` and `c_interface` check that no input breaks an invariant, and
//! `search` checks that a cluster recovers. `RUNS` and `SEED` choose the seeds of the search, and
//! of the messages in `fuzz`.
//!
//! The other tests are attacks of peers that know everything a member knows. Each bounds the
//! damage, in messages, in bytes, or in rounds until honest updates arrive.
//!
//! These tests show that hosts recover from forged messages soon after an attack ends:
//!
//! | forged message | test |
//! |---|---|
//! | from another process with this id | `forged_messages_of_a_twin_do_not_stop_a_host` |
//! | a forged update with the next version | `a_forged_next_update_is_replaced` |
//! | a false compaction | `a_false_compaction_does_not_block_copies` |
//! | the same, before the first update | `a_false_compaction_does_not_block_empty_copies` |
//! | a false horizon | `a_false_horizon_brings_no_deleted_key_back` |
//! | a false departure | `a_false_departure_is_undone` |
//! | the greatest generations | `the_greatest_generations_are_refused_without_a_clock` |
//! | the greatest accepted generation | `the_greatest_accepted_generation_can_be_replaced` |
//! | a forged acknowledgement | `a_forged_acknowledgement_does_not_prevent_convergence` |
//! | forged signs of life | `forged_signs_of_life_delay_an_eviction_only_while_they_come` |
//! | shared keys from the future | `a_future_write_does_not_block_a_key_without_a_clock` |
//! | a ledger from the future | `a_forged_ledger_does_not_block_a_key` |
//! | fragments of many shared keys | `unfinished_shared_keys_hold_up_no_others` |

mod c_interface;
mod changes;
mod claims;
mod collisions;
mod compressed;
mod copies;
mod cost;
mod files;
mod fleet;
mod fuzz;
mod hiding;
mod identity;
mod reflection;
mod regressions;
mod search;
mod seeds;
mod shared;
mod sketches;
mod snapshots;
mod status;
mod streams;
mod values;
mod wants;
