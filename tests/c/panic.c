// A panic in the library is returned as PLASMID_INTERNAL, and poisons the handle and its host. This
// test needs a library built with the feature `forced-panic`.

#include "arguments.h"

PLASMID_API plasmid_status plasmid_host_force_panic(plasmid_host *host);
PLASMID_API plasmid_status plasmid_stream_force_panic(plasmid_stream *stream);

#define INTERNAL(call) CHECK_STATUS(PLASMID_INTERNAL, call)

static char out[4096];
static size_t len = 77;

static void check_unusable_host(plasmid_host *host) {
  uint64_t version = 77;
  INTERNAL(plasmid_host_set(host, BYTES("k"), BYTES("v"), &version));
  INTERNAL(plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
  INTERNAL(plasmid_shared_set(host, BYTES("k"), BYTES("v"), &version));
  INTERNAL(plasmid_shared_get(host, BYTES("k"), out, sizeof out, &len));
  INTERNAL(plasmid_host_initiate(host, out, sizeof out, &len));
  INTERNAL(plasmid_host_receive(host, BYTES("m"), out, sizeof out, &len, NULL));
  INTERNAL(plasmid_host_max_version(host, BYTES("a"), &version));
  INTERNAL(plasmid_host_max_message_bytes(host, &version));
  FAILS_WITH(PLASMID_INTERNAL, stream, plasmid_stream_new(host, 1, &created));
  FAILS_WITH(PLASMID_INTERNAL, exchange, plasmid_exchange_new(host, 1, &created));
  FAILS_WITH(PLASMID_INTERNAL, entries,
             plasmid_host_entries(host, BYTES("a"), PLASMID_BY_KEY, &created));
  FAILS_WITH(PLASMID_INTERNAL, batch, plasmid_batch_new(host, &created));
  FAILS_WITH(PLASMID_INTERNAL, changes, plasmid_host_changes(host, NULL, &created));
  FAILS_WITH(PLASMID_INTERNAL, bytes, plasmid_host_snapshot(host, &created));
  FAILS_WITH(PLASMID_INTERNAL, news, plasmid_news_new(host, &created));
  INTERNAL(plasmid_host_wait_seen(host, 0, 0, 0));
  INTERNAL(plasmid_host_tick(host, 1));
  CHECK(version == 77 && len == 77);

  // The error text can still be read.
  char text[256];
  size_t length = 0;
  OK(plasmid_host_error(host, PLASMID_INTERNAL, text, sizeof text, &length));
  CHECK(length > 0);
}

int main(void) {
  plasmid_host *host = NULL, *other = NULL, *third = NULL;
  plasmid_stream *stream = NULL, *bystander = NULL;
  OK(plasmid_host_new(BYTES("a"), NULL, &host));
  OK(plasmid_host_new(BYTES("b"), NULL, &other));
  OK(plasmid_host_new(BYTES("c"), NULL, &third));
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_stream_new(host, 1, &bystander));
  OK(plasmid_stream_new(other, 1, &stream));
  plasmid_entries *entries = NULL;
  OK(plasmid_host_entries(host, BYTES("a"), PLASMID_BY_KEY, &entries));
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(host, &batch));

  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_force_panic(NULL));
  INTERNAL(plasmid_host_force_panic(host));
  check_unusable_host(host);
  // Streams and commits fail with a poisoned host. Iterators still work, because they hold a copy.
  INTERNAL(plasmid_stream_transmit(bystander, out, sizeof out, &len));
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  INTERNAL(plasmid_batch_commit(batch, NULL));
  plasmid_entry entry;
  OK(plasmid_entries_next(entries, &entry));
  CHECK(SLICE_IS("k", entry.key) && SLICE_IS("v", entry.value) && entry.version == 1);

  // A panic in a stream call poisons both the stream and its host.
  INTERNAL(plasmid_stream_force_panic(stream));
  uint64_t rounds = 77;
  uint32_t flag = 77;
  INTERNAL(plasmid_stream_rounds(stream, &rounds));
  INTERNAL(plasmid_stream_is_finished(stream, &flag));
  INTERNAL(plasmid_stream_gossip(stream));
  INTERNAL(plasmid_stream_set_mode(stream, PLASMID_PULL));
  INTERNAL(plasmid_stream_receive(stream, NULL, 0));
  CHECK(rounds == 77 && flag == 77);
  check_unusable_host(other);

  // The other hosts of the process are still usable.
  uint64_t version = 0;
  OK(plasmid_host_set(third, BYTES("k"), BYTES("v"), &version));
  CHECK(version == 1);

  plasmid_host_free(host);
  plasmid_host_free(other);
  plasmid_host_free(third);
  plasmid_stream_free(stream);
  plasmid_stream_free(bystander);
  plasmid_entries_free(entries);
  plasmid_batch_free(batch);
  return 0;
}
