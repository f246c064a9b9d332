// A host: values, versions, buffers, errors, options, iterators and snapshots.

#include "arguments.h"
#include "entries.h"
#include "fixture.h"

static uint64_t conflicts(const plasmid_host *host) {
  uint64_t count = 0;
  OK(plasmid_host_conflicts(host, &count));
  return count;
}

static void unknown_participants_and_empty_values(void) {
  uint64_t version = 77;
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_max_version(a, BYTES("b"), &version));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_key_count(a, BYTES("b"), &len));
  CHECK(version == 77);

  // Keys, ids and values can be any bytes, and a value can be empty.
  OK(plasmid_host_set(a, BYTES("\0\xff\0"), NULL, 0, NULL));
  OK(plasmid_host_get(a, BYTES("\0\xff\0"), NULL, 0, &len));
  CHECK(len == 0);
}

static void short_buffers(void) {
  OK(plasmid_host_set(a, BYTES("k"), BYTES("12345"), NULL));
  memset(out, 'x', sizeof out);
  for (size_t capacity = 0; capacity < 5; capacity++) {
    len = 0;
    CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_get(a, BYTES("k"), out, capacity, &len));
    CHECK(len == 5 && out[0] == 'x');
  }
  len = 0;
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_get(a, BYTES("k"), NULL, 0, &len));
  CHECK(len == 5);
  OK(plasmid_host_get(a, BYTES("k"), out, 5, &len));
  CHECK(IS("12345", out, len) && out[5] == 'x');
}

static void a_copy_can_be_read_as_bytes(void) {
  OK(plasmid_host_set(a, BYTES("color"), BYTES("red"), NULL));
  OK(plasmid_host_set(b, BYTES("shape"), BYTES("round"), NULL));
  exchange(a, b);
  const char *color = take(plasmid_host_get_bytes_from(b, BYTES("a"), BYTES("color"), &bytes));
  CHECK(IS("red", color, len));
  FAILS_WITH(PLASMID_NOT_FOUND, bytes,
             plasmid_host_get_bytes_from(b, BYTES("a"), BYTES("shape"), &created));
}

static void foreign_malformed_and_over_a_limit(void) {
  OK(plasmid_config_set_cluster(config, BYTES("other")));
  OK(plasmid_config_set_max_key_bytes(config, 3));
  OK(plasmid_config_set_max_value_bytes(config, 3));
  recreate(&b, "b");
  size_t length = 77;
  OK(plasmid_host_error(b, PLASMID_FOREIGN, NULL, 0, &length));
  CHECK(length == 0);

  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  char syn[512];
  size_t syn_len = 0;
  OK(plasmid_host_initiate(a, syn, sizeof syn, &syn_len));
  len = 77;
  CHECK_STATUS(PLASMID_FOREIGN, plasmid_host_receive(b, syn, syn_len, out, sizeof out, &len, NULL));

  // Every truncated message and every message with a changed byte is refused, and changes nothing.
  for (size_t cut = 1; cut < syn_len; cut++)
    CHECK_STATUS(PLASMID_MALFORMED, plasmid_host_receive(a, syn, cut, out, sizeof out, &len, NULL));
  for (size_t at = 0; at < syn_len; at++) {
    syn[at] = (char)(syn[at] ^ 0x10);
    CHECK_STATUS(PLASMID_MALFORMED,
                 plasmid_host_receive(a, syn, syn_len, out, sizeof out, &len, NULL));
    syn[at] = (char)(syn[at] ^ 0x10);
  }
  CHECK(len == 77 && ERROR_HAS("malformed", host, a, PLASMID_MALFORMED));
  CHECK(ERROR_HAS("cluster", host, b, PLASMID_FOREIGN));

  // An empty message is ignored, and has no answer.
  uint32_t again = 77;
  OK(plasmid_host_receive(a, NULL, 0, out, sizeof out, &len, &again));
  CHECK(len == 0 && again == 0);

  // An error text is truncated to fit, so `length` never exceeds the capacity.
  char start[] = "xxxxxx";
  OK(plasmid_host_error(a, PLASMID_MALFORMED, start, 4, &length));
  CHECK(length == 4 && strcmp(start, "malfxx") == 0);
  OK(plasmid_host_error(a, PLASMID_MALFORMED, NULL, 0, &length));
  CHECK(length == 0);

  // An error with another status does not change the text.
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get(a, BYTES("x"), out, sizeof out, &len));
  CHECK(ERROR_HAS("malformed", host, a, PLASMID_MALFORMED));
  CHECK(ERROR_HAS("no value", host, a, PLASMID_NOT_FOUND));
  OK(plasmid_host_error(a, PLASMID_BUFFER_TOO_SHORT, out, sizeof out, &len));
  CHECK(len == 0);

  uint64_t version = 77;
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_set(b, BYTES("long"), BYTES("v"), &version));
  CHECK(ERROR_HAS("key_bytes", host, b, PLASMID_LIMIT));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_set(b, BYTES("k"), BYTES("long"), &version));
  CHECK(ERROR_HAS("value_bytes", host, b, PLASMID_LIMIT) && version == 77);
  OK(plasmid_host_max_version(b, BYTES("b"), &version));
  CHECK(version == 0);
}

