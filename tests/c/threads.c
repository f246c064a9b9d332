// Threads can share a host. A stream or a batch is for one thread at a time, and a concurrent call
// returns PLASMID_BUSY.

#include "fixture.h"
#include "thread_group.h"

enum { THREADS = 8, WRITES = 200, CALLS = 2000 };

// Move all updates to `to`, in one large message.
static void pull(plasmid_host *to, plasmid_host *from) {
  static char message[4 << 20];
  OK(plasmid_host_initiate(to, message, sizeof message, &len));
  OK(plasmid_host_receive(from, message, len, message, sizeof message, &len, NULL));
  OK(plasmid_host_receive(to, message, len, message, sizeof message, &len, NULL));
}

// Thread body: write to `a`, read the value back, and run a round with `b`.
static void *write_and_gossip(void *argument) {
  const int number = (int)(intptr_t)argument;
  char message[4096];
  for (int i = 0; i < WRITES; i++) {
    char key[32], value[32], read[32];
    const int key_len = snprintf(key, sizeof key, "thread %d", number);
    const int value_len = snprintf(value, sizeof value, "write %d", i);
    size_t length = 0;
    uint64_t version = 0;
    OK(plasmid_host_set(a, key, (size_t)key_len, value, (size_t)value_len, &version));
    OK(plasmid_host_get(a, key, (size_t)key_len, read, sizeof read, &length));
    CHECK(length == (size_t)value_len && memcmp(read, value, length) == 0);

    OK(plasmid_host_initiate(a, message, sizeof message, &length));
    OK(plasmid_host_receive(b, message, length, message, sizeof message, &length, NULL));
    OK(plasmid_host_receive(a, message, length, message, sizeof message, &length, NULL));
    OK(plasmid_host_receive(b, message, length, NULL, 0, &length, NULL));
  }
  return NULL;
}

static void a_host_serves_many_threads(void) {
  // Disable compaction, which also consumes versions, so that the version equals the number of
  // writes.
  OK(plasmid_config_set_auto_compact(config, 0));
  recreate(&a, "a");
  recreate(&b, "b");
  start_threads(THREADS, write_and_gossip);
  join_threads();

  // Each write has a version of its own, and the other host holds all of them after one more round.
  pull(b, a);
  CHECK(version_of(a, "a") == THREADS * WRITES && version_of(b, "a") == THREADS * WRITES);
}

static plasmid_stream *stream;
static plasmid_batch *batch;

static void *keep_the_host_busy(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    plasmid_entries *entries = NULL;
    OK(plasmid_host_entries(a, BYTES("a"), PLASMID_BY_VERSION, &entries));
    plasmid_entries_free(entries);
  }
  return NULL;
}

// Use the stream at the same time as the main thread.
static void *use_the_stream(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    char buffer[64];
    size_t length = 0;
    const plasmid_status status = plasmid_stream_transmit(stream, buffer, sizeof buffer, &length);
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  return NULL;
}

// Use the batch at the same time as the main thread.
static void *use_the_batch(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    const plasmid_status status = plasmid_batch_commit(batch, NULL);
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  return NULL;
}

