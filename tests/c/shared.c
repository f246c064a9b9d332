// The shared map: buffers, iterators, TTLs and counters.

#include "entries.h"
#include "hosts.h"

// NOW is arbitrary. FAR_AHEAD is more than a year later.
static const uint64_t NOW = UINT64_C(1766000000000), FAR_AHEAD = UINT64_C(1836000000000);

// Whether the shared `key` has `value` at `host`. A NULL `value` means that the key must be absent.
static int shows(const plasmid_host *host, const char *key, const char *value) {
  const plasmid_status status = plasmid_shared_get(host, key, strlen(key), out, sizeof out, &len);
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  if (!value) return status == PLASMID_NOT_FOUND;
  return status == PLASMID_OK && len == strlen(value) && memcmp(out, value, len) == 0;
}

static size_t key_count(const plasmid_host *host) {
  size_t count = 77;
  OK(plasmid_shared_key_count(host, &count));
  return count;
}

// A host whose clock is at `now_ms`.
static plasmid_host *host_at(const char *id, uint64_t now_ms) {
  plasmid_host *host = host_of(id, NULL);
  OK(plasmid_host_tick(host, now_ms));
  return host;
}

// The iterator omits deleted keys, and ignores a key of the same name in the host's own map.
static void entries_are_sorted_by_key(void) {
  plasmid_host *host = host_at("a", NOW);
  uint64_t versions[3];
  OK(plasmid_shared_set(host, BYTES("c"), BYTES("3"), &versions[2]));
  OK(plasmid_shared_set(host, BYTES("a"), BYTES("1"), &versions[0]));
  OK(plasmid_shared_set(host, BYTES("b"), NULL, 0, &versions[1]));
  OK(plasmid_shared_set(host, BYTES("gone"), BYTES("4"), NULL));
  OK(plasmid_shared_delete(host, BYTES("gone"), NULL));
  // Deleting a key without a value gives the version 0.
  uint64_t none = 77;
  OK(plasmid_shared_delete(host, BYTES("gone"), &none));
  CHECK(none == 0);
  OK(plasmid_host_set(host, BYTES("a"), BYTES("own"), NULL));
  plasmid_entries *entries = NULL;
  OK(plasmid_shared_entries(host, &entries));
  // Later changes do not affect the iterator.
  OK(plasmid_shared_delete(host, BYTES("a"), NULL));
  next_is(entries, "a", "1", versions[0]);
  next_is(entries, "b", "", versions[1]);
  next_is(entries, "c", "3", versions[2]);
  check_end_and_free(entries);
  plasmid_host_free(host);
}

static void a_short_buffer_gets_the_needed_length(void) {
  plasmid_host *host = host_at("a", NOW);
  OK(plasmid_shared_set(host, BYTES("k"), BYTES("value"), NULL));
  memset(out, 'x', sizeof out);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_get(host, BYTES("k"), out, 4, &len));
  CHECK(len == 5 && out[0] == 'x');
  OK(plasmid_shared_get(host, BYTES("k"), out, 5, &len));
  CHECK(IS("value", out, len) && out[5] == 'x');
  plasmid_host_free(host);
}

// The gossip carries 65,536 keys with a TTL. The host counts and keeps the live keys beyond that.
static void dropped_keys_are_counted(void) {
  plasmid_host *host = host_at("a", NOW);
  uint64_t count = 77;
  OK(plasmid_shared_dropped(host, &count));
  CHECK(count == 0);
  for (uint32_t key = 0; key < 65536 + 2; key++) {
    OK(plasmid_shared_set_expiring(host, &key, sizeof key, BYTES(""), 60000, NULL));
  }
  OK(plasmid_shared_dropped(host, &count));
  CHECK(count == 2 && key_count(host) == 65536 + 2);
  plasmid_host_free(host);
}

static void the_last_refusal_comes_in_a_buffer_or_as_bytes(void) {
  plasmid_host *ahead = host_at("ahead", FAR_AHEAD), *right = host_at("right", NOW);
  OK(plasmid_shared_set(ahead, BYTES("flag"), BYTES("on"), NULL));
  exchange(ahead, right);
  OK(plasmid_shared_last_refusal(right, out, sizeof out, &len));
  plasmid_bytes *bytes = NULL;
  plasmid_slice text;
  OK(plasmid_shared_last_refusal_bytes(right, &bytes));
  OK(plasmid_bytes_data(bytes, &text));
  CHECK(text.len == len && memcmp(text.data, out, len) == 0);
  plasmid_bytes_free(bytes);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_last_refusal(right, out, 9, &len));
  CHECK(len > 9);
  plasmid_host_free(ahead);
  plasmid_host_free(right);
}

static void a_closed_host_can_only_be_read(void) {
  plasmid_host *host = host_at("a", NOW);
  OK(plasmid_shared_set(host, BYTES("flag"), BYTES("on"), NULL));
  OK(plasmid_host_close(host));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_set(host, BYTES("flag"), BYTES("off"), NULL));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_delete(host, BYTES("flag"), NULL));
  CHECK(shows(host, "flag", "on"));
  plasmid_host_free(host);
}

static void the_longest_ttl_never_ends(void) {
  plasmid_host *host = host_at("a", NOW);
  OK(plasmid_shared_set_expiring(host, BYTES("long"), BYTES("v"), UINT64_MAX, NULL));
  OK(plasmid_shared_set_expiring(host, BYTES("short"), BYTES("v"), 1000, NULL));
  OK(plasmid_host_tick(host, UINT64_MAX));
  CHECK(shows(host, "long", "v") && shows(host, "short", NULL));
  plasmid_host_free(host);
}

static void a_key_tells_its_remaining_ttl(void) {
  plasmid_host *host = host_at("a", NOW);
  uint64_t ttl_ms = 0;
  OK(plasmid_shared_set(host, BYTES("flag"), BYTES("on"), NULL));
  OK(plasmid_shared_set_expiring(host, BYTES("sale"), BYTES("on"), 1000, NULL));
  OK(plasmid_host_tick(host, NOW + 400));
  OK(plasmid_shared_ttl(host, BYTES("sale"), &ttl_ms));
  CHECK(ttl_ms == 600);
  OK(plasmid_shared_ttl(host, BYTES("flag"), &ttl_ms));
  CHECK(ttl_ms == UINT64_MAX);
  OK(plasmid_host_tick(host, NOW + 1000));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_ttl(host, BYTES("sale"), &ttl_ms));
  plasmid_host_free(host);
}

int main(void) {
  a_key_tells_its_remaining_ttl();
  entries_are_sorted_by_key();
  a_short_buffer_gets_the_needed_length();
  dropped_keys_are_counted();
  the_last_refusal_comes_in_a_buffer_or_as_bytes();
  a_closed_host_can_only_be_read();
  the_longest_ttl_never_ends();
  return 0;
}
