// The counters, the metrics and the printed events of a node.

#define _POSIX_C_SOURCE 200809L

#include <fcntl.h>
#include <poll.h>

#include "nodes.h"
#include "printed.h"

static char out[65536];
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
  CHECK(ERROR_HAS("\"members\"", node, node, PLASMID_NOT_FOUND) && strstr(out, "members_alive, "));
  plasmid_host_free(host);

  // Closing the node warns of its two writes, and only once.
  begin_capture();
  plasmid_node_free(node);
  const char *warning = strstr(end_capture(), "2 shared writes");
  CHECK(warning && !strstr(warning + 1, "2 shared writes"));
}

// Add a seed that cannot be read, and wait until the node's report has an event about it.
static void cause_event(plasmid_node *node, const char *file) {
  snprintf(out, sizeof out, "file:%s", file);
  OK(plasmid_node_join(node, PLASMID_TEXT(out)));
  do {
    poll(NULL, 0, 1);
    OK(plasmid_node_report(node, out, sizeof out - 1, &len));
    out[len] = 0;
  } while (!strstr(strstr(out, "\"events\""), file));
}

static void a_node_prints_until_the_program_takes_an_event(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_keep_events(config));
  plasmid_node *node = start("a", cluster_config()), *keeping = start("b", config);
  uint64_t number;
  begin_capture();
  cause_event(node, "/dev/null/first");
  cause_event(node, "/dev/null/second");
  OK(plasmid_node_event(node, 0, 0, out, sizeof out, &len, &number));
  cause_event(node, "/dev/null/kept");
  cause_event(keeping, "/dev/null/kept");
  const char *text = end_capture();
  CHECK(strstr(text, "/first") && strstr(text, "/second") && !strstr(text, "/kept"));
  plasmid_node_free(node);
  plasmid_node_free(keeping);
}

static void a_full_pipe_only_delays_an_event(void) {
  plasmid_node *node = start("a", cluster_config());
  begin_capture();
  fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK);
  while (write(STDERR_FILENO, out, sizeof out) > 0) continue;
  fcntl(STDERR_FILENO, F_SETFL, 0);
  cause_event(node, "/dev/null/first");

  // Replace the full pipe in one step, so that the node prints nothing in between.
  const int real_stderr = original_stderr;
  begin_capture();
  original_stderr = real_stderr;
  cause_event(node, "/dev/null/second");
  CHECK(strstr(end_capture(), "/first"));
  plasmid_node_free(node);
}

// All descriptors of the library have this flag, and one can replace a closed standard error.
static void a_descriptor_that_closes_on_exec_gets_no_event(void) {
  plasmid_node *node = start("a", cluster_config());
  begin_capture();
  fcntl(STDERR_FILENO, F_SETFD, FD_CLOEXEC);
  cause_event(node, "/dev/null/first");
  CHECK(!strstr(end_capture(), "/first"));
  plasmid_node_free(node);
}

int main(void) {
  counters_have_names();
  a_node_prints_until_the_program_takes_an_event();
  a_full_pipe_only_delays_an_event();
  a_descriptor_that_closes_on_exec_gets_no_event();
  return 0;
}
