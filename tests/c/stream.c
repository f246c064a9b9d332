// Streams and exchanges: ownership, modes, pushes and errors.

#include "fixture.h"

static plasmid_stream *stream_of(plasmid_host *host, uint32_t is_one_round, uint32_t mode) {
  plasmid_stream *stream = NULL;
  OK(plasmid_stream_new(host, is_one_round, &stream));
  OK(plasmid_stream_set_mode(stream, mode));
  return stream;
}

static plasmid_exchange *exchange_of(plasmid_host *host, uint32_t is_one_round) {
  plasmid_exchange *exchange = NULL;
  OK(plasmid_exchange_new(host, is_one_round, &exchange));
  return exchange;
}

static int is_finished(const plasmid_stream *stream) {
  uint32_t flag = 77;
  OK(plasmid_stream_is_finished(stream, &flag));
  CHECK(flag <= 1);
  return (int)flag;
}

static uint64_t rounds(const plasmid_stream *stream, const plasmid_exchange *exchange) {
  uint64_t of_stream = 77, of_exchange = 78;
  OK(plasmid_stream_rounds(stream, &of_stream));
  OK(plasmid_exchange_rounds(exchange, &of_exchange));
  CHECK(of_stream == of_exchange);
  return of_stream;
}

// Both ends of a stream still work after both hosts were freed.
static void streams_can_outlive_their_hosts(void) {
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  plasmid_stream *stream = stream_of(a, 1, PLASMID_PUSH_PULL);
  plasmid_exchange *exchange = exchange_of(b, 1);
  free_early(&b);
  free_early(&a);
  transfer(stream, exchange);
  CHECK(is_finished(stream) && rounds(stream, exchange) == 1);
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
}

static void the_mode_is_set_first(void) {
  plasmid_stream *stream = stream_of(a, 0, PLASMID_PUSH_PULL);
  OK(plasmid_stream_set_mode(stream, PLASMID_PULL));
  OK(plasmid_stream_gossip(stream));
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_stream_set_mode(stream, PLASMID_PUSH_PULL));
  OK(plasmid_stream_transmit(stream, NULL, 0, &len));
  CHECK(len == 0);
  OK(plasmid_stream_transmit(stream, out, sizeof out, &len));
  CHECK(len > 0);
  plasmid_stream_free(stream);
}

static void pushes_survive_a_new_mode_but_need_an_open_host(void) {
  plasmid_stream *stream = stream_of(a, 0, PLASMID_PULL);
  plasmid_exchange *exchange = exchange_of(b, 0);
  OK(plasmid_stream_enable_push(stream));
  OK(plasmid_stream_set_mode(stream, PLASMID_PUSH_PULL));
  OK(plasmid_exchange_enable_push(exchange));
  OK(plasmid_stream_gossip(stream));
  transfer(stream, exchange);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  transfer(stream, exchange);
  OK(plasmid_host_get_from(b, BYTES("a"), BYTES("k"), out, sizeof out, &len));
  CHECK(rounds(stream, exchange) == 1);

  OK(plasmid_host_close(a));
  OK(plasmid_host_close(b));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_stream_enable_push(stream));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_exchange_enable_push(exchange));
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
}

static void an_error_is_final(void) {
  // The stream has not started a round, so any incoming message is a protocol error.
  plasmid_stream *silent = stream_of(a, 0, PLASMID_PULL);
  CHECK_STATUS(PLASMID_MALFORMED, plasmid_stream_receive(silent, BYTES("\1\0\1x")));
  OK(plasmid_stream_error(silent, PLASMID_MALFORMED, out, sizeof out, &len));
  CHECK(len > 0);
  // Only `_receive` returns the error again, even for 0 bytes.
  CHECK_STATUS(PLASMID_MALFORMED, plasmid_stream_receive(silent, NULL, 0));
  OK(plasmid_stream_gossip(silent));
  OK(plasmid_stream_transmit(silent, out, sizeof out, &len));
  CHECK(len == 0 && !is_finished(silent));
  plasmid_stream_free(silent);
}

int main(void) {
  run(streams_can_outlive_their_hosts);
  run(the_mode_is_set_first);
  run(pushes_survive_a_new_mode_but_need_an_open_host);
  run(an_error_is_final);
  return 0;
}
