//! The ring in shared memory.

use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::shared_memory;

#[test]
fn a_ring_delivers_or_reports_a_loss_and_recovers_from_any_contents() {
    (0..500).for_each(|seed| shared_memory::run(&mut Choices::random(seed), 200));
}
