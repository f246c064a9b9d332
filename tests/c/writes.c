// Changing a host: deletions, and values that expire.

#include "entries.h"
#include "hosts.h"

static int has(const plasmid_host *host, const char *participant, const char *key) {
  const plasmid_status status = plasmid_host_get_from(host, participant, strlen(participant), key,
                                                      strlen(key), out, sizeof out, &len);
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  return status == PLASMID_OK;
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

int main(void) {
  deletions();
  keys_expire();
  return 0;
}
