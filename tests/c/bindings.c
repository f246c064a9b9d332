// The functions under "Bindings for other languages".

#define _POSIX_C_SOURCE 200809L

#include "nodes.h"

static char out[1 << 17];
static size_t len;
static plasmid_bytes *bytes;

// Copy `bytes` to `out` as a string, and free them. `status` is that of their creation.
static const char *take(plasmid_status status) {
  plasmid_slice slice;
  OK(status);
  OK(plasmid_bytes_data(bytes, &slice));
  CHECK(slice.data != NULL && slice.len < sizeof out);
  memcpy(out, slice.data, len = slice.len);
  out[len] = 0;
  plasmid_bytes_free(bytes);
  return out;
}

static int says(const void *handle, plasmid_status status, const char *words) {
  return strstr(take(plasmid_error_text(handle, status, &bytes)), words) != NULL;
}

static int is_running(plasmid_host *host) {
  const plasmid_status status = plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL);
  CHECK(status == PLASMID_OK || status == PLASMID_CLOSED);
  return status == PLASMID_OK;
}

static void the_last_owner_closes_the_node(void) {
  plasmid_node *node = start("a", cluster_config());
  plasmid_host *plain = host_of(node), *owner = NULL;
  plasmid_changes *changes = NULL, *failed = NULL;
  OK(plasmid_node_owning_host(node, &owner));
  OK(plasmid_host_changes(owner, NULL, &changes));
  CHECK(plasmid_host_changes_with(owner, NULL, 1, NULL, 0, NULL, 0, 0, &failed) != PLASMID_OK);
  plasmid_node_free(node);
  CHECK(is_running(owner));
  plasmid_host_free(owner);
  CHECK(is_running(plain));
  // Neither a plain host nor a failed handle is an owner.
  plasmid_changes_free(changes);
  CHECK(!is_running(plain));
  plasmid_changes_free(failed);
  plasmid_host_free(plain);
}

static void closing_does_not_wait_for_owners(void) {
  plasmid_node *node = start("a", cluster_config());
  plasmid_host *owner = NULL;
  OK(plasmid_node_owning_host(node, &owner));
  OK(plasmid_node_close(node));
  CHECK(!is_running(owner));
  plasmid_node_free(node);
  plasmid_host_free(owner);
}

static void every_handle_has_error_texts(void) {
  plasmid_config *config = cluster_config();
  plasmid_host *host = NULL;
  OK(plasmid_host_new(BYTES("a"), config, &host));
  CHECK(!*take(plasmid_error_text(host, PLASMID_LIMIT, &bytes)));

  // This text is longer than the usual buffer of the `_error` functions.
  char name[2000] = {0};
  memset(name, 'n', sizeof name - 1);
  plasmid_node *node = start("b", cluster_config()), *failed = NULL;
  uint64_t value = 0;
  CHECK(says(node, plasmid_node_counter(node, PLASMID_TEXT(name), &value), name));
  CHECK(says(config, plasmid_config_set_text(config, BYTES("colour"), BYTES("1")), "colour"));
  const plasmid_status status = plasmid_node_new(NULL, 0, config, &failed);
  CHECK(says(failed, status, "colour"));
  CHECK(says(host, plasmid_host_set(host, NULL, 1, NULL, 0, NULL), "key is NULL"));

  // These handles have no `_error` function.
  plasmid_changes *changes = NULL;
  plasmid_news *news = NULL;
  plasmid_receipt *receipt = NULL;
  OK(plasmid_host_changes(host, NULL, &changes));
  OK(plasmid_news_new(host, &news));
  OK(plasmid_receipt_new(host, 0, 2, &receipt));
  CHECK(says(changes, plasmid_changes_next(changes, NULL), "change is NULL"));
  CHECK(says(news, plasmid_news_fd(news, NULL), "fd is NULL"));
  CHECK(says(receipt, plasmid_receipt_wait(receipt, 0), "but 2 must have"));

  plasmid_receipt_free(receipt);
  plasmid_news_free(news);
  plasmid_changes_free(changes);
  plasmid_node_free(failed);
  plasmid_node_free(node);
  plasmid_host_free(host);
  plasmid_config_free(config);
}

// Read all changes, and return their keys as one string. This frees the reader.
static const char *keys_of(plasmid_changes *changes) {
  static char keys[64];
  plasmid_change change;
  for (*keys = 0; plasmid_changes_next(changes, &change) == PLASMID_OK;)
    if (change.key.data) strncat(keys, change.key.data, change.key.len);
  OK(plasmid_changes_cursor(changes, out, sizeof out, &len));
  plasmid_changes_free(changes);
  return keys;
}