static void every_host_gets_a_new_generation(void) {
  recreate(&b, "a");
  uint64_t generation_a = 0, generation_b = 0;
  OK(plasmid_host_generation(a, &generation_a));
  OK(plasmid_host_generation(b, &generation_b));
  // The upper bits of a generation are a timestamp, here between 2020 and 2100.
  CHECK(generation_a >> 16 > 1577836800000 && generation_a >> 16 < 4102444800000);
  CHECK(generation_a != generation_b);
}

// A Syn of 512 bytes cannot list 80 participants, so the host picks a random subset. The two hosts
// differ only in their default seed, so different Syns show that the seeds differ.
static void every_host_gets_a_new_seed(void) {
  plasmid_host *crowd = new_host("crowd", NULL);
  for (int i = 0; i < 80; i++) {
    char id[8];
    snprintf(id, sizeof id, "p%d", i);
    recreate(&a, id);
    OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
    exchange(crowd, a);
  }
  OK(plasmid_config_set_nonce(config, 1));
  OK(plasmid_config_set_generation(config, 1));
  recreate(&a, "a");
  recreate(&b, "a");
  exchange(a, crowd);
  exchange(b, crowd);
  CHECK(version_of(a, "p79") == 1 && version_of(b, "p79") == 1);

  // Only one Syn in 67 has a random digest, and two of those are equal in 1 of 81 cases.
  int differ = 0;
  for (int attempt = 0; attempt < 400; attempt++) {
    char other[PLASMID_MIN_BUDGET];
    size_t other_len = 0;
    OK(plasmid_host_initiate(a, out, PLASMID_MIN_BUDGET, &len));
    OK(plasmid_host_initiate(b, other, sizeof other, &other_len));
    differ += len != other_len || memcmp(out, other, len) != 0;
  }
  CHECK(differ > 0);
  plasmid_host_free(crowd);
}

// The two hosts differ only in their default nonce, so a conflict shows that the nonces differ.
static void every_host_gets_a_new_nonce(void) {
  OK(plasmid_config_set_seed(config, 1));
  OK(plasmid_config_set_generation(config, 1));
  recreate(&a, "twin");
  recreate(&b, "twin");
  exchange(a, b);
  exchange(b, a);
  CHECK(conflicts(a) > 0 && conflicts(b) > 0);
}

// Every value of `state_bytes` is valid. With 0, the host stores no copies of other maps.
static void the_state_can_have_any_limit(void) {
  const uint64_t limits[] = {0, 1, UINT64_MAX};
  for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
    OK(plasmid_config_set_max_state_bytes(config, limits[i]));
    free_early(&a);
    a = new_host("a", NULL);
    recreate(&b, "b");
    OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
    OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
    exchange(a, b);
    CHECK(version_of(a, "b") == 1 && version_of(b, "b") == 1);
    CHECK(version_of(b, "a") == (limits[i] == UINT64_MAX));
  }
}

// With `fragment_bytes` at 0, the host accepts only the values that fit into one message.
static void fragments_can_be_refused(void) {
  static const char large[2 * sizeof out] = {0};
  OK(plasmid_config_set_max_fragment_bytes(config, 0));
  recreate(&b, "b");
  OK(plasmid_host_set(a, BYTES("small"), BYTES("v"), NULL));
  OK(plasmid_host_set(a, BYTES("large"), large, sizeof large, NULL));
  for (int round = 0; round < 20; round++) exchange(b, a);
  CHECK(version_of(b, "a") == 1);
}

