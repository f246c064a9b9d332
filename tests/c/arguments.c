// Calls functions with NULL and other invalid arguments. Each call must return
// PLASMID_INVALID_ARGUMENT (`_free` does nothing), and write no output except a new handle. The
// handle that was passed in stays usable, unless it is a config, whose errors are sticky.
// arguments_of_nodes.c and arguments_of_state.c cover the remaining functions.

#include "arguments.h"

static plasmid_config *config;
static plasmid_host *host, *peer;
static plasmid_stream *stream;
static plasmid_exchange *exchange;
static char out[1024];
static size_t len = 77;
static uint64_t number = 77;

static void versions_and_names(void) {
  char version[32];
  snprintf(version, sizeof version, "%d.%d.%d", PLASMID_VERSION_MAJOR, PLASMID_VERSION_MINOR,
           PLASMID_VERSION_PATCH);
  CHECK(strcmp(plasmid_version(), version) == 0);
  CHECK(PLASMID_VERSION_NUMBER ==
        (PLASMID_VERSION_MAJOR << 16 | PLASMID_VERSION_MINOR << 8 | PLASMID_VERSION_PATCH));
  CHECK(plasmid_abi_version() == PLASMID_ABI_VERSION);

  // These numbers are a part of the ABI, so they must never change.
#define HAS_NUMBER(name, n) CHECK(name == n && strcmp(plasmid_status_name(n), #name) == 0)
  HAS_NUMBER(PLASMID_OK, 0);
  HAS_NUMBER(PLASMID_NOT_FOUND, 1);
  HAS_NUMBER(PLASMID_BUFFER_TOO_SHORT, 2);
  HAS_NUMBER(PLASMID_INVALID_ARGUMENT, 3);
  HAS_NUMBER(PLASMID_MALFORMED, 4);
  HAS_NUMBER(PLASMID_LIMIT, 5);
  HAS_NUMBER(PLASMID_BUSY, 6);
  HAS_NUMBER(PLASMID_FOREIGN, 7);
  HAS_NUMBER(PLASMID_CONFLICT, 8);
  HAS_NUMBER(PLASMID_INTERNAL, 9);
  HAS_NUMBER(PLASMID_STORE, 10);
  HAS_NUMBER(PLASMID_LEFT, 11);
  HAS_NUMBER(PLASMID_CLOSED, 12);
  HAS_NUMBER(PLASMID_IN_USE, 13);
  HAS_NUMBER(PLASMID_UNSEALED, 14);
  HAS_NUMBER(PLASMID_UNKNOWN_SECRET, 15);
  HAS_NUMBER(PLASMID_TIMED_OUT, 16);
  HAS_NUMBER(PLASMID_ADDRESS, 17);
  HAS_NUMBER(PLASMID_UNCONFIRMED, 18);
  CHECK(strcmp(plasmid_status_name(19), "unknown status") == 0);
  CHECK(strcmp(plasmid_status_name(-1), "unknown status") == 0);
  CHECK(strcmp(plasmid_status_name(INT32_MAX), "unknown status") == 0);
}

