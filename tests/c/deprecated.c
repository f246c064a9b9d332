// The deprecated names of plasmid.h: each one does what its replacement does.

#include "arguments.h"
#include "hosts.h"

typedef plasmid_status (*setter)(plasmid_config *, uint64_t);

// The first message of a stream from a host with `config`. It announces compression.
static size_t greeting(const plasmid_config *config, char *buffer, size_t capacity) {
  plasmid_host *host = new_host("a", config);
  plasmid_stream *stream = NULL;
  size_t length = 0;
  OK(plasmid_stream_new(host, 1, &stream));
  OK(plasmid_stream_transmit(stream, buffer, capacity, &length));
  plasmid_stream_free(stream);
  plasmid_host_free(host);
  return length;
}

static void compression(void) {
  char plain[1024], old_name[1024], new_name[1024];
  plasmid_config *config = new_config();
  OK(plasmid_config_set_generation(config, 1));
  OK(plasmid_config_set_nonce(config, 2));
  OK(plasmid_config_set_seed(config, 3));
  const size_t plain_len = greeting(config, plain, sizeof plain);
  OK(plasmid_config_set_compress(config, 1));
  len = greeting(config, old_name, sizeof old_name);
  CHECK(len != plain_len || memcmp(old_name, plain, len) != 0);
  OK(plasmid_config_set_compression(config, 1));
  CHECK(greeting(config, new_name, sizeof new_name) == len && !memcmp(old_name, new_name, len));
  INVALID(plasmid_config_set_compress(config, 2));
  INVALID(plasmid_config_set_compress(NULL, 1));
  plasmid_config_free(config);
}

// A value that is out of range shows which limit a setter sets, because the error names it.
static void limits_with_a_range(void) {
  const struct {
    setter set;
    const char *name;
  } limits[] = {
      {plasmid_config_set_key_bytes, "key_bytes"},
      {plasmid_config_set_value_bytes, "value_bytes"},
      {plasmid_config_set_message_bytes, "message_bytes"},
      {plasmid_config_set_participants, "participants"},
      {plasmid_config_set_keys_per_participant, "keys_per_participant"},
      {plasmid_config_set_participant_bytes, "participant_bytes"},
      {plasmid_config_set_departed, "departed"},
      {plasmid_config_set_change_records, "change_records"},
  };
  for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
    plasmid_config *config = new_config();
    OK(limits[i].set(config, UINT64_MAX));
    FAILS_WITH(PLASMID_LIMIT, host, plasmid_host_new(BYTES("a"), config, &created));
    CHECK(ERROR_HAS(limits[i].name, config, config, PLASMID_LIMIT));
    plasmid_config_free(config);
  }
}

// Create a host on which `set` was called with 0. Offer it a small value, and then one that needs
// fragments. Returns how many of the two values it has accepted.
static uint64_t accepted_with_zero(setter set) {
  static const char large[2 * sizeof out] = {0};
  plasmid_config *config = new_config();
  OK(set(config, 0));
  plasmid_host *a = new_host("a", NULL), *b = new_host("b", config);
  OK(plasmid_host_set(a, BYTES("small"), BYTES("v"), NULL));
  OK(plasmid_host_set(a, BYTES("large"), large, sizeof large, NULL));
  for (int round = 0; round < 20; round++) exchange(b, a);
  const uint64_t accepted = version_of(b, "a");
  plasmid_host_free(a);
  plasmid_host_free(b);
  plasmid_config_free(config);
  return accepted;
}

static void limits_without_a_range(void) {
  CHECK(accepted_with_zero(plasmid_config_set_state_bytes) == 0);
  CHECK(accepted_with_zero(plasmid_config_set_fragment_bytes) == 1);
  CHECK(accepted_with_zero(plasmid_config_set_remembered_deletes) == 2);
}

