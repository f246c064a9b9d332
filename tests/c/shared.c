// The shared map: writes, reads, changes, limits, and refusals.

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
static plasmid_host *host_at(const char *id, uint64_t now_ms, const plasmid_config *config) {
  plasmid_host *host = host_of(id, config);
  OK(plasmid_host_tick(host, now_ms));
  return host;
}

static void values_expire(void) {
  plasmid_host *a = host_at("a", NOW, NULL), *b = host_at("b", NOW, NULL);
  uint64_t version = 0;
  OK(plasmid_shared_set_expiring(a, BYTES("lease"), BYTES("a"), 1000, &version));
  OK(plasmid_shared_set_expiring(a, BYTES("stays"), BYTES("a"), 1000, NULL));
  OK(plasmid_shared_set(a, BYTES("stays"), BYTES("b"), NULL));
  CHECK(version > 0);
  exchange(a, b);
  OK(plasmid_host_tick(b, NOW + 999));
  CHECK(shows(b, "lease", "a") && key_count(b) == 2);
  OK(plasmid_host_tick(b, NOW + 1000));
  CHECK(shows(b, "lease", NULL) && shows(b, "stays", "b") && key_count(b) == 1);
  // Each host expires values by its own clock, and a's clock has not advanced.
  CHECK(shows(a, "lease", "a"));
  OK(plasmid_shared_set_expiring(a, BYTES("long"), BYTES("a"), UINT64_MAX, NULL));
  OK(plasmid_host_tick(a, UINT64_MAX));
  CHECK(shows(a, "long", "a") && shows(a, "lease", NULL));
  plasmid_host_free(a);
  plasmid_host_free(b);
}

// The iterator omits deleted keys, and ignores a key of the same name in the host's own map.
static void entries_are_sorted_by_key(void) {
  plasmid_host *host = host_at("a", NOW, NULL);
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
  plasmid_host *host = host_at("a", NOW, NULL);
  OK(plasmid_shared_set(host, BYTES("k"), BYTES("value"), NULL));
  memset(out, 'x', sizeof out);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_get(host, BYTES("k"), out, 4, &len));
  CHECK(len == 5 && out[0] == 'x');
  OK(plasmid_shared_get(host, BYTES("k"), out, 5, &len));
  CHECK(IS("value", out, len) && out[5] == 'x');
  plasmid_host_free(host);
}

static void changes_name_the_writer(void) {
  plasmid_host *a = host_at("a", NOW, NULL), *b = host_at("b", NOW, NULL);
  uint64_t version = 0;
  OK(plasmid_host_set(b, BYTES("own"), BYTES("v"), NULL));
  plasmid_changes *changes = NULL;
  plasmid_change change;
  OK(plasmid_host_changes(b, NULL, &changes));
  OK(plasmid_changes_next(changes, &change));
  CHECK(change.kind == PLASMID_CHANGE_JOIN && change.is_shared == 0);
  OK(plasmid_changes_next(changes, &change));
  CHECK(change.kind == PLASMID_CHANGE_SET && change.is_shared == 0 && change.generation > 0);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_changes_next(changes, &change));

  OK(plasmid_shared_set(a, BYTES("flag"), BYTES("on"), &version));
  exchange(a, b);
  OK(plasmid_changes_next(changes, &change));
  CHECK(change.kind == PLASMID_CHANGE_SET && change.is_shared == 1);
  CHECK(SLICE_IS("a", change.participant) && SLICE_IS("flag", change.key));
  CHECK(SLICE_IS("on", change.value) && change.version == version && change.generation == 0);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_changes_next(changes, &change));

  OK(plasmid_shared_delete(b, BYTES("flag"), &version));
  OK(plasmid_changes_next(changes, &change));
  CHECK(change.kind == PLASMID_CHANGE_DELETE && change.is_shared == 1);
  CHECK(SLICE_IS("b", change.participant) && SLICE_IS("flag", change.key));
  CHECK(change.value.data == NULL && change.version == version);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_changes_next(changes, &change));
  plasmid_changes_free(changes);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

// The gossip carries 65,536 keys with a TTL. The host counts and keeps the live keys beyond that.
static void dropped_keys_are_counted(void) {
  plasmid_host *host = host_at("a", NOW, NULL);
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

// Both the writer, whose clock is more than a year ahead, and the refusing host report the refusal.
static void writes_from_the_future_are_refused(void) {
  plasmid_host *ahead = host_at("ahead", FAR_AHEAD, NULL), *right = host_at("right", NOW, NULL);
  plasmid_host *const both[] = {ahead, right};
  uint64_t count = 77;
  OK(plasmid_shared_set(ahead, BYTES("flag"), BYTES("on"), NULL));
  OK(plasmid_shared_refusals(ahead, &count));
  CHECK(count == 0);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_last_refusal(ahead, out, sizeof out, &len));
  exchange(ahead, right);
  exchange(right, ahead);
  CHECK(shows(right, "flag", NULL));
  for (int i = 0; i < 2; i++) {
    OK(plasmid_shared_refusals(both[i], &count));
    CHECK(count > 0);
    OK(plasmid_shared_last_refusal(both[i], out, sizeof out - 1, &len));
    out[len] = 0;
    CHECK(strstr(out, "right has refused") && strstr(out, "the clock of ahead is 810 days ahead"));
    plasmid_bytes *bytes = NULL;
    plasmid_slice text;
    OK(plasmid_shared_last_refusal_bytes(both[i], &bytes));
    OK(plasmid_bytes_data(bytes, &text));
    CHECK(text.len == len && memcmp(text.data, out, len) == 0);
    plasmid_bytes_free(bytes);
    CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_shared_last_refusal(both[i], out, 9, &len));
    CHECK(len > 9);
  }
  plasmid_host_free(ahead);
  plasmid_host_free(right);
}

// A write is in the file when the call returns.
static void writes_are_durable(const char *dir) {
  char path[1024];
  CHECK((size_t)snprintf(path, sizeof path, "%s/shared", dir) < sizeof path);
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_path(config, path, strlen(path)));
  plasmid_host *host = host_at("a", NOW, config);
  OK(plasmid_shared_set(host, BYTES("flag"), BYTES("on"), NULL));
  // A shared key may equal the host's id.
  OK(plasmid_shared_set(host, BYTES("a"), BYTES("1"), NULL));
  OK(plasmid_host_close(host));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_set(host, BYTES("flag"), BYTES("off"), NULL));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_delete(host, BYTES("flag"), NULL));
  CHECK(shows(host, "flag", "on"));
  plasmid_host_free(host);
  host = host_of("a", config);
  CHECK(shows(host, "flag", "on") && shows(host, "a", "1") && key_count(host) == 2);
  plasmid_host_free(host);
  plasmid_config_free(config);
}

static void a_key_tells_its_remaining_ttl(void) {
  plasmid_host *host = host_at("a", NOW, NULL);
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

int main(int argc, char **argv) {
  values_expire();
  a_key_tells_its_remaining_ttl();
  entries_are_sorted_by_key();
  a_short_buffer_gets_the_needed_length();
  changes_name_the_writer();
  dropped_keys_are_counted();
  writes_from_the_future_are_refused();
  writes_are_durable(argc > 1 ? argv[1] : ".");
  return 0;
}
