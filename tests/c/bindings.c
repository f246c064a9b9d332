// The functions under "Bindings for other languages".

#define _POSIX_C_SOURCE 200809L

#include "arguments.h"
#include "hosts.h"
#include "nodes.h"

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
  plasmid_host *host = new_host("a", config);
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

static int has_limit(const void *handle, const char *name, uint64_t value, uint64_t max) {
  plasmid_slice found_name;
  uint64_t found_value = 0;
  uint64_t found_max = 0;
  OK(plasmid_error_limit(handle, &found_name, &found_value, &found_max));
  return found_name.len == strlen(name) && memcmp(found_name.data, name, found_name.len) == 0 &&
         found_value == value && found_max == max;
}

static void errors_have_their_limits(void) {
  static char long_text[2000];
  plasmid_host *host = new_host("a", NULL);
  CHECK(plasmid_error_limit(host, NULL, NULL, NULL) == PLASMID_NOT_FOUND);

  CHECK(plasmid_host_set(host, long_text, sizeof long_text, NULL, 0, NULL) == PLASMID_LIMIT);
  CHECK(has_limit(host, "key_bytes", 2000, 1024));
  // An error with another status keeps the limit, and a later limit replaces it.
  CHECK(plasmid_host_set(host, NULL, 1, NULL, 0, NULL) == PLASMID_INVALID_ARGUMENT);
  OK(plasmid_error_limit(host, NULL, NULL, NULL));
  CHECK(plasmid_host_set(host, BYTES(""), NULL, 0, NULL) == PLASMID_LIMIT);
  CHECK(has_limit(host, "key_bytes", 0, 1));

  plasmid_host *failed = NULL;
  CHECK(plasmid_host_new(long_text, 129, NULL, &failed) == PLASMID_LIMIT);
  CHECK(has_limit(failed, "id_bytes", 129, 128));
  plasmid_host_free(failed);
  plasmid_host_free(host);
}

static void values_have_any_length(void) {
  static char value[100000];
  for (size_t i = 0; i < sizeof value; i++) value[i] = (char)(i % 127);
  plasmid_host *host = new_host("a", NULL);
  OK(plasmid_host_tick(host, 1700000000000));
  FAILS_WITH(PLASMID_NOT_FOUND, bytes, plasmid_host_get_bytes(host, BYTES("k"), &created));
  FAILS_WITH(PLASMID_NOT_FOUND, bytes, plasmid_shared_get_bytes(host, BYTES("k"), &created));

  OK(plasmid_host_set(host, BYTES("k"), value, sizeof value, NULL));
  OK(plasmid_shared_set(host, BYTES("k"), value + 1, sizeof value - 1, NULL));
  const char *copy = take(plasmid_host_get_bytes(host, BYTES("k"), &bytes));
  CHECK(len == sizeof value && memcmp(copy, value, len) == 0);
  copy = take(plasmid_shared_get_bytes(host, BYTES("k"), &bytes));
  CHECK(len == sizeof value - 1 && memcmp(copy, value + 1, len) == 0);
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
  const char *problems;
  while (!strstr(problems = take(plasmid_node_problems_bytes(node, &bytes)), "/dev/null/missing"))
    take(plasmid_node_event_bytes(node, last, TIMEOUT_MS, &bytes, &last));
  CHECK(problems[len - 1] == '\n');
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
  errors_have_their_limits();
  values_have_any_length();
  texts_of_a_node_have_any_length();
  return 0;
}
