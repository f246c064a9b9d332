// Handles whose creation failed. `_error` returns the error text, `_free` frees the handle, and
// every other function returns the original status.

#include "arguments.h"
#include "hosts.h"

#define LIMIT(call) CHECK_STATUS(PLASMID_LIMIT, call)

// Errors propagate through a chain of handles, so a program can check only the last status.
static void every_call_returns_the_first_error(void) {
  plasmid_host *host;
  plasmid_stream *stream;
  plasmid_exchange *exchange;
  plasmid_batch *batch;
  plasmid_participants *participants;
  plasmid_changes *changes;
  plasmid_participant next;
  plasmid_change change;
  uint64_t number = 77;
  uint32_t flag = 77;
  LIMIT(plasmid_host_new(NULL, 0, NULL, &host));
  CHECK(host != NULL && ERROR_HAS("id_bytes", host, host, PLASMID_LIMIT));
  CHECK(ERROR_HAS("", host, host, PLASMID_CONFLICT) && len == 0);
  LIMIT(plasmid_host_set(host, BYTES("k"), BYTES("v"), &number));
  // The original error takes precedence over the invalid key.
  LIMIT(plasmid_host_set(host, NULL, 1, BYTES("v"), &number));
  LIMIT(plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
  LIMIT(plasmid_shared_set(host, BYTES("k"), BYTES("v"), &number));
  LIMIT(plasmid_shared_get(host, BYTES("k"), out, sizeof out, &len));
  LIMIT(plasmid_host_generation(host, &number));
  LIMIT(plasmid_host_initiate(host, out, sizeof out, &len));
  LIMIT(plasmid_host_tick(host, 1));
  LIMIT(plasmid_host_close(host));

  LIMIT(plasmid_stream_new(host, 1, &stream));
  CHECK(ERROR_HAS("id_bytes", stream, stream, PLASMID_LIMIT));
  LIMIT(plasmid_stream_transmit(stream, out, sizeof out, &len));
  LIMIT(plasmid_stream_is_finished(stream, &flag));
  LIMIT(plasmid_exchange_new(host, 1, &exchange));
  CHECK(ERROR_HAS("id_bytes", exchange, exchange, PLASMID_LIMIT));
  LIMIT(plasmid_exchange_receive(exchange, NULL, 0));
  LIMIT(plasmid_batch_new(host, &batch));
  CHECK(ERROR_HAS("id_bytes", batch, batch, PLASMID_LIMIT));
  LIMIT(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  LIMIT(plasmid_batch_commit(batch, &number));
  LIMIT(plasmid_host_participants(host, PLASMID_PARTICIPANT_ANY, &participants));
  LIMIT(plasmid_participants_next(participants, &next));
  LIMIT(plasmid_host_changes(host, NULL, &changes));
  LIMIT(plasmid_changes_next(changes, &change));
  CHECK(number == 77 && flag == 77);

  plasmid_host_free(host);
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
  plasmid_batch_free(batch);
  plasmid_participants_free(participants);
  plasmid_changes_free(changes);
}

static void the_error_text_names_a_null_host(void) {
  plasmid_stream *stream;
  INVALID(plasmid_stream_new(NULL, 1, &stream));
  CHECK(ERROR_HAS("plasmid_host is NULL", stream, stream, PLASMID_INVALID_ARGUMENT));
  INVALID(plasmid_stream_gossip(stream));
  plasmid_stream_free(stream);
}

static void a_restored_host_has_its_own_error(void) {
  plasmid_host *host;
  CHECK_STATUS(PLASMID_MALFORMED, plasmid_host_restore(BYTES("torn"), NULL, &host));
  CHECK(ERROR_HAS("malformed", host, host, PLASMID_MALFORMED));
  CHECK_STATUS(PLASMID_MALFORMED, plasmid_host_tick(host, 1));
  plasmid_host_free(host);
}

// The program wrongly includes the NUL in the length of the path, and ignores the error. It must
// not get a host that silently runs without a file.
static void config_errors_are_sticky(void) {
  plasmid_config *config = new_config();
  plasmid_host *host;
  (void)plasmid_config_set_path(config, "a.state", sizeof "a.state");
  (void)plasmid_config_set_history(config, 7);
  OK(plasmid_config_set_path(config, NULL, 0));
  INVALID(plasmid_host_new(BYTES("a"), config, &host));
  CHECK(ERROR_HAS("zero byte", host, host, PLASMID_INVALID_ARGUMENT));
  INVALID(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  plasmid_host_free(host);
  FAILS(host, plasmid_host_restore(BYTES("torn"), config, &created));
  plasmid_config_free(config);
}

// The error text for an invalid option lists the valid choices.
static void options_by_name(void) {
  plasmid_config *config = new_config();
  INVALID(plasmid_config_set(config, BYTES("message_byte"), 1000));
  CHECK(ERROR_HAS("message_byte", config, config, PLASMID_INVALID_ARGUMENT));
  CHECK(strstr(out, "history, ordering,") != NULL);
  INVALID(plasmid_config_set(config, BYTES("ordering"), 2));
  CHECK(ERROR_HAS("0 (depth) or 1 (breadth)", config, config, PLASMID_INVALID_ARGUMENT));
  INVALID(plasmid_config_set_ordering(config, 2));
  plasmid_config_free(config);
}

int main(void) {
  every_call_returns_the_first_error();
  the_error_text_names_a_null_host();
  a_restored_host_has_its_own_error();
  config_errors_are_sticky();
  options_by_name();
  return 0;
}