static void options_of_a_reader_can_be_arguments(void) {
  plasmid_host *host = NULL;
  plasmid_changes *changes = NULL;
  OK(plasmid_host_new(BYTES("a"), NULL, &host));
  OK(plasmid_host_set(host, BYTES("x1"), BYTES("v"), NULL));
  OK(plasmid_host_set(host, BYTES("y2"), BYTES("v"), NULL));
  OK(plasmid_host_changes_with(host, BYTES("y"), BYTES("a"), NULL, 0, 0, &changes));
  CHECK(strcmp(keys_of(changes), "y2") == 0);
  OK(plasmid_host_changes_with(host, NULL, 0, BYTES("b"), NULL, 0, 0, &changes));
  CHECK(strcmp(keys_of(changes), "") == 0);
  OK(plasmid_host_changes_with(host, NULL, 0, NULL, 0, NULL, 0, 1, &changes));
  CHECK(strcmp(keys_of(changes), "x1y2") == 0);
  OK(plasmid_host_set(host, BYTES("z3"), BYTES("v"), NULL));
  OK(plasmid_host_changes_with(host, NULL, 0, NULL, 0, out, len, 0, &changes));
  CHECK(strcmp(keys_of(changes), "z3") == 0);
  plasmid_host_free(host);
}

static plasmid_status send_message(plasmid_host *from, plasmid_host *to) {
  OK(plasmid_host_initiate(from, out, sizeof out, &len));
  return plasmid_host_receive(to, out, len, NULL, 0, &len, NULL);
}

static void secrets_can_be_one_text(void) {
  enum { CHARS = PLASMID_SECRET_CHARS };
  char both[2 * CHARS + 1];
  OK(plasmid_new_secret(both, CHARS, &len));
  both[CHARS] = ',';
  OK(plasmid_new_secret(both + CHARS + 1, CHARS, &len));
  plasmid_host *a = NULL, *b = NULL;
  OK(plasmid_host_new(BYTES("a"), NULL, &a));
  OK(plasmid_host_new(BYTES("b"), NULL, &b));
  OK(plasmid_host_set_secrets_text(a, both, sizeof both));
  CHECK_STATUS(PLASMID_UNSEALED, send_message(b, a));
  OK(plasmid_host_set_secrets_text(b, both + CHARS + 1, CHARS));
  CHECK_STATUS(PLASMID_UNKNOWN_SECRET, send_message(a, b));
  CHECK(says(a, plasmid_host_set_secrets_text(a, both, sizeof both - 1), "secret 2 is invalid"));
  OK(send_message(b, a));
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static void values_have_any_length(void) {
  static char value[100000];
  for (size_t i = 0; i < sizeof value; i++) value[i] = (char)(i % 127);
  plasmid_host *host = NULL;
  OK(plasmid_host_new(BYTES("a"), NULL, &host));
  OK(plasmid_host_tick(host, 1700000000000));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get_bytes(host, BYTES("k"), &bytes));
  plasmid_bytes_free(bytes);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_shared_get_bytes(host, BYTES("k"), &bytes));
  plasmid_bytes_free(bytes);

  OK(plasmid_host_set(host, BYTES("k"), value, sizeof value, NULL));
  OK(plasmid_shared_set(host, BYTES("k"), value + 1, sizeof value - 1, NULL));
  take(plasmid_host_get_bytes(host, BYTES("k"), &bytes));
  CHECK(len == sizeof value && memcmp(out, value, len) == 0);
  take(plasmid_shared_get_bytes(host, BYTES("k"), &bytes));
  CHECK(len == sizeof value - 1 && memcmp(out, value + 1, len) == 0);
  OK(plasmid_host_set(host, BYTES("k"), NULL, 0, NULL));
  take(plasmid_host_get_bytes(host, BYTES("k"), &bytes));
  CHECK(len == 0);
  plasmid_host_free(host);
}

static void texts_of_a_node_have_any_length(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_add_seed(config, BYTES("file:/dev/null/missing")));
  plasmid_node *node = start("a", config);
  uint64_t last = 0;
  while (!strstr(take(plasmid_node_problems_bytes(node, &bytes)), "/dev/null/missing"))
    take(plasmid_node_event_bytes(node, last, TIMEOUT_MS, &bytes, &last));
  CHECK(out[len - 1] == '\n');
  CHECK(strstr(take(plasmid_node_event_bytes(node, 0, TIMEOUT_MS, &bytes, &last)), "missing"));
  CHECK(last == 1);
  CHECK(*take(plasmid_node_report_bytes(node, &bytes)) == '{');
  CHECK(strstr(take(plasmid_node_metrics_bytes(node, &bytes)), "\nplasmid_keys{"));
  // Closing would wait two seconds for the seed.
  OK(plasmid_node_leave(node, 0));
  plasmid_node_free(node);
}

int main(void) {
  the_last_owner_closes_the_node();
  closing_does_not_wait_for_owners();
  every_handle_has_error_texts();
  options_of_a_reader_can_be_arguments();
  secrets_can_be_one_text();
  values_have_any_length();
  texts_of_a_node_have_any_length();
  return 0;
}