static void check_configs(void) {
  INVALID(plasmid_config_new(NULL));
  plasmid_config_free(NULL);
  INVALID(plasmid_config_set_ordering(NULL, 0));
  INVALID(plasmid_config_set_ordering(config, 2));
  INVALID(plasmid_config_set_digests(NULL, 0));
  INVALID(plasmid_config_set_digests(config, 3));
  INVALID(plasmid_config_set_history(NULL, 0));
  INVALID(plasmid_config_set_history(config, 2));
  INVALID(plasmid_config_set_compression(NULL, 0));
  INVALID(plasmid_config_set_compression(config, 2));
  INVALID(plasmid_config_set_pad_datagrams(NULL, 0));
  INVALID(plasmid_config_set_pad_datagrams(config, 2));
  INVALID(plasmid_config_set_auto_compact(NULL, 0));
  INVALID(plasmid_config_set_auto_compact(config, 2));
  INVALID(plasmid_config_set_tombstone_age_ms(NULL, 1));
  INVALID(plasmid_config_set_evict_after_ms(NULL, 1));
  INVALID(plasmid_config_set_generation_ahead_ms(NULL, 1));
  INVALID(plasmid_config_set_seed(NULL, 1));
  INVALID(plasmid_config_set_nonce(NULL, 1));
  INVALID(plasmid_config_set_generation(NULL, 1));
  INVALID(plasmid_config_set_cluster(NULL, BYTES("c")));
  INVALID(plasmid_config_set_cluster(config, NULL, 1));
  INVALID(plasmid_config_set_cluster(config, "c", TOO_LONG));
  INVALID(plasmid_config_set_max_key_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_value_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_message_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_participants(NULL, 1));
  INVALID(plasmid_config_set_max_keys_per_participant(NULL, 1));
  INVALID(plasmid_config_set_max_participant_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_state_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_departed(NULL, 1));
  INVALID(plasmid_config_set_max_fragment_bytes(NULL, 1));
  INVALID(plasmid_config_set_max_shared_keys(NULL, 1));
  INVALID(plasmid_config_set_max_change_records(NULL, 1));

  INVALID(plasmid_config_set(NULL, BYTES("seed"), 1));
  INVALID(plasmid_config_set(config, NULL, 4, 1));
  INVALID(plasmid_config_set(config, "seed", TOO_LONG, 1));
  INVALID(plasmid_config_set(config, BYTES("no option"), 1));
  INVALID(plasmid_config_set(config, BYTES("history"), 2));

  INVALID(plasmid_config_error(NULL, PLASMID_LIMIT, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_config_error, config, PLASMID_LIMIT);
}

static void check_secrets(void) {
  const plasmid_slice too_long = {"s", TOO_LONG}, null = {NULL, 32};
  INVALID(plasmid_config_add_secret(NULL, out, 32));
  INVALID(plasmid_config_add_secret(config, NULL, 32));
  INVALID(plasmid_config_add_secret(config, out, TOO_LONG));
  INVALID(plasmid_config_add_secret(config, out, 31));
  INVALID(plasmid_config_set_accept_unsealed(NULL, 0));
  INVALID(plasmid_config_set_accept_unsealed(config, 2));
  INVALID(plasmid_host_set_secrets(NULL, NULL, 0));
  INVALID(plasmid_host_set_secrets(host, NULL, 1));
  INVALID(plasmid_host_set_secrets(host, &null, SIZE_MAX));
  INVALID(plasmid_host_set_secrets(host, &null, 1));
  INVALID(plasmid_host_set_secrets(host, &too_long, 1));
  INVALID(plasmid_host_refused_messages(NULL, PLASMID_MALFORMED, &number));
  INVALID(plasmid_host_refused_messages(host, PLASMID_OK, &number));
  INVALID(plasmid_host_refused_messages(host, PLASMID_MALFORMED, NULL));
  INVALID(plasmid_new_secret(NULL, 1, &len));
  INVALID(plasmid_new_secret(out, TOO_LONG, &len));
  INVALID(plasmid_new_secret(out, sizeof out, NULL));
}

// Limits are validated when a host is created, not by the setter. The error text names the limit.
static void limits_out_of_range(void) {
  typedef plasmid_status (*setter)(plasmid_config *, uint64_t);
  const struct {
    setter set;
    uint64_t wrong;
    const char *name;
  } limits[] = {
      {plasmid_config_set_max_key_bytes, 0, "key_bytes"},
      {plasmid_config_set_max_key_bytes, UINT64_MAX, "key_bytes"},
      {plasmid_config_set_max_value_bytes, UINT64_MAX, "value_bytes"},
      {plasmid_config_set_max_message_bytes, 511, "message_bytes"},
      {plasmid_config_set_max_message_bytes, UINT64_MAX, "message_bytes"},
      {plasmid_config_set_max_participants, 0, "participants"},
      {plasmid_config_set_max_keys_per_participant, 0, "keys_per_participant"},
      {plasmid_config_set_max_participant_bytes, UINT64_MAX, "participant_bytes"},
      {plasmid_config_set_max_departed, UINT64_MAX, "departed"},
      {plasmid_config_set_max_change_records, UINT64_MAX, "change_records"},
      {plasmid_config_set_generation, UINT64_MAX, "generation"},
  };
  for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
    plasmid_config *odd = new_config();
    plasmid_host *created = NULL;
    OK(limits[i].set(odd, limits[i].wrong));
    CHECK_STATUS(PLASMID_LIMIT, plasmid_host_new(BYTES("h"), odd, &created));
    CHECK(ERROR_HAS(limits[i].name, host, created, PLASMID_LIMIT));
    plasmid_host_free(created);
    plasmid_config_free(odd);
  }
}

