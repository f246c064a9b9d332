// With pushes, `_transmit` delivers a write without a round.

#include "hosts.h"

static const char SECRET[] = "0707070707070707070707070707070707070707070707070707070707070707";

typedef struct {
  plasmid_host *a, *b;
  plasmid_stream *stream;
  plasmid_exchange *exchange;
} Pair;

// Create two hosts, and the ends of a connection from `a` to `b`.
static Pair pair_of(const plasmid_config *config) {
  Pair pair = {host_of("a", config), host_of("b", config), NULL, NULL};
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
static Pair pushing(const plasmid_config *config, uint32_t mode) {
  const Pair pair = pair_of(config);
  // Setting the mode afterwards must keep the pushes.
  OK(plasmid_stream_enable_push(pair.stream));
  OK(plasmid_stream_set_mode(pair.stream, mode));
  OK(plasmid_exchange_enable_push(pair.exchange));
  run_round(pair);
  return pair;
}

static void write_on_both(Pair pair) {
  OK(plasmid_host_set(pair.a, BYTES("k"), BYTES("of a"), NULL));
  OK(plasmid_host_set(pair.b, BYTES("k"), BYTES("of b"), NULL));
}

static void writes_flow_in_both_directions(const plasmid_config *config) {
  const Pair pair = pushing(config, PLASMID_PUSH_PULL);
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

static void an_initiator_that_pulls_only_receives(void) {
  const Pair pair = pushing(NULL, PLASMID_PULL);
  write_on_both(pair);
  pump(pair);
  CHECK(version_of(pair.a, "b") == 1 && version_of(pair.b, "a") == 0);
  free_pair(pair);
}

static void pushes_wait_until_both_ends_have_them(int is_initiator_first) {
  const Pair pair = pair_of(NULL);
  OK(plasmid_stream_set_mode(pair.stream, PLASMID_PUSH_PULL));
  OK(is_initiator_first ? plasmid_stream_enable_push(pair.stream)
                        : plasmid_exchange_enable_push(pair.exchange));
  run_round(pair);
  write_on_both(pair);
  CHECK(pump(pair) == 0);
  run_round(pair);
  CHECK(version_of(pair.a, "b") == 1 && version_of(pair.b, "a") == 1);

  OK(is_initiator_first ? plasmid_exchange_enable_push(pair.exchange)
                        : plasmid_stream_enable_push(pair.stream));
  run_round(pair);
  write_on_both(pair);
  pump(pair);
  CHECK(version_of(pair.a, "b") == 2 && version_of(pair.b, "a") == 2 && rounds_of(pair) == 3);
  free_pair(pair);
}

static void a_large_value_starts_a_round(void) {
  static char value[200000];
  const Pair pair = pushing(NULL, PLASMID_PUSH_PULL);
  OK(plasmid_host_set(pair.a, BYTES("large"), value, sizeof value, NULL));
  pump(pair);
  CHECK(version_of(pair.b, "a") == 1 && rounds_of(pair) == 2);
  OK(plasmid_host_set(pair.b, BYTES("large"), value, sizeof value, NULL));
  pump(pair);
  CHECK(version_of(pair.a, "b") == 1 && rounds_of(pair) == 3);
  free_pair(pair);
}

static void a_slow_connection_skips_replaced_values(void) {
  const Pair pair = pushing(NULL, PLASMID_PUSH_PULL);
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

static void a_follower_changes_nothing(const char *id) {
  Pair pair = {host_of(id, NULL), host_of("b", NULL), NULL, NULL};
  uint64_t generation = 0, number = 0;
  OK(plasmid_host_generation(pair.b, &generation));
  // Only a twin with a higher generation could displace the host.
  while (number <= generation) OK(plasmid_host_renew(pair.a, &number));
  write_on_both(pair);
  OK(plasmid_shared_set(pair.a, BYTES("x"), BYTES("1"), NULL));
  OK(plasmid_stream_new(pair.a, 0, &pair.stream));
  OK(plasmid_stream_set_mode(pair.stream, PLASMID_PUSH_PULL));
  OK(plasmid_stream_enable_push(pair.stream));
  OK(plasmid_exchange_new_read_only(pair.b, 0, &pair.exchange));
  OK(plasmid_exchange_enable_push(pair.exchange));

  if (strcmp(id, "b") == 0) {
    OK(plasmid_stream_gossip(pair.stream));
    OK(plasmid_stream_transmit(pair.stream, out, sizeof out, &len));
    CHECK(plasmid_exchange_receive(pair.exchange, out, len) != PLASMID_OK);
  } else {
    run_round(pair);
    write_on_both(pair);
    pump(pair);
    CHECK(version_of(pair.a, "b") == 2 && rounds_of(pair) == 1);
    // This round would acknowledge the writes.
    run_round(pair);
  }

  OK(plasmid_host_get(pair.b, BYTES("k"), out, sizeof out, &len));
  CHECK(IS("of b", out, len));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_get(pair.b, BYTES("x"), out, sizeof out, &len));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_max_version(pair.b, BYTES("a"), &number));
  OK(plasmid_host_generation(pair.b, &number));
  CHECK(number == generation);
  OK(plasmid_host_acked_by(pair.b, 1, &number));
  CHECK(number == 0);
  OK(plasmid_host_conflicts(pair.b, &number));
  CHECK(number == 0);
  free_pair(pair);
}

static void a_closed_host_is_refused(void) {
  const Pair pair = pair_of(NULL);
  OK(plasmid_host_close(pair.a));
  OK(plasmid_host_close(pair.b));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_stream_enable_push(pair.stream));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_exchange_enable_push(pair.exchange));
  free_pair(pair);
}

int main(void) {
  (void)exchange;
  plasmid_config *sealed = NULL;
  OK(plasmid_config_new(&sealed));
  OK(plasmid_config_add_secret(sealed, BYTES(SECRET)));
  writes_flow_in_both_directions(NULL);
  writes_flow_in_both_directions(sealed);
  plasmid_config_free(sealed);
  an_initiator_that_pulls_only_receives();
  pushes_wait_until_both_ends_have_them(0);
  pushes_wait_until_both_ends_have_them(1);
  a_large_value_starts_a_round();
  a_slow_connection_skips_replaced_values();
  a_follower_changes_nothing("a");
  a_follower_changes_nothing("b");
  a_closed_host_is_refused();
  return 0;
}