static void a_stream_and_a_batch_serve_one_thread_at_a_time(void) {
  for (int i = 0; i < 20000; i++) OK(plasmid_host_set(a, &i, sizeof i, BYTES("some value"), NULL));
  OK(plasmid_stream_new(a, 0, &stream));
  OK(plasmid_batch_new(a, &batch));
  start_threads(1, keep_the_host_busy);
  start_threads(1, use_the_stream);
  start_threads(1, use_the_batch);
  uint64_t rounds = 77;
  for (int i = 0; i < CALLS; i++) {
    plasmid_status status = plasmid_stream_rounds(stream, &rounds);
    CHECK(status == PLASMID_OK ? rounds == 0 : status == PLASMID_BUSY && rounds == 77);
    rounds = 77;
    status = plasmid_batch_set(batch, BYTES("k"), BYTES("v"));
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  join_threads();

  // With the other threads stopped, neither is busy.
  OK(plasmid_stream_rounds(stream, &rounds));
  CHECK(rounds == 0);
  OK(plasmid_batch_commit(batch, NULL));
  plasmid_stream_free(stream);
  plasmid_batch_free(batch);
}

enum { PEERS = 200, KEYS = 100, READERS = 4 };

static atomic_long reads;

// While the host receives large messages, readers see whole batches, iterators are consistent, and
// a thread reads what it has written.
static void *read_during_the_round(void *argument) {
  const int number = (int)(intptr_t)argument;
  uint64_t last = 0;
  for (uint32_t i = 0; !atomic_load(&should_stop); i++) {
    char buffer[64];
    size_t length = 0;
    uint64_t version = 0;
    if (number == 0) {
      // A thread reads what it has written.
      OK(plasmid_host_set(a, BYTES("mine"), &i, sizeof i, &version));
      CHECK(version > last);
      last = version;
      OK(plasmid_host_get(a, BYTES("mine"), buffer, sizeof buffer, &length));
      CHECK(length == sizeof i && memcmp(buffer, &i, length) == 0);
    } else {
      const int peer = (int)(i % PEERS);
      plasmid_entries *entries = NULL;
      const plasmid_status status =
          plasmid_host_entries(a, &peer, sizeof peer, PLASMID_BY_KEY, &entries);
      CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
      plasmid_entry entry;
      size_t count = 0;
      while (plasmid_entries_next(entries, &entry) == PLASMID_OK) count++;
      plasmid_entries_free(entries);
      // Every participant writes pairs of keys, each pair in one batch.
      CHECK(count % 2 == 0 && count <= KEYS);
    }
    atomic_fetch_add(&reads, 1);
  }
  return NULL;
}

// Create the participant `number`, write pairs of keys in batches, and sync its map to `holder`.
static void write_pairs(int number, plasmid_host *holder) {
  static char message[1 << 16];
  plasmid_host *peer = NULL;
  plasmid_batch *pair = NULL;
  OK(plasmid_host_new(&number, sizeof number, NULL, &peer));
  OK(plasmid_batch_new(peer, &pair));
  for (int key = 0; key < KEYS; key += 2) {
    const int next = key + 1;
    OK(plasmid_batch_set(pair, &key, sizeof key, BYTES("one of a pair of values")));
    OK(plasmid_batch_set(pair, &next, sizeof next, BYTES("the other of the two values")));
    OK(plasmid_batch_commit(pair, NULL));
  }
  plasmid_batch_free(pair);
  // Repeat rounds until all keys have arrived, because they may not fit in one message.
  size_t count = 0;
  while (plasmid_host_key_count(holder, &number, sizeof number, &count) != PLASMID_OK ||
         count < KEYS) {
    size_t length = 0;
    plasmid_host *to = peer;
    OK(plasmid_host_initiate(holder, message, sizeof message, &length));
    while (length > 0) {
      OK(plasmid_host_receive(to, message, length, message, sizeof message, &length, NULL));
      to = to == peer ? holder : peer;
    }
  }
  plasmid_host_free(peer);
}

static void threads_read_and_write_during_a_round(void) {
  for (int number = 0; number < PEERS; number++) write_pairs(number, b);
  start_threads(READERS, read_during_the_round);
  while (atomic_load(&reads) < READERS) continue;
  pull(a, b);
  join_threads();
  for (int number = 0; number < PEERS; number++) {
    size_t count = 0;
    OK(plasmid_host_key_count(a, &number, sizeof number, &count));
    CHECK(count == KEYS);
  }
  uint64_t skipped = 77;
  OK(plasmid_host_skipped(a, &skipped));
  CHECK(skipped == 0);
}

int main(void) {
  run(threads_read_and_write_during_a_round);
  run(a_host_serves_many_threads);
  run(a_stream_and_a_batch_serve_one_thread_at_a_time);
  return 0;
}