static void reading(void) {
  plasmid_host *a = new_host("a", NULL), *b = new_host("b", NULL);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("1"), NULL));
  OK(plasmid_host_set(a, BYTES("k"), BYTES("2"), NULL));
  OK(plasmid_host_compact(a, 2, NULL));
  OK(plasmid_host_set(a, BYTES("k"), BYTES("3"), NULL));
  OK(plasmid_host_set(a, BYTES("j"), BYTES("4"), NULL));
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_leave(b, NULL));
  exchange(a, b);

  size_t count = 0;
  uint32_t presence = 0;
  uint64_t number = 0;
  OK(plasmid_host_len(a, BYTES("a"), &count));
  CHECK(count == 2);
  OK(plasmid_host_message_bytes(a, &number));
  CHECK(number == 16 << 20);
  OK(plasmid_host_gc_version(a, BYTES("a"), &number));
  CHECK(number == 2);
  OK(plasmid_host_status(a, BYTES("b"), &presence));
  CHECK(presence == PLASMID_PARTICIPANT_LEFT);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_status(a, BYTES("nobody"), &presence));

  plasmid_participants *participants = NULL;
  plasmid_participant participant;
  OK(plasmid_participants_new(a, PLASMID_PARTICIPANT_LEFT, &participants));
  OK(plasmid_participants_next(participants, &participant));
  CHECK(SLICE_IS("b", participant.id));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_participants_next(participants, &participant));
  plasmid_participants_free(participants);

  plasmid_entries *entries = NULL;
  plasmid_entry entry;
  OK(plasmid_entries_new(a, BYTES("a"), PLASMID_BY_VERSION, &entries));
  OK(plasmid_entries_next(entries, &entry));
  CHECK(SLICE_IS("k", entry.key) && SLICE_IS("2", entry.value));
  plasmid_entries_free(entries);
  OK(plasmid_history_new(a, BYTES("a"), BYTES("k"), &entries));
  OK(plasmid_entries_next(entries, &entry));
  CHECK(SLICE_IS("3", entry.value));
  plasmid_entries_free(entries);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static uint32_t has_more(const plasmid_changes *changes) {
  uint32_t flag = 77;
  OK(plasmid_changes_more(changes, &flag));
  return flag;
}

// Asking for more changes consumes none, also between two pages.
static void more_changes(void) {
  plasmid_host *host = new_host("a", NULL);
  for (int i = 0; i < 10; i++) OK(plasmid_host_set(host, &"0123456789"[i], 1, BYTES("v"), NULL));
  plasmid_changes_options options = {0};
  options.page_size = 3;
  plasmid_changes *changes = NULL;
  plasmid_change change;
  OK(plasmid_host_changes(host, &options, &changes));
  for (int i = 0; i < 11; i++) {
    CHECK(has_more(changes) == 1 && has_more(changes) == 1);
    OK(plasmid_changes_next(changes, &change));
  }
  CHECK(has_more(changes) == 0);
  OK(plasmid_host_set(host, BYTES("new"), BYTES("v"), NULL));
  CHECK(has_more(changes) == 1);
  INVALID(plasmid_changes_more(changes, NULL));
  OK(plasmid_changes_next(changes, &change));
  CHECK(SLICE_IS("new", change.key));
  plasmid_changes_free(changes);
  plasmid_host_free(host);
}

// No other status has the number of PLASMID_CURSOR, so both can be labels of one switch.
static void cursor_status(void) {
  CHECK(strcmp(plasmid_status_name(PLASMID_CURSOR), "PLASMID_CURSOR") == 0);
  CHECK(PLASMID_CURSOR == 1012);
}

static void null_handles(void) {
  uint32_t flag = 0;
  uint64_t number = 0;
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
  INVALID(plasmid_host_len(NULL, BYTES("a"), &len));
  INVALID(plasmid_host_message_bytes(NULL, &number));
  INVALID(plasmid_host_status(NULL, BYTES("a"), &flag));
  INVALID(plasmid_host_gc_version(NULL, BYTES("a"), &number));
  INVALID(plasmid_changes_more(NULL, &flag));
  FAILS(participants, plasmid_participants_new(NULL, PLASMID_PARTICIPANT_ANY, &created));
  FAILS(entries, plasmid_entries_new(NULL, BYTES("a"), PLASMID_BY_KEY, &created));
  FAILS(entries, plasmid_history_new(NULL, BYTES("a"), BYTES("k"), &created));
}

int main(void) {
  compression();
  limits_with_a_range();
  limits_without_a_range();
  reading();
  more_changes();
  cursor_status();
  null_handles();
  return 0;
}
