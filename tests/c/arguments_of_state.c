// Calls the functions for writes, participants, the shared map, the change feed, snapshots and
// files with NULL and other invalid arguments. See arguments.c.

#include "arguments.h"

static plasmid_host *host;
static char out[1024];
static size_t len = 77;
static uint64_t number = 77;
static uint32_t flag = 77;

static void check_writes(void) {
  INVALID(plasmid_host_set_expiring(NULL, BYTES("k"), BYTES("v"), 1, &number));
  INVALID(plasmid_host_set_expiring(host, NULL, 1, BYTES("v"), 1, &number));
  INVALID(plasmid_host_set_expiring(host, BYTES("k"), NULL, 1, 1, &number));
  INVALID(plasmid_host_set_expiring(host, "k", TOO_LONG, BYTES("v"), 1, &number));
  INVALID(plasmid_host_set_expiring(host, BYTES("k"), "v", TOO_LONG, 1, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_set_expiring(host, NULL, 0, BYTES("v"), 1, &number));
  INVALID(plasmid_host_delete(NULL, BYTES("k"), &number));
  INVALID(plasmid_host_delete(host, NULL, 1, &number));
  INVALID(plasmid_host_delete(host, "k", TOO_LONG, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_delete(host, NULL, 0, &number));
  INVALID(plasmid_host_compact(NULL, PLASMID_ALL, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_compact(host, 1, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_compact(host, PLASMID_ALL - 1, &number));
  INVALID(plasmid_host_leave(NULL, &number));
  INVALID(plasmid_host_renew(NULL, &number));
  INVALID(plasmid_host_evict(NULL, BYTES("p"), &number));
  INVALID(plasmid_host_evict(host, NULL, 1, &number));
  INVALID(plasmid_host_evict(host, BYTES("host"), &number));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_evict(host, BYTES("p"), &number));
  INVALID(plasmid_host_tick(NULL, 1));
}

static void check_participants(void) {
  typedef plasmid_status (*getter)(const plasmid_host *, const void *, size_t, uint64_t *);
  const getter getters[] = {
      plasmid_host_compacted_version, plasmid_host_generation_of, plasmid_host_last_heard,
      plasmid_host_staleness,  plasmid_host_acked_version,
  };
  for (size_t i = 0; i < sizeof getters / sizeof *getters; i++) {
    INVALID(getters[i](NULL, BYTES("host"), &number));
    INVALID(getters[i](host, NULL, 1, &number));
    INVALID(getters[i](host, "host", TOO_LONG, &number));
    CHECK_STATUS(PLASMID_NOT_FOUND, getters[i](host, BYTES("nobody"), &number));
    CHECK_STATUS(PLASMID_NOT_FOUND, getters[i](host, NULL, 0, &number));
  }
  INVALID(plasmid_host_compacted_version(host, BYTES("host"), NULL));
  INVALID(plasmid_host_generation_of(host, BYTES("host"), NULL));
  INVALID(plasmid_host_last_heard(host, BYTES("host"), NULL));
  INVALID(plasmid_host_staleness(host, BYTES("host"), NULL));
  INVALID(plasmid_host_acked_version(host, BYTES("host"), NULL));
  INVALID(plasmid_host_acked_by(NULL, 1, &number));
  INVALID(plasmid_host_acked_by(host, 1, NULL));
  INVALID(plasmid_host_presence(NULL, BYTES("host"), &flag));
  INVALID(plasmid_host_presence(host, NULL, 1, &flag));
  INVALID(plasmid_host_presence(host, BYTES("host"), NULL));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_presence(host, BYTES("nobody"), &flag));
}

static void check_batches(void) {
  FAILS(batch, plasmid_batch_new(NULL, &created));
  INVALID(plasmid_batch_new(host, NULL));
  plasmid_batch_free(NULL);
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(host, &batch));
  INVALID(plasmid_batch_set(NULL, BYTES("k"), BYTES("v")));
  INVALID(plasmid_batch_set(batch, NULL, 1, BYTES("v")));
  INVALID(plasmid_batch_set(batch, "k", TOO_LONG, BYTES("v")));
  INVALID(plasmid_batch_set(batch, BYTES("k"), NULL, 1));
  INVALID(plasmid_batch_set(batch, BYTES("k"), "v", TOO_LONG));
  INVALID(plasmid_batch_delete(NULL, BYTES("k")));
  INVALID(plasmid_batch_delete(batch, NULL, 1));
  INVALID(plasmid_batch_delete(batch, "k", TOO_LONG));
  INVALID(plasmid_batch_commit(NULL, &number));
  INVALID(plasmid_batch_error(NULL, PLASMID_LIMIT, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_batch_error, batch, PLASMID_LIMIT);

  // The failed calls have added nothing to the batch.
  uint64_t version = 77;
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 0);
  plasmid_batch_free(batch);
}

static void check_shared_map(void) {
  INVALID(plasmid_shared_set(NULL, BYTES("k"), BYTES("v"), &number));
  INVALID(plasmid_shared_set(host, NULL, 1, BYTES("v"), &number));
  INVALID(plasmid_shared_set(host, BYTES("k"), NULL, 1, &number));
  INVALID(plasmid_shared_set(host, "k", TOO_LONG, BYTES("v"), &number));
  INVALID(plasmid_shared_set(host, BYTES("k"), "v", TOO_LONG, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_shared_set(host, NULL, 0, BYTES("v"), &number));
  INVALID(plasmid_shared_set_expiring(NULL, BYTES("k"), BYTES("v"), 1, &number));
  INVALID(plasmid_shared_set_expiring(host, NULL, 1, BYTES("v"), 1, &number));
  INVALID(plasmid_shared_set_expiring(host, BYTES("k"), "v", TOO_LONG, 1, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_shared_set_expiring(host, NULL, 0, BYTES("v"), 1, &number));
  INVALID(plasmid_shared_delete(NULL, BYTES("k"), &number));
  INVALID(plasmid_shared_delete(host, NULL, 1, &number));
  INVALID(plasmid_shared_delete(host, "k", TOO_LONG, &number));

  INVALID(plasmid_shared_ttl(NULL, BYTES("k"), &number));
  INVALID(plasmid_shared_ttl(host, NULL, 1, &number));
  INVALID(plasmid_shared_ttl(host, BYTES("k"), NULL));
  INVALID(plasmid_shared_get(NULL, BYTES("k"), out, sizeof out, &len));
  INVALID(plasmid_shared_get(host, NULL, 1, out, sizeof out, &len));
  INVALID(plasmid_shared_get(host, "k", TOO_LONG, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_shared_get, host, BYTES("k"));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_get(host, NULL, 0, out, sizeof out, &len));
  INVALID(plasmid_shared_last_refusal(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_shared_last_refusal, host);
  FAILS(entries, plasmid_shared_entries(NULL, &created));
  INVALID(plasmid_shared_entries(host, NULL));
  INVALID(plasmid_shared_key_count(NULL, &len));
  INVALID(plasmid_shared_key_count(host, NULL));
  INVALID(plasmid_shared_dropped(NULL, &number));
  INVALID(plasmid_shared_dropped(host, NULL));
  INVALID(plasmid_shared_refusals(NULL, &number));
  INVALID(plasmid_shared_refusals(host, NULL));

  size_t count = 77;
  OK(plasmid_shared_key_count(host, &count));
  CHECK(count == 0);
}

static void check_changes(void) {
  FAILS(changes, plasmid_host_changes(NULL, NULL, &created));
  INVALID(plasmid_host_changes(host, NULL, NULL));
  const plasmid_slice wrong[] = {{NULL, 1}, {"x", TOO_LONG}};
  for (int i = 0; i < 2; i++) {
    const plasmid_changes_options prefix = {.prefix = wrong[i]}, cursor = {.cursor = wrong[i]},
                                  participant = {.participant = wrong[i]};
    FAILS(changes, plasmid_host_changes(host, &prefix, &created));
    FAILS(changes, plasmid_host_changes(host, &cursor, &created));
    FAILS(changes, plasmid_host_changes(host, &participant, &created));
  }
  plasmid_changes_free(NULL);

  plasmid_changes *changes = NULL;
  plasmid_change change;
  OK(plasmid_host_changes(host, NULL, &changes));
  INVALID(plasmid_changes_next(NULL, &change));
  INVALID(plasmid_changes_next(changes, NULL));
  INVALID(plasmid_changes_post(changes, NULL, 1));
  INVALID(plasmid_changes_cursor(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_changes_cursor, changes);
  plasmid_changes_free(changes);
}

static void check_news(void) {
  FAILS(news, plasmid_news_new(NULL, &created));
  INVALID(plasmid_news_new(host, NULL));
  plasmid_news *news = NULL;
  OK(plasmid_news_new(host, &news));
  int32_t fd = 77;
  INVALID(plasmid_news_fd(NULL, &fd));
  INVALID(plasmid_news_fd(news, NULL));
  INVALID(plasmid_news_wait(NULL, 0));
  INVALID(plasmid_news_wake(NULL));
  INVALID(plasmid_news_take_ticket(news, NULL));
  plasmid_perror(NULL, NULL, PLASMID_OK);
  CHECK(fd == 77);
  plasmid_news_free(news);
  plasmid_news_free(NULL);
  INVALID(plasmid_host_wait_seen(NULL, 0, 0, 0));
}

static void check_snapshots(void) {
  FAILS(bytes, plasmid_host_get_bytes_from(NULL, BYTES("host"), BYTES("k"), &created));
  FAILS(bytes, plasmid_host_get_bytes_from(host, NULL, 1, BYTES("k"), &created));
  FAILS(bytes, plasmid_host_get_bytes_from(host, BYTES("host"), "k", TOO_LONG, &created));
  INVALID(plasmid_host_get_bytes_from(host, BYTES("host"), BYTES("k"), NULL));
  FAILS(bytes, plasmid_host_snapshot(NULL, &created));
  INVALID(plasmid_host_snapshot(host, NULL));
  plasmid_bytes_free(NULL);
  plasmid_bytes *bytes = NULL;
  plasmid_slice all;
  OK(plasmid_host_snapshot(host, &bytes));
  INVALID(plasmid_bytes_data(NULL, &all));
  INVALID(plasmid_bytes_data(bytes, NULL));

  // A restored host cannot have a file.
  plasmid_config *config = new_config();
  OK(plasmid_config_set_path(config, BYTES("f")));
  OK(plasmid_bytes_data(bytes, &all));
  FAILS(host, plasmid_host_restore(all.data, all.len, config, &created));
  plasmid_config_free(config);
  plasmid_bytes_free(bytes);

  FAILS(host, plasmid_host_restore(NULL, 1, NULL, &created));
  FAILS(host, plasmid_host_restore("s", TOO_LONG, NULL, &created));
  INVALID(plasmid_host_restore(BYTES("s"), NULL, NULL));
  FAILS_WITH(PLASMID_MALFORMED, host, plasmid_host_restore(NULL, 0, NULL, &created));
  FAILS_WITH(PLASMID_MALFORMED, host, plasmid_host_restore(BYTES("s"), NULL, &created));
}

static void check_files(void) {
  plasmid_config *config = new_config();
  INVALID(plasmid_config_set_path(NULL, BYTES("f")));
  INVALID(plasmid_config_set_path(config, NULL, 1));
  INVALID(plasmid_config_set_path(config, "f", TOO_LONG));
  INVALID(plasmid_config_set_path(config, "f", 2));  // a zero byte
  INVALID(plasmid_config_set_relaxed(NULL, 1));
  INVALID(plasmid_config_set_relaxed(config, 2));
  INVALID(plasmid_host_close(NULL));
  plasmid_config_free(config);
}

static void check_warnings(void) {
  INVALID(plasmid_host_keep_warnings(NULL));
  FAILS(bytes, plasmid_host_take_warning(NULL, &created));
  INVALID(plasmid_host_take_warning(host, NULL));
}

int main(void) {
  OK(plasmid_host_new(BYTES("host"), NULL, &host));
  memset(out, 'x', sizeof out);
  check_writes();
  check_participants();
  check_batches();
  check_shared_map();
  check_changes();
  check_news();
  check_snapshots();
  check_files();
  check_warnings();

  // No output was written, nothing has changed, and the host is still usable.
  CHECK(len == 77 && number == 77 && flag == 77);
  for (size_t i = 0; i < sizeof out; i++) CHECK(out[i] == 'x');
  OK(plasmid_host_max_version(host, BYTES("host"), &number));
  CHECK(number == 0);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), &number));
  CHECK(number == 1);
  plasmid_host_free(host);
  return 0;
}
