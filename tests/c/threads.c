// Threads can share a host. A stream or a batch is for one thread at a time, and a concurrent call
// returns PLASMID_BUSY.

#include <pthread.h>
#include <stdatomic.h>

#include "check.h"

enum { THREADS = 8, WRITES = 200, CALLS = 2000 };

static plasmid_host *shared, *other;

// Thread body: write to `shared`, read the value back, and run a round with `other`.
static void *write_and_gossip(void *argument) {
  const int number = *(const int *)argument;
  char message[4096];
  for (int i = 0; i < WRITES; i++) {
    char key[32], value[32], read[32];
    const int key_len = snprintf(key, sizeof key, "thread %d", number);
    const int value_len = snprintf(value, sizeof value, "write %d", i);
    size_t len = 0;
    uint64_t version = 0;
    OK(plasmid_host_set(shared, key, (size_t)key_len, value, (size_t)value_len, &version));
    OK(plasmid_host_get(shared, key, (size_t)key_len, read, sizeof read, &len));
    CHECK(len == (size_t)value_len && memcmp(read, value, len) == 0);

    OK(plasmid_host_initiate(shared, message, sizeof message, &len));
    OK(plasmid_host_receive(other, message, len, message, sizeof message, &len, NULL));
    OK(plasmid_host_receive(shared, message, len, message, sizeof message, &len, NULL));
    OK(plasmid_host_receive(other, message, len, NULL, 0, &len, NULL));
  }
  return NULL;
}

static void a_host_serves_many_threads(void) {
  // Disable compaction, which also consumes versions, so that the version equals the number of
  // writes.
  plasmid_config *config = new_config();
  OK(plasmid_config_set_auto_compact(config, 0));
  OK(plasmid_host_new(BYTES("shared"), config, &shared));
  OK(plasmid_host_new(BYTES("other"), config, &other));
  plasmid_config_free(config);
  pthread_t threads[THREADS];
  int numbers[THREADS];
  for (int i = 0; i < THREADS; i++) {
    numbers[i] = i;
    CHECK(pthread_create(&threads[i], NULL, write_and_gossip, &numbers[i]) == 0);
  }
  for (int i = 0; i < THREADS; i++) CHECK(pthread_join(threads[i], NULL) == 0);

  // Each write has a version of its own, and the other host holds all of them after one more round.
  uint64_t version = 0, there = 0;
  OK(plasmid_host_max_version(shared, BYTES("shared"), &version));
  CHECK(version == THREADS * WRITES);
  static char message[1 << 20];
  size_t len = 0;
  OK(plasmid_host_initiate(other, message, sizeof message, &len));
  OK(plasmid_host_receive(shared, message, len, message, sizeof message, &len, NULL));
  OK(plasmid_host_receive(other, message, len, NULL, 0, &len, NULL));
  OK(plasmid_host_max_version(other, BYTES("shared"), &there));
  CHECK(there == version);
  plasmid_host_free(shared);
  plasmid_host_free(other);
}

static plasmid_stream *stream;
static atomic_int should_stop;

static void *keep_the_host_busy(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    plasmid_entries *entries = NULL;
    OK(plasmid_host_entries(shared, BYTES("shared"), PLASMID_BY_VERSION, &entries));
    plasmid_entries_free(entries);
  }
  return NULL;
}

// Use the stream at the same time as the main thread.
static void *use_the_stream(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    char out[64];
    size_t len = 0;
    const plasmid_status status = plasmid_stream_transmit(stream, out, sizeof out, &len);
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  return NULL;
}

static void a_stream_serves_one_thread_at_a_time(void) {
  OK(plasmid_host_new(BYTES("shared"), NULL, &shared));
  for (int i = 0; i < 20000; i++)
    OK(plasmid_host_set(shared, &i, sizeof i, BYTES("some value"), NULL));
  OK(plasmid_stream_new(shared, 0, &stream));
  atomic_store(&should_stop, 0);
  pthread_t host_user, stream_user;
  CHECK(pthread_create(&host_user, NULL, keep_the_host_busy, NULL) == 0);
  CHECK(pthread_create(&stream_user, NULL, use_the_stream, NULL) == 0);

  uint64_t rounds = 77;
  for (int i = 0; i < CALLS; i++) {
    const plasmid_status status = plasmid_stream_rounds(stream, &rounds);
    CHECK(status == PLASMID_OK ? rounds == 0 : status == PLASMID_BUSY && rounds == 77);
    rounds = 77;
  }
  atomic_store(&should_stop, 1);
  CHECK(pthread_join(host_user, NULL) == 0);
  CHECK(pthread_join(stream_user, NULL) == 0);

  // With the other threads stopped, the stream is no longer busy.
  OK(plasmid_stream_rounds(stream, &rounds));
  CHECK(rounds == 0);
  plasmid_host_free(shared);
  plasmid_stream_free(stream);
}

