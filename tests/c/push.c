// With pushes, `_transmit` delivers a write without a round.

#include "hosts.h"

typedef struct {
  plasmid_host *a, *b;
  plasmid_stream *stream;
  plasmid_exchange *exchange;
} Pair;

// Create two hosts, and the ends of a connection from `a` to `b`.
static Pair pair_of(void) {
  Pair pair = {host_of("a", NULL), host_of("b", NULL), NULL, NULL};
  OK(plasmid_stream_new(pair.a, 0, &pair.stream));
  OK(plasmid_exchange_new(pair.b, 0, &pair.exchange));
  return pair;
}

static void free_pair(Pair pair) {
  plasmid_stream_free(pair.stream);
  plasmid_exchange_free(pair.exchange);
  plasmid_host_free(pair.a);
  plasmid_host_free(pair.b);
}

// Move bytes until neither end has any. Returns their number.
static size_t pump(Pair pair) {
  size_t total = 0, before;
  do {
    before = total;
    OK(plasmid_stream_transmit(pair.stream, out, sizeof out, &len));
    OK(plasmid_exchange_receive(pair.exchange, out, len));
    total += len;
    OK(plasmid_exchange_transmit(pair.exchange, out, sizeof out, &len));
    OK(plasmid_stream_receive(pair.stream, out, len));
    total += len;
  } while (total > before);
  return total;
}

static void run_round(Pair pair) {
  OK(plasmid_stream_gossip(pair.stream));
  pump(pair);
}

static uint64_t rounds_of(Pair pair) {
  uint64_t rounds = 0;
  OK(plasmid_stream_rounds(pair.stream, &rounds));
  return rounds;
}

// Create a pair that has pushes, and has completed its first round.
static Pair pushing(void) {
  const Pair pair = pair_of();
  // Setting the mode afterwards must keep the pushes.
  OK(plasmid_stream_enable_push(pair.stream));
  OK(plasmid_stream_set_mode(pair.stream, PLASMID_PUSH_PULL));
  OK(plasmid_exchange_enable_push(pair.exchange));
  run_round(pair);
  return pair;
}

static void write_on_both(Pair pair) {
  OK(plasmid_host_set(pair.a, BYTES("k"), BYTES("of a"), NULL));
  OK(plasmid_host_set(pair.b, BYTES("k"), BYTES("of b"), NULL));
}

static void writes_flow_in_both_directions(void) {
  const Pair pair = pushing();
  write_on_both(pair);
  OK(plasmid_shared_set(pair.a, BYTES("x"), BYTES("1"), NULL));
  OK(plasmid_shared_set(pair.b, BYTES("y"), BYTES("2"), NULL));
  pump(pair);
  CHECK(version_of(pair.a, "b") == 1 && version_of(pair.b, "a") == 1);
  OK(plasmid_shared_get(pair.b, BYTES("x"), out, sizeof out, &len));
  CHECK(IS("1", out, len));
  OK(plasmid_shared_get(pair.a, BYTES("y"), out, sizeof out, &len));
  CHECK(IS("2", out, len));
  CHECK(rounds_of(pair) == 1 && pump(pair) == 0);
  free_pair(pair);
}

static void a_slow_connection_skips_replaced_values(void) {
  const Pair pair = pushing();
  for (int count = 0; count < 1000; count++) {
    OK(plasmid_shared_set(pair.b, BYTES("k"), &count, sizeof count, NULL));
    // The connection has room for one byte after every tenth write.
    OK(plasmid_exchange_transmit(pair.exchange, out, count % 10 == 0, &len));
    OK(plasmid_stream_receive(pair.stream, out, len));
  }
  CHECK(pump(pair) < 500 && rounds_of(pair) == 1);
  int last = 0;
  OK(plasmid_shared_get(pair.a, BYTES("k"), &last, sizeof last, &len));
  CHECK(last == 999);
  free_pair(pair);
}

static void a_follower_changes_nothing(void) {
  Pair pair = pair_of();
  plasmid_exchange_free(pair.exchange);
  OK(plasmid_exchange_new_read_only(pair.b, 0, &pair.exchange));
  OK(plasmid_stream_set_mode(pair.stream, PLASMID_PUSH_PULL));
  write_on_both(pair);
  run_round(pair);
  CHECK(version_of(pair.a, "b") == 1 && version_of(pair.b, "a") == 0);
  free_pair(pair);
}

static void a_closed_host_is_refused(void) {
  const Pair pair = pair_of();
  OK(plasmid_host_close(pair.a));
  OK(plasmid_host_close(pair.b));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_stream_enable_push(pair.stream));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_exchange_enable_push(pair.exchange));
  free_pair(pair);
}

int main(void) {
  (void)exchange;
  writes_flow_in_both_directions();
  a_slow_connection_skips_replaced_values();
  a_follower_changes_nothing();
  a_closed_host_is_refused();
  return 0;
}
