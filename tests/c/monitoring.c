// The counters and the metrics of a node.

#include "nodes.h"

static char out[8192];
static size_t len;

static uint64_t counter_of(const plasmid_node *node, const char *name) {
  uint64_t value = 77;
  OK(plasmid_node_counter(node, PLASMID_TEXT(name), &value));
  return value;
}

static void counters_have_names(void) {
  plasmid_node *node = start("a", cluster_config());
  plasmid_host *host = host_of(node);
  OK(plasmid_shared_set(host, BYTES("x"), BYTES("1"), NULL));
  OK(plasmid_shared_set(host, BYTES("y"), BYTES("2"), NULL));
  CHECK(counter_of(node, "shared_keys") == 2 && counter_of(node, "members_alive") == 1);
  OK(plasmid_node_metrics(node, out, sizeof out - 1, &len));
  out[len] = 0;
  CHECK(strstr(out, "\nplasmid_keys{map=\"shared\"} 2\n") != NULL);

  // The list has one counter for each series of the metrics.
  size_t series = 0, listed = 0, shared_keys = 0;
  for (const char *at = out; (at = strstr(at, "\nplasmid_")) != NULL; at++) series++;
  plasmid_counters *counters = NULL;
  plasmid_counter counter;
  OK(plasmid_node_counters(node, &counters));
  for (; plasmid_counters_next(counters, &counter) == PLASMID_OK; listed++)
    if (SLICE_IS("shared_keys", counter.name)) shared_keys = counter.value;
  CHECK(listed == series && shared_keys == 2);
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_counters_next(counters, &counter));
  plasmid_counters_free(counters);

  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_node_counter(node, BYTES("members"), &counter.value));
  OK(plasmid_node_error(node, PLASMID_NOT_FOUND, out, sizeof out - 1, &len));
  out[len] = 0;
  CHECK(strstr(out, "\"members\"") != NULL && strstr(out, "members_alive, ") != NULL);
  plasmid_host_free(host);
  plasmid_node_free(node);
}

int main(void) {
  counters_have_names();
  return 0;
}
