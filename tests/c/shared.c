// The shared map: buffers, iterators, TTLs and counters.

#define _POSIX_C_SOURCE 200809L

#include <time.h>

#include "entries.h"
#include "fixture.h"

// NOW is arbitrary. FAR_AHEAD is more than a year later.
static const uint64_t NOW = UINT64_C(1766000000000), FAR_AHEAD = UINT64_C(1836000000000);

// Whether the shared `key` has `value` at `host`. A NULL `value` means that the key must be absent.
static int shows(const plasmid_host *host, const char *key, const char *value) {
  const plasmid_status status = plasmid_shared_get(host, key, strlen(key), out, sizeof out, &len);
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  if (!value) return status == PLASMID_NOT_FOUND;
  return status == PLASMID_OK && len == strlen(value) && memcmp(out, value, len) == 0;
}

// The iterator omits deleted keys, and ignores a key of the same name in the host's own map.
static void entries_are_sorted_by_key(void) {
  OK(plasmid_host_tick(a, NOW));
  uint64_t versions[3];
  OK(plasmid_shared_set(a, BYTES("c"), BYTES("3"), &versions[2]));
  OK(plasmid_shared_set(a, BYTES("a"), BYTES("1"), &versions[0]));
  OK(plasmid_shared_set(a, BYTES("b"), NULL, 0, &versions[1]));
  OK(plasmid_shared_set(a, BYTES("gone"), BYTES("4"), NULL));
  OK(plasmid_shared_delete(a, BYTES("gone"), NULL));
  // Deleting a key without a value gives the version 0.
  uint64_t none = 77;
  OK(plasmid_shared_delete(a, BYTES("gone"), &none));
  CHECK(none == 0);
  OK(plasmid_host_set(a, BYTES("a"), BYTES("own"), NULL));
  plasmid_entries *entries = NULL;
  OK(plasmid_shared_entries(a, &entries));
  // Later changes do not affect the iterator.
  OK(plasmid_shared_delete(a, BYTES("a"), NULL));
  next_is(entries, "a", "1", versions[0]);
  next_is(entries, "b", "", versions[1]);
  next_is(entries, "c", "3", versions[2]);
  check_end_and_free(entries);
}

static void a_short_buffer_gets_the_needed_length(void) {
  OK(plasmid_host_tick(a, NOW));
  OK(plasmid_shared_set(a, BYTES("k"), BYTES("value"), NULL));
  memset(out, 'x', sizeof out);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_get(a, BYTES("k"), out, 4, &len));
  CHECK(len == 5 && out[0] == 'x');
  OK(plasmid_shared_get(a, BYTES("k"), out, 5, &len));
  CHECK(IS("value", out, len) && out[5] == 'x');
}

static void a_key_with_a_ttl_beyond_the_limit_is_refused(void) {
  OK(plasmid_host_tick(a, NOW));
  for (uint32_t key = 0; key < 65536; key++) {
    OK(plasmid_shared_set_expiring(a, &key, sizeof key, BYTES(""), 60000, NULL));
  }
  CHECK(plasmid_shared_set_expiring(a, BYTES("k"), BYTES(""), 60000, NULL) == PLASMID_LIMIT);
  uint64_t count = 77;
  OK(plasmid_shared_dropped(a, &count));
  CHECK(count == 0);
}

static void a_write_has_its_own_time_if_the_program_passes_that_of_the_system(void) {
  struct timespec now;
  CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
  OK(plasmid_host_tick(a, (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000));
  uint64_t earlier = 0, later = 0;
  nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
  OK(plasmid_shared_set(b, BYTES("lease"), BYTES("b"), &earlier));
  nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
  OK(plasmid_shared_set_expiring(a, BYTES("lease"), BYTES("a"), 500, &later));
  CHECK(later > earlier);
}

static void the_last_refusal_comes_in_a_buffer_or_as_bytes(void) {
  OK(plasmid_host_tick(a, NOW));
  OK(plasmid_host_tick(b, FAR_AHEAD));
  OK(plasmid_shared_set(b, BYTES("flag"), BYTES("on"), NULL));
  exchange(b, a);
  const char *text = take(plasmid_shared_last_refusal_bytes(a, &bytes));
  OK(plasmid_shared_last_refusal(a, out, sizeof out, &len));
  CHECK(len == strlen(text) && memcmp(text, out, len) == 0);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_last_refusal(a, out, 9, &len));
  CHECK(len > 9);
}

static void a_closed_host_can_only_be_read(void) {
  OK(plasmid_host_tick(a, NOW));
  OK(plasmid_shared_set(a, BYTES("flag"), BYTES("on"), NULL));
  OK(plasmid_host_close(a));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_set(a, BYTES("flag"), BYTES("off"), NULL));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_delete(a, BYTES("flag"), NULL));
  CHECK(shows(a, "flag", "on"));
}

static void the_longest_ttl_never_ends(void) {
  OK(plasmid_host_tick(a, NOW));
  OK(plasmid_shared_set_expiring(a, BYTES("long"), BYTES("v"), UINT64_MAX, NULL));
  OK(plasmid_shared_set_expiring(a, BYTES("short"), BYTES("v"), 1000, NULL));
  OK(plasmid_host_tick(a, UINT64_MAX));
  CHECK(shows(a, "long", "v") && shows(a, "short", NULL));
}

static void a_key_tells_its_remaining_ttl(void) {
  OK(plasmid_host_tick(a, NOW));
  uint64_t ttl_ms = 0;
  OK(plasmid_shared_set(a, BYTES("flag"), BYTES("on"), NULL));
  OK(plasmid_shared_set_expiring(a, BYTES("sale"), BYTES("on"), 1000, NULL));
  OK(plasmid_host_tick(a, NOW + 400));
  OK(plasmid_shared_ttl(a, BYTES("sale"), &ttl_ms));
  CHECK(ttl_ms == 600);
  OK(plasmid_shared_ttl(a, BYTES("flag"), &ttl_ms));
  CHECK(ttl_ms == UINT64_MAX);
  OK(plasmid_host_tick(a, NOW + 1000));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_ttl(a, BYTES("sale"), &ttl_ms));
}

int main(void) {
  run(a_key_tells_its_remaining_ttl);
  run(entries_are_sorted_by_key);
  run(a_short_buffer_gets_the_needed_length);
  run(a_key_with_a_ttl_beyond_the_limit_is_refused);
  run(a_write_has_its_own_time_if_the_program_passes_that_of_the_system);
  run(the_last_refusal_comes_in_a_buffer_or_as_bytes);
  run(a_closed_host_can_only_be_read);
  run(the_longest_ttl_never_ends);
  return 0;
}
