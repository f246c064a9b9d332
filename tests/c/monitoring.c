// Counters, metrics and problems, and the values of the members that are alive.

#include "nodes.h"

static char out[8192];
static size_t len;

// Call a function that copies a text of the node, and return the text with a NUL.
static const char *text_of(const plasmid_node *node,
                           plasmid_status (*copy)(const plasmid_node *, void *, size_t, size_t *)) {
  OK(copy(node, out, sizeof out - 1, &len));
  out[len] = 0;
  return out;
}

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
  CHECK(strstr(text_of(node, plasmid_node_metrics), "\nplasmid_keys{map=\"shared\"} 2\n") != NULL);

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

static void each_problem_is_a_line(void) {
  // Nothing listens on ports 1 and 2, so each seed causes an event and a problem.
  plasmid_config *config = cluster_config();
  OK(plasmid_config_add_seed(config, BYTES("127.0.0.1:1")));
  OK(plasmid_config_add_seed(config, BYTES("127.0.0.1:2")));
  plasmid_node *node = start("a", config);
  uint64_t number = 0;
  while (!strstr(text_of(node, plasmid_node_problems), ":1 ") || !strstr(out, ":2 "))
    OK(plasmid_node_event(node, number, TIMEOUT_MS, out, sizeof out, &len, &number));
  CHECK(out[len - 1] == '\n' && strchr(out, '\n') < &out[len - 1]);
  plasmid_node_free(node);
}

// Return the ids in an iterator as one string, and free the iterator. Each id has one letter.
static const char *ids_of(plasmid_values *values) {
  plasmid_value value;
  for (len = 0; plasmid_values_next(values, &value) == PLASMID_OK; len++) {
    CHECK(SLICE_IS("17", value.value));
    out[len] = *value.participant.data;
  }
  out[len] = 0;
  plasmid_values_free(values);
  return out;
}

// Wait until `host` has noticed that a member has stopped.
static void wait_for_stop(plasmid_host *host) {
  plasmid_news *news = NULL;
  plasmid_changes *changes = NULL;
  OK(plasmid_news_new(host, &news));
  OK(plasmid_host_changes(host, NULL, &changes));
  plasmid_change change = {0};
  while (change.kind != PLASMID_CHANGE_STOP)
    if (plasmid_changes_next(changes, &change) != PLASMID_OK)
      OK(plasmid_news_wait(news, TIMEOUT_MS));
  plasmid_news_free(news);
  plasmid_changes_free(changes);
}

static void a_stopped_member_is_not_alive(const char *dir) {
  CHECK(snprintf(out, sizeof out, "%s/state", dir) < (int)sizeof out);
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_path(config, PLASMID_TEXT(out)));
  plasmid_node *a = start("a", cluster_config()), *b = start("b", config);
  plasmid_host *host_a = host_of(a), *host_b = host_of(b);
  OK(plasmid_host_set(host_a, BYTES("load"), BYTES("17"), NULL));
  OK(plasmid_host_set(host_b, BYTES("load"), BYTES("17"), NULL));
  OK(plasmid_node_wait_joined(a, TIMEOUT_MS));
  OK(plasmid_node_wait_joined(b, TIMEOUT_MS));
  OK(plasmid_node_close(b));
  wait_for_stop(host_a);

  plasmid_values *values = NULL;
  OK(plasmid_host_get_from_all(host_a, BYTES("load"), &values));
  CHECK(strcmp(ids_of(values), "ab") == 0);
  OK(plasmid_host_get_from_alive(host_a, BYTES("load"), &values));
  CHECK(strcmp(ids_of(values), "a") == 0);
  CHECK(counter_of(a, "members_stopped") == 1);
  plasmid_host_free(host_a);
  plasmid_host_free(host_b);
  plasmid_node_free(a);
  plasmid_node_free(b);
}

int main(int argc, char **argv) {
  CHECK(argc == 2);
  counters_have_names();
  each_problem_is_a_line();
  a_stopped_member_is_not_alive(argv[1]);
  return 0;
}