// Iterators are unaffected by later changes to the host, and by freeing the host.
static void iteration(void) {
  OK(plasmid_host_set(a, BYTES("z"), BYTES("1"), NULL));
  OK(plasmid_host_set(a, BYTES("y"), BYTES("2"), NULL));
  OK(plasmid_host_set(a, BYTES("z"), BYTES("3"), NULL));
  OK(plasmid_host_set(b, BYTES("z"), BYTES("own"), NULL));
  exchange(b, a);

  plasmid_participants *participants = NULL;
  plasmid_entries *by_key = NULL, *by_version = NULL, *history = NULL, *none = NULL;
  OK(plasmid_host_participants(b, PLASMID_PARTICIPANT_PRESENT, &participants));
  OK(plasmid_host_entries(b, BYTES("a"), PLASMID_BY_KEY, &by_key));
  OK(plasmid_host_entries(b, BYTES("a"), PLASMID_BY_VERSION, &by_version));
  OK(plasmid_host_history(b, BYTES("a"), BYTES("z"), &history));
  OK(plasmid_host_history(b, BYTES("a"), BYTES("unknown"), &none));
  plasmid_entries *unknown = NULL;
  CHECK_STATUS(PLASMID_NOT_FOUND,
               plasmid_host_entries(b, BYTES("nobody"), PLASMID_BY_KEY, &unknown));
  check_end_and_free(unknown);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_history(b, BYTES("nobody"), BYTES("z"), &unknown));
  check_end_and_free(unknown);
  plasmid_values *values = NULL, *no_values = NULL;
  OK(plasmid_host_get_from_all(b, BYTES("z"), &values));
  OK(plasmid_host_get_from_all(b, BYTES("unknown"), &no_values));
  OK(plasmid_host_set(a, BYTES("later"), BYTES("4"), NULL));
  exchange(b, a);
  free_early(&a);
  free_early(&b);

  plasmid_participant next;
  OK(plasmid_participants_next(participants, &next));
  CHECK(SLICE_IS("a", next.id) && next.presence == PLASMID_PARTICIPANT_PRESENT);
  CHECK(next.last_heard_ms != UINT64_MAX);
  OK(plasmid_participants_next(participants, &next));
  CHECK(SLICE_IS("b", next.id));
  for (int i = 0; i < 2; i++)
    CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_participants_next(participants, &next));
  CHECK(SLICE_IS("b", next.id));
  plasmid_participants_free(participants);

  plasmid_value value;
  OK(plasmid_values_next(values, &value));
  CHECK(SLICE_IS("a", value.participant) && SLICE_IS("3", value.value));
  OK(plasmid_values_next(values, &value));
  CHECK(SLICE_IS("b", value.participant) && SLICE_IS("own", value.value));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_values_next(values, &value));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_values_next(no_values, &value));
  CHECK(SLICE_IS("own", value.value));
  plasmid_values_free(values);
  plasmid_values_free(no_values);

  next_is(by_key, "y", "2", 2);
  next_is(by_key, "z", "3", 3);
  check_end_and_free(by_key);
  next_is(by_version, "z", "1", 1);
  next_is(by_version, "y", "2", 2);
  next_is(by_version, "z", "3", 3);
  check_end_and_free(by_version);
  next_is(history, "z", "3", 3);
  next_is(history, "z", "1", 1);
  check_end_and_free(history);
  check_end_and_free(none);
}

static void a_snapshot_outlives_its_host_and_can_be_restored_again(void) {
  plasmid_slice all;
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_snapshot(a, &bytes));
  OK(plasmid_bytes_data(bytes, &all));
  for (int again = 0; again < 2; again++) {
    free_early(&a);
    OK(plasmid_host_restore(all.data, all.len, NULL, &a));
  }

  // Restoring checks the limits of its config.
  free_early(&b);
  OK(plasmid_config_set_max_message_bytes(config, 1));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_restore(all.data, all.len, config, &b));
  CHECK(ERROR_HAS("message_bytes", host, b, PLASMID_LIMIT));

  plasmid_bytes_free(bytes);
  OK(plasmid_host_get(a, BYTES("k"), out, sizeof out, &len));
  CHECK(IS("v", out, len));
}

int main(void) {
  run(unknown_participants_and_empty_values);
  run(short_buffers);
  run(a_copy_can_be_read_as_bytes);
  run(foreign_malformed_and_over_a_limit);
  run(every_host_gets_a_new_generation);
  run(every_host_gets_a_new_seed);
  run(every_host_gets_a_new_nonce);
  run(the_state_can_have_any_limit);
  run(fragments_can_be_refused);
  run(iteration);
  run(a_snapshot_outlives_its_host_and_can_be_restored_again);
  return 0;
}
