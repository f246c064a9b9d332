// Nodes: closing, options and monitoring.

#include "arguments.h"
#include "hosts.h"
#include "nodes.h"

static void a_node_describes_its_cluster_and_closes(void) {
  plasmid_node *a = start("a", cluster_config()), *b = start("b", cluster_config());
  plasmid_host *host_a = host_of(a), *host_b = host_of(b);
  OK(plasmid_node_wait_joined(a, TIMEOUT_MS));
  OK(plasmid_node_wait_joined(b, TIMEOUT_MS));
  OK(plasmid_host_wait_seen(host_b, 0, 1, TIMEOUT_MS));
  OK(plasmid_node_address(b, out, sizeof out, &len));
  CHECK(len > 10 && memcmp(out, "127.0.0.1:", 10) == 0);

  // The struct can gain fields, so the library fills only the size that the program passes.
  plasmid_stats stats = {0};
  OK(plasmid_node_stats(a, &stats, sizeof stats.peers));
  CHECK(stats.rounds == 0);
  OK(plasmid_node_stats(a, &stats, sizeof stats));
  CHECK(stats.rounds > 0 && stats.bytes_in > 0 && stats.bytes_out > 0);

  OK(plasmid_node_report(a, out, sizeof out - 1, &len));
  out[len] = 0;
  CHECK(strstr(out, "{\"id\":\"a\",") == out && strstr(out, "\"rounds\":") != NULL);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_node_report(a, out, 10, &len));
  CHECK(len > 100);

  // The host of a closed node remains readable.
  OK(plasmid_shared_set(host_a, BYTES("last"), BYTES("words"), NULL));
  OK(plasmid_node_close(a));
  OK(plasmid_node_close(a));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_node_wait_joined(a, TIMEOUT_MS));
  plasmid_node_free(a);
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_set(host_a, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_shared_get(host_a, BYTES("last"), out, sizeof out, &len));
  plasmid_host_free(host_a);
  plasmid_host_free(host_b);
  plasmid_node_free(b);
}

// Unlike a plain host, a node keeps no history unless the program enables it.
static void a_node_has_defaults_of_its_own(void) {
  const char *const values[] = {"1", "2", "3"};
  for (uint32_t history = 0; history < 2; history++) {
    plasmid_config *config = cluster_config();
    if (history) OK(plasmid_config_set_history(config, 1));
    plasmid_node *node = start("a", config);
    plasmid_host *host = host_of(node);
    for (int i = 0; i < 3; i++)
      OK(plasmid_host_set(host, BYTES("k"), values[i], 1, NULL));
    plasmid_entries *entries = NULL;
    plasmid_entry entry;
    uint32_t count = 0;
    OK(plasmid_host_history(host, BYTES("a"), BYTES("k"), &entries));
    while (plasmid_entries_next(entries, &entry) == PLASMID_OK) count++;
    CHECK(count == (history ? 3 : 1));
    plasmid_entries_free(entries);
    plasmid_host_free(host);
    plasmid_node_free(node);
  }
}

// Invalid addresses prevent a node from starting, and the error text gives the reason.
static void wrong_options(void) {
  const struct {
    const char *seed, *listen, *advertise, *word;
    plasmid_status status;
  } wrong[] = {
      {"no address!", NULL, NULL, "no address", PLASMID_ADDRESS},
      {"10.0.0.7", NULL, NULL, "secret", PLASMID_ADDRESS},
      {NULL, "192.0.2.1:7527", NULL, "this machine", PLASMID_ADDRESS},
      {NULL, NULL, "a name", "advertise", PLASMID_ADDRESS},
      {"\xff", NULL, NULL, "UTF-8", PLASMID_INVALID_ARGUMENT},
  };
  for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
    plasmid_config *config = cluster_config();
    if (wrong[i].seed) plasmid_config_add_seed(config, PLASMID_TEXT(wrong[i].seed));
    if (wrong[i].listen) OK(plasmid_config_set_listen(config, PLASMID_TEXT(wrong[i].listen)));
    if (wrong[i].advertise)
      OK(plasmid_config_set_advertise(config, PLASMID_TEXT(wrong[i].advertise)));
    plasmid_node *node = NULL;
    CHECK_STATUS(wrong[i].status, plasmid_node_new(NULL, 0, config, &node));
    CHECK(ERROR_HAS(wrong[i].word, node, node, wrong[i].status));

    // A host handle from the failed node returns the same error.
    plasmid_host *host = NULL;
    CHECK_STATUS(wrong[i].status, plasmid_node_host(node, &host));
    CHECK_STATUS(wrong[i].status, plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
    plasmid_host_free(host);
    plasmid_node_free(node);
    plasmid_config_free(config);
  }
}

static void a_node_reports_why_it_is_alone(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_listen(config, NULL, 0));
  plasmid_node *node = start("a", config);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_node_address(node, out, sizeof out, &len));
  CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_node_wait_joined(node, 0));
  OK(plasmid_node_error(node, PLASMID_TIMED_OUT, out, sizeof out, &len));
  CHECK(len > 0);

  // Nothing listens on port 1, so this seed causes an event.
  OK(plasmid_node_join(node, BYTES("127.0.0.1:1")));
  uint64_t number = 0;
  do {
    OK(plasmid_node_event(node, number, TIMEOUT_MS, out, sizeof out - 1, &len, &number));
    out[len] = 0;
  } while (strstr(out, "127.0.0.1:1 ") == NULL);
  CHECK_STATUS(PLASMID_NOT_FOUND,
               plasmid_node_event(node, UINT64_MAX, 0, out, sizeof out, &len, &number));
  CHECK_STATUS(PLASMID_ADDRESS, plasmid_node_join(node, BYTES("no address!")));
  OK(plasmid_node_leave(node, TIMEOUT_MS));
  plasmid_node_free(node);
}

static void a_data_directory_keeps_the_shared_keys(const char *dir) {
  for (uint32_t run = 0; run < 2; run++) {
    plasmid_config *config = cluster_config();
    OK(plasmid_config_set_data_dir(config, dir, strlen(dir)));
    FAILS(host, plasmid_host_new(BYTES("a"), config, &created));
    plasmid_node *node = start("a", config);
    uint32_t has_state = 7;
    OK(plasmid_node_wait_ready(node, TIMEOUT_MS, &has_state));
    CHECK(has_state == run);
    plasmid_host *host = host_of(node);
    if (run == 0) OK(plasmid_shared_set(host, BYTES("flag"), BYTES("on"), NULL));
    OK(plasmid_shared_get(host, BYTES("flag"), out, sizeof out, &len));
    plasmid_host_free(host);
    plasmid_node_free(node);
  }
}

int main(int argc, char **argv) {
  CHECK(argc == 2);
  a_node_describes_its_cluster_and_closes();
  a_node_has_defaults_of_its_own();
  wrong_options();
  a_node_reports_why_it_is_alone();
  a_data_directory_keeps_the_shared_keys(argv[1]);
  return 0;
}
