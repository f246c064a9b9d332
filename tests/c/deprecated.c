// The deprecated names of plasmid.h, for the test of their warnings. Each call refuses a null
// handle. `make test-compat` checks their results, with this file of release 5af267ac.

#include "arguments.h"

// No other status has the number of PLASMID_CURSOR, so both can be labels of one switch.
static void cursor_status(void) {
  CHECK(strcmp(plasmid_status_name(PLASMID_CURSOR), "PLASMID_CURSOR") == 0);
  CHECK(PLASMID_CURSOR == 1012);
}

static void null_handles(void) {
  uint32_t flag = 0;
  uint64_t number = 0;
  size_t count = 0;
  INVALID(plasmid_config_set_compress(NULL, 1));
  INVALID(plasmid_config_set_key_bytes(NULL, 1));
  INVALID(plasmid_config_set_value_bytes(NULL, 1));
  INVALID(plasmid_config_set_message_bytes(NULL, 1));
  INVALID(plasmid_config_set_participants(NULL, 1));
  INVALID(plasmid_config_set_keys_per_participant(NULL, 1));
  INVALID(plasmid_config_set_participant_bytes(NULL, 1));
  INVALID(plasmid_config_set_state_bytes(NULL, 1));
  INVALID(plasmid_config_set_departed(NULL, 1));
  INVALID(plasmid_config_set_fragment_bytes(NULL, 1));
  INVALID(plasmid_config_set_change_records(NULL, 1));
  INVALID(plasmid_config_set_remembered_deletes(NULL, 1));
  INVALID(plasmid_host_len(NULL, BYTES("a"), &count));
  INVALID(plasmid_host_message_bytes(NULL, &number));
  INVALID(plasmid_host_status(NULL, BYTES("a"), &flag));
  INVALID(plasmid_host_gc_version(NULL, BYTES("a"), &number));
  INVALID(plasmid_changes_more(NULL, &flag));
  FAILS(participants, plasmid_participants_new(NULL, PLASMID_PARTICIPANT_ANY, &created));
  FAILS(entries, plasmid_entries_new(NULL, BYTES("a"), PLASMID_BY_KEY, &created));
  FAILS(entries, plasmid_history_new(NULL, BYTES("a"), BYTES("k"), &created));
}

int main(void) {
  cursor_status();
  null_handles();
  return 0;
}
