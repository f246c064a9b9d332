//! Attacks by members of the cluster: peers that do not follow the protocol, and know everything
//! that a member knows. Each attack has a bound: in messages, in bytes, or in rounds until honest
//! updates have arrived.
//!
//! The damage of forged messages ends soon after the attack. These tests show it:
//!
//! | forged message | test |
//! |---|---|
//! | from another process with this id | `forged_messages_of_a_twin_do_not_stop_a_host` |
//! | a forged map | `a_forged_map_disappears_when_the_attack_stops` |
//! | a forged update | `a_forged_update_is_replaced` |
//! | a forged update with the next version | `a_forged_next_update_is_replaced` |
//! | a false compaction | `a_false_compaction_stops_no_copy` |
//! | the same, before the first update | `a_false_compaction_stops_no_empty_copy` |
//! | a false horizon | `a_false_horizon_brings_no_deleted_key_back` |
//! | a false departure | `a_false_departure_is_undone` |
//! | invented participants | `a_crowd_of_invented_participants_takes_no_place_for_good` |
//! | evictions, again and again | `endless_forged_evictions_hide_no_map` |
//! | the greatest generations | `the_greatest_generations_are_refused_without_a_clock` |
//! | the greatest accepted generation | `the_greatest_accepted_generation_can_be_replaced` |
//! | a forged acknowledgement | `a_forged_acknowledgement_is_true_after_the_next_round` |
//! | forged signs of life | `forged_signs_of_life_delay_an_eviction_only_while_they_come` |
//! | shared keys from the future | `a_write_from_the_future_spoils_no_key_without_a_clock` |
//! | parts of many shared keys | `unfinished_shared_keys_hold_up_no_others` |

mod claims;
mod collisions;
mod compressed;
mod copies;
mod crowd;
mod fleet;
mod hiding;
mod identity;
mod pair;
mod reflection;
mod shared;
mod sketches;
mod status;
mod streams;
mod wants;