static void check_hosts(void) {
  char id[129] = {0};
  FAILS(host, plasmid_host_new(NULL, 1, NULL, &created));
  FAILS(host, plasmid_host_new("h", TOO_LONG, NULL, &created));
  FAILS_WITH(PLASMID_LIMIT, host, plasmid_host_new(NULL, 0, NULL, &created));
  FAILS_WITH(PLASMID_LIMIT, host, plasmid_host_new(id, 129, NULL, &created));
  INVALID(plasmid_host_new(BYTES("h"), NULL, NULL));
  INVALID(plasmid_host_new(BYTES("h"), config, NULL));
  plasmid_host_free(NULL);

  INVALID(plasmid_host_error(NULL, PLASMID_LIMIT, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_host_error, host, PLASMID_LIMIT);

  INVALID(plasmid_host_set(NULL, BYTES("k"), BYTES("v"), &number));
  INVALID(plasmid_host_set(host, NULL, 1, BYTES("v"), &number));
  INVALID(plasmid_host_set(host, BYTES("k"), NULL, 1, &number));
  INVALID(plasmid_host_set(host, "k", TOO_LONG, BYTES("v"), &number));
  INVALID(plasmid_host_set(host, BYTES("k"), "v", TOO_LONG, &number));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_set(host, NULL, 0, BYTES("v"), &number));

  INVALID(plasmid_host_get(NULL, BYTES("k"), out, sizeof out, &len));
  INVALID(plasmid_host_get(host, NULL, 1, out, sizeof out, &len));
  INVALID(plasmid_host_get(host, "k", TOO_LONG, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_host_get, host, BYTES("k"));

  INVALID(plasmid_host_get_from(NULL, BYTES("p"), BYTES("k"), out, sizeof out, &len));
  INVALID(plasmid_host_get_from(host, NULL, 1, BYTES("k"), out, sizeof out, &len));
  INVALID(plasmid_host_get_from(host, BYTES("p"), NULL, 1, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_host_get_from, host, BYTES("host"), BYTES("k"));

  INVALID(plasmid_host_max_version(NULL, BYTES("p"), &number));
  INVALID(plasmid_host_max_version(host, NULL, 1, &number));
  INVALID(plasmid_host_max_version(host, BYTES("host"), NULL));
  INVALID(plasmid_host_key_count(NULL, BYTES("p"), &len));
  INVALID(plasmid_host_key_count(host, NULL, 1, &len));
  INVALID(plasmid_host_key_count(host, BYTES("host"), NULL));
  INVALID(plasmid_host_id(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_host_id, host);
  INVALID(plasmid_host_generation(NULL, &number));
  INVALID(plasmid_host_generation(host, NULL));
  INVALID(plasmid_host_max_message_bytes(NULL, &number));
  INVALID(plasmid_host_max_message_bytes(host, NULL));
  INVALID(plasmid_host_room_needed(NULL, &len));
  INVALID(plasmid_host_room_needed(host, NULL));
  INVALID(plasmid_host_write_delay(NULL, &number));
  INVALID(plasmid_host_write_delay(host, NULL));
  INVALID(plasmid_host_conflicts(NULL, &number));
  INVALID(plasmid_host_conflicts(host, NULL));
  INVALID(plasmid_host_skipped(NULL, &number));
  INVALID(plasmid_host_skipped(host, NULL));
  INVALID(plasmid_host_forgotten(NULL, &number));
  INVALID(plasmid_host_forgotten(host, NULL));

  uint32_t flag = 77;
  INVALID(plasmid_host_initiate(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_host_initiate, host);
  INVALID(plasmid_host_receive(NULL, BYTES("m"), out, sizeof out, &len, NULL));
  INVALID(plasmid_host_receive(host, NULL, 1, out, sizeof out, &len, NULL));
  INVALID(plasmid_host_receive(host, "m", TOO_LONG, out, sizeof out, &len, NULL));
#define RECEIVE(...) plasmid_host_receive(__VA_ARGS__, &flag)
  WRONG_BUFFERS(RECEIVE, host, BYTES("m"));
  CHECK_STATUS(PLASMID_MALFORMED, RECEIVE(host, BYTES("m"), out, sizeof out, &len));
  CHECK(flag == 77);
}

static void check_iterators(void) {
  FAILS(participants, plasmid_host_participants(NULL, PLASMID_PARTICIPANT_ANY, &created));
  FAILS(participants, plasmid_host_participants(host, 4, &created));
  INVALID(plasmid_host_participants(host, PLASMID_PARTICIPANT_ANY, NULL));
  plasmid_participants *participants = NULL;
  OK(plasmid_host_participants(host, PLASMID_PARTICIPANT_ANY, &participants));
  plasmid_participant next;
  INVALID(plasmid_participants_next(NULL, &next));
  INVALID(plasmid_participants_next(participants, NULL));
  plasmid_participants_free(participants);
  plasmid_participants_free(NULL);

  FAILS(values, plasmid_host_get_from_all(NULL, BYTES("k"), &created));
  FAILS(values, plasmid_host_get_from_all(host, NULL, 1, &created));
  FAILS(values, plasmid_host_get_from_all(host, "k", TOO_LONG, &created));
  INVALID(plasmid_host_get_from_all(host, BYTES("k"), NULL));
  plasmid_values *values = NULL;
  OK(plasmid_host_get_from_all(host, BYTES("k"), &values));
  plasmid_value value;
  INVALID(plasmid_values_next(NULL, &value));
  INVALID(plasmid_values_next(values, NULL));
  plasmid_values_free(values);
  plasmid_values_free(NULL);

  FAILS(entries, plasmid_host_entries(NULL, BYTES("host"), PLASMID_BY_KEY, &created));
  FAILS(entries, plasmid_host_entries(host, NULL, 1, PLASMID_BY_KEY, &created));
  FAILS(entries, plasmid_host_entries(host, BYTES("host"), 2, &created));
  INVALID(plasmid_host_entries(host, BYTES("host"), PLASMID_BY_KEY, NULL));
  FAILS(entries, plasmid_host_history(NULL, BYTES("host"), BYTES("k"), &created));
  FAILS(entries, plasmid_host_history(host, NULL, 1, BYTES("k"), &created));
  FAILS(entries, plasmid_host_history(host, BYTES("host"), NULL, 1, &created));
  INVALID(plasmid_host_history(host, BYTES("host"), BYTES("k"), NULL));
  plasmid_entries *entries = NULL;
  OK(plasmid_host_entries(host, BYTES("host"), PLASMID_BY_KEY, &entries));
  plasmid_entry entry;
  INVALID(plasmid_entries_next(NULL, &entry));
  INVALID(plasmid_entries_next(entries, NULL));
  plasmid_entries_free(entries);
  plasmid_entries_free(NULL);
}

static void check_streams(void) {
  uint32_t flag = 77;
  FAILS(stream, plasmid_stream_new(NULL, 1, &created));
  FAILS(stream, plasmid_stream_new(host, 2, &created));
  INVALID(plasmid_stream_new(host, 1, NULL));
  plasmid_stream_free(NULL);
  INVALID(plasmid_stream_set_mode(NULL, PLASMID_PULL));
  INVALID(plasmid_stream_set_mode(stream, 2));
  INVALID(plasmid_stream_gossip(NULL));
  INVALID(plasmid_stream_enable_push(NULL));
  INVALID(plasmid_stream_enable_push(stream));
  INVALID(plasmid_stream_receive(NULL, BYTES("m")));
  INVALID(plasmid_stream_receive(stream, NULL, 1));
  INVALID(plasmid_stream_receive(stream, "m", TOO_LONG));
  INVALID(plasmid_stream_transmit(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_stream_transmit, stream);
  INVALID(plasmid_stream_is_finished(NULL, &flag));
  INVALID(plasmid_stream_is_finished(stream, NULL));
  INVALID(plasmid_stream_rounds(NULL, &number));
  INVALID(plasmid_stream_rounds(stream, NULL));
  INVALID(plasmid_stream_error(NULL, PLASMID_BUSY, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_stream_error, stream, PLASMID_BUSY);

  FAILS(exchange, plasmid_exchange_new(NULL, 1, &created));
  FAILS(exchange, plasmid_exchange_new(host, 2, &created));
  INVALID(plasmid_exchange_new(host, 1, NULL));
  FAILS(exchange, plasmid_exchange_new_read_only(NULL, 1, &created));
  FAILS(exchange, plasmid_exchange_new_read_only(host, 2, &created));
  INVALID(plasmid_exchange_new_read_only(host, 1, NULL));
  plasmid_exchange_free(NULL);
  INVALID(plasmid_exchange_enable_push(NULL));
  INVALID(plasmid_exchange_enable_push(exchange));
  INVALID(plasmid_exchange_receive(NULL, BYTES("m")));
  INVALID(plasmid_exchange_receive(exchange, NULL, 1));
  INVALID(plasmid_exchange_receive(exchange, "m", TOO_LONG));
  INVALID(plasmid_exchange_transmit(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_exchange_transmit, exchange);
  INVALID(plasmid_exchange_is_finished(NULL, &flag));
  INVALID(plasmid_exchange_is_finished(exchange, NULL));
  INVALID(plasmid_exchange_rounds(NULL, &number));
  INVALID(plasmid_exchange_rounds(exchange, NULL));
  INVALID(plasmid_exchange_error(NULL, PLASMID_BUSY, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_exchange_error, exchange, PLASMID_BUSY);
  CHECK(flag == 77);
}

int main(void) {
  versions_and_names();
  OK(plasmid_config_new(&config));
  OK(plasmid_host_new(BYTES("host"), config, &host));
  OK(plasmid_stream_new(host, 1, &stream));
  OK(plasmid_host_new(BYTES("peer"), NULL, &peer));
  OK(plasmid_exchange_new(peer, 1, &exchange));
  memset(out, 'x', sizeof out);

  check_configs();
  check_secrets();
  check_hosts();
  check_iterators();
  check_streams();

  // No output was written, nothing has changed, and every handle is still usable.
  CHECK(len == 77 && number == 77);
  for (size_t i = 0; i < sizeof out; i++) CHECK(out[i] == 'x');
  OK(plasmid_host_max_version(host, BYTES("host"), &number));
  CHECK(number == 0);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), &number));
  CHECK(number == 1);
  OK(plasmid_stream_transmit(stream, out, sizeof out, &len));
  OK(plasmid_exchange_receive(exchange, out, len));

  limits_out_of_range();

  plasmid_host_free(host);
  plasmid_host_free(peer);
  plasmid_config_free(config);
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
  return 0;
}
