// The outputs of the calls about presence. The recordings check their results.

#include "fixture.h"

static void check_first_participant(const plasmid_host *host, uint32_t presence) {
  plasmid_participants *participants = NULL;
  plasmid_participant first;
  OK(plasmid_host_participants(host, PLASMID_PARTICIPANT_ANY, &participants));
  OK(plasmid_participants_next(participants, &first));
  CHECK(first.presence == presence);
  plasmid_participants_free(participants);
}

static void versions_are_optional_and_participants_have_a_presence(void) {
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  exchange(a, b);
  OK(plasmid_host_evict(b, BYTES("a"), NULL));
  check_first_participant(b, PLASMID_PARTICIPANT_EVICTED);
  OK(plasmid_host_leave(a, NULL));
  check_first_participant(a, PLASMID_PARTICIPANT_LEFT);
  OK(plasmid_host_renew(a, NULL));
  check_first_participant(a, PLASMID_PARTICIPANT_PRESENT);
}

static void a_host_that_has_left_writes_no_output(void) {
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_leave(a, NULL));
  uint64_t version = 77;
  CHECK_STATUS(PLASMID_LEFT, plasmid_host_set(a, BYTES("k"), BYTES("w"), &version));
  CHECK_STATUS(PLASMID_LEFT, plasmid_host_set_expiring(a, BYTES("k"), BYTES("w"), 1, &version));
  CHECK_STATUS(PLASMID_LEFT, plasmid_host_delete(a, BYTES("k"), &version));
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(a, &batch));
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("w")));
  CHECK_STATUS(PLASMID_LEFT, plasmid_batch_commit(batch, &version));
  plasmid_batch_free(batch);
  OK(plasmid_host_error(a, PLASMID_LEFT, out, sizeof out, &len));
  CHECK(version == 77 && len > 0);
}

int main(void) {
  run(versions_are_optional_and_participants_have_a_presence);
  run(a_host_that_has_left_writes_no_output);
  return 0;
}
