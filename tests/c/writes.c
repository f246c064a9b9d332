// Changing a host: deletions, values that expire, and compaction.

#include "entries.h"
#include "hosts.h"

static int has(const plasmid_host *host, const char *participant, const char *key) {
  const plasmid_status status = plasmid_host_get_from(host, participant, strlen(participant), key,
                                                      strlen(key), out, sizeof out, &len);
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  return status == PLASMID_OK;
}

static uint64_t compacted_version(const plasmid_host *host, const char *participant) {
  uint64_t version = 77;
  OK(plasmid_host_compacted_version(host, participant, strlen(participant), &version));
  return version;
}

// Create a host with automatic compaction disabled.
static plasmid_host *manual(const char *id) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_auto_compact(config, 0));
  plasmid_host *host = host_of(id, config);
  plasmid_config_free(config);
  return host;
}

static void deletions(void) {
  plasmid_host *a = manual("a"), *b = manual("b");
  uint64_t version = 77;
  OK(plasmid_host_delete(a, BYTES("k"), &version));
  CHECK(version == 0);
  OK(plasmid_host_set(a, BYTES("k"), NULL, 0, NULL));
  OK(plasmid_host_set(a, BYTES("l"), BYTES("v"), NULL));
  OK(plasmid_host_delete(a, BYTES("k"), &version));
  CHECK(version == 3);
  // Deleting a key without a value changes nothing. `version` can be NULL.
  OK(plasmid_host_delete(a, BYTES("k"), &version));
  CHECK(version == 3);
  OK(plasmid_host_delete(a, BYTES("never"), NULL));
  exchange(a, b);

  plasmid_host *const both[] = {a, b};
  for (int i = 0; i < 2; i++) {
    CHECK(!has(both[i], "a", "k") && has(both[i], "a", "l") && version_of(both[i], "a") == 3);
    size_t keys = 77;
    OK(plasmid_host_key_count(both[i], BYTES("a"), &keys));
    CHECK(keys == 1);
    // A deletion has a NULL value, whereas an empty value is not NULL.
    plasmid_entries *entries = NULL;
    OK(plasmid_host_history(both[i], BYTES("a"), BYTES("k"), &entries));
    next_is(entries, "k", NULL, 3);
    next_is(entries, "k", "", 1);
    check_end_and_free(entries);
    OK(plasmid_host_entries(both[i], BYTES("a"), PLASMID_BY_VERSION, &entries));
    next_is(entries, "k", "", 1);
    next_is(entries, "l", "v", 2);
    next_is(entries, "k", NULL, 3);
    check_end_and_free(entries);
    OK(plasmid_host_entries(both[i], BYTES("a"), PLASMID_BY_KEY, &entries));
    next_is(entries, "l", "v", 2);
    check_end_and_free(entries);
  }
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static void keys_expire(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL);
  uint64_t version = 0;
  OK(plasmid_host_tick(a, 1000000));
  OK(plasmid_host_set_expiring(a, BYTES("short"), BYTES("v"), 50, &version));
  CHECK(version == 1);
  OK(plasmid_host_set_expiring(a, BYTES("long"), BYTES("v"), 500, NULL));
  OK(plasmid_host_set_expiring(a, BYTES("kept"), BYTES("v"), 50, NULL));
  OK(plasmid_host_set(a, BYTES("kept"), BYTES("w"), NULL));
  OK(plasmid_host_tick(a, 1000049));
  CHECK(has(a, "a", "short"));
  // The host's clock does not go back.
  OK(plasmid_host_tick(a, 1));
  OK(plasmid_host_tick(a, 1000050));
  CHECK(!has(a, "a", "short") && has(a, "a", "long") && has(a, "a", "kept"));
  CHECK(version_of(a, "a") == 5);
  // Expiry reaches peers as a deletion, so b needs no clock.
  exchange(a, b);
  CHECK(!has(b, "a", "short") && has(b, "a", "long") && has(b, "a", "kept"));
  OK(plasmid_host_tick(a, UINT64_MAX));
  exchange(a, b);
  CHECK(!has(b, "a", "long") && has(b, "a", "kept"));

  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_set_expiring(a, NULL, 0, BYTES("v"), 1, &version));
  CHECK(version == 1);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static void compaction(void) {
  plasmid_host *a = manual("a"), *b = manual("b");
  uint64_t version = 77;
  OK(plasmid_host_compact(a, PLASMID_ALL, &version));
  CHECK(version == 0);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("1"), NULL));
  OK(plasmid_host_set(a, BYTES("k"), BYTES("2"), NULL));
  OK(plasmid_host_set(a, BYTES("l"), BYTES("3"), NULL));
  OK(plasmid_host_delete(a, BYTES("l"), NULL));
  exchange(a, b);
  CHECK(compacted_version(a, "a") == 0 && compacted_version(b, "a") == 0);

  version = 77;
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_compact(a, 5, &version));
  CHECK(version == 77 && compacted_version(a, "a") == 0);
  OK(plasmid_host_compact(a, 2, &version));
  CHECK(version == 2 && compacted_version(a, "a") == 2);
  // The compacted version never decreases.
  OK(plasmid_host_compact(a, 1, &version));
  CHECK(version == 2);
  OK(plasmid_host_compact(a, PLASMID_ALL, NULL));
  const uint64_t reached = compacted_version(a, "a");
  CHECK(reached >= 4 && reached <= version_of(a, "a"));
  exchange(a, b);
  CHECK(compacted_version(b, "a") == reached && version_of(b, "a") == version_of(a, "a"));

  plasmid_host *const both[] = {a, b};
  for (int i = 0; i < 2; i++) {
    plasmid_entries *entries = NULL;
    OK(plasmid_host_entries(both[i], BYTES("a"), PLASMID_BY_VERSION, &entries));
    next_is(entries, "k", "2", 2);
    check_end_and_free(entries);
  }
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_compacted_version(b, BYTES("nobody"), &version));
  plasmid_host_free(a);
  plasmid_host_free(b);
}

// By default, a host keeps its own map small, however much it writes.
static void a_host_compacts_automatically(void) {
  plasmid_host *automatic = host_of("a", NULL), *by_hand = manual("b");
  for (int i = 0; i < 10000; i++) {
    OK(plasmid_host_set(automatic, BYTES("k"), &i, sizeof i, NULL));
    OK(plasmid_host_set(by_hand, BYTES("k"), &i, sizeof i, NULL));
  }
  CHECK(compacted_version(automatic, "a") > 9000 && compacted_version(by_hand, "b") == 0);
  plasmid_host_free(automatic);
  plasmid_host_free(by_hand);

  // Old tombstones are removed.
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_tombstone_age_ms(config, 100));
  automatic = host_of("a", config);
  plasmid_config_free(config);
  OK(plasmid_host_tick(automatic, 1000));
  OK(plasmid_host_set(automatic, BYTES("stays"), out, sizeof out, NULL));
  OK(plasmid_host_set(automatic, BYTES("goes"), BYTES("v"), NULL));
  OK(plasmid_host_delete(automatic, BYTES("goes"), NULL));
  OK(plasmid_host_tick(automatic, 1050));
  CHECK(compacted_version(automatic, "a") == 0);
  OK(plasmid_host_tick(automatic, 1200));
  CHECK(compacted_version(automatic, "a") >= 3);
  plasmid_host_free(automatic);
}

int main(void) {
  deletions();
  keys_expire();
  compaction();
  a_host_compacts_automatically();
  return 0;
}