static plasmid_batch *batch;

// Use the batch at the same time as the main thread.
static void *use_the_batch(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) {
    const plasmid_status status = plasmid_batch_commit(batch, NULL);
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  return NULL;
}

static void a_batch_serves_one_thread_at_a_time(void) {
  OK(plasmid_host_new(BYTES("shared"), NULL, &shared));
  for (int i = 0; i < 20000; i++)
    OK(plasmid_host_set(shared, &i, sizeof i, BYTES("some value"), NULL));
  OK(plasmid_batch_new(shared, &batch));
  atomic_store(&should_stop, 0);
  pthread_t host_user, batch_user;
  CHECK(pthread_create(&host_user, NULL, keep_the_host_busy, NULL) == 0);
  CHECK(pthread_create(&batch_user, NULL, use_the_batch, NULL) == 0);
  for (int i = 0; i < CALLS; i++) {
    const plasmid_status status = plasmid_batch_set(batch, BYTES("k"), BYTES("v"));
    CHECK(status == PLASMID_OK || status == PLASMID_BUSY);
  }
  atomic_store(&should_stop, 1);
  CHECK(pthread_join(host_user, NULL) == 0);
  CHECK(pthread_join(batch_user, NULL) == 0);
  OK(plasmid_batch_commit(batch, NULL));
  plasmid_batch_free(batch);
  plasmid_host_free(shared);
}

enum { PEERS = 200, KEYS = 100, READERS = 4 };

static plasmid_host *newcomer;
static atomic_long reads;

// While the host receives large messages, readers see whole batches, iterators are consistent, and
// a thread reads what it has written.
static void *read_during_the_round(void *argument) {
  const int number = *(const int *)argument;
  uint64_t last = 0;
  for (uint32_t i = 0; !atomic_load(&should_stop); i++) {
    char out[64];
    size_t len = 0;
    uint64_t version = 0;
    if (number == 0) {
      // A thread reads what it has written.
      OK(plasmid_host_set(newcomer, BYTES("mine"), &i, sizeof i, &version));
      CHECK(version > last);
      last = version;
      OK(plasmid_host_get(newcomer, BYTES("mine"), out, sizeof out, &len));
      CHECK(len == sizeof i && memcmp(out, &i, len) == 0);
    } else {
      const int peer = (int)(i % PEERS);
      plasmid_entries *entries = NULL;
      const plasmid_status status =
          plasmid_host_entries(newcomer, &peer, sizeof peer, PLASMID_BY_KEY, &entries);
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
    size_t len = 0;
    plasmid_host *to = peer;
    OK(plasmid_host_initiate(holder, message, sizeof message, &len));
    while (len > 0) {
      OK(plasmid_host_receive(to, message, len, message, sizeof message, &len, NULL));
      to = to == peer ? holder : peer;
    }
  }
  plasmid_host_free(peer);
}

static void threads_read_and_write_during_a_round(void) {
  static char message[4 << 20];
  OK(plasmid_host_new(BYTES("holder"), NULL, &other));
  for (int number = 0; number < PEERS; number++) write_pairs(number, other);
  OK(plasmid_host_new(BYTES("newcomer"), NULL, &newcomer));
  atomic_store(&should_stop, 0);
  pthread_t threads[READERS];
  int numbers[READERS];
  for (int i = 0; i < READERS; i++) {
    numbers[i] = i;
    CHECK(pthread_create(&threads[i], NULL, read_during_the_round, &numbers[i]) == 0);
  }
  while (atomic_load(&reads) < READERS) {
  }
  size_t len = 0;
  OK(plasmid_host_initiate(newcomer, message, sizeof message, &len));
  OK(plasmid_host_receive(other, message, len, message, sizeof message, &len, NULL));
  OK(plasmid_host_receive(newcomer, message, len, message, sizeof message, &len, NULL));
  atomic_store(&should_stop, 1);
  for (int i = 0; i < READERS; i++) CHECK(pthread_join(threads[i], NULL) == 0);
  for (int number = 0; number < PEERS; number++) {
    size_t count = 0;
    OK(plasmid_host_key_count(newcomer, &number, sizeof number, &count));
    CHECK(count == KEYS);
  }
  uint64_t skipped = 77;
  OK(plasmid_host_skipped(newcomer, &skipped));
  CHECK(skipped == 0);
  plasmid_host_free(newcomer);
  plasmid_host_free(other);
}

int main(void) {
  threads_read_and_write_during_a_round();
  a_host_serves_many_threads();
  a_stream_serves_one_thread_at_a_time();
  a_batch_serves_one_thread_at_a_time();
  return 0;
}
