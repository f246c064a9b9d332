// A node can be used and closed in an atexit handler.

#include <poll.h>

#include "nodes.h"

static plasmid_node *a, *b;
static plasmid_host *host;

static void at_exit(void) {
  char value[8];
  size_t len = 0;
  // The host still accepts a write, and closing `a` sends that write to `b`.
  plasmid_status status = plasmid_shared_set(host, BYTES("last"), BYTES("words"), NULL);
  if (!status) status = plasmid_node_close(a);
  plasmid_node_free(a);
  plasmid_host_free(host);
  host = host_of(b);
  for (uint64_t ms = 0; !status; ms++) {
    if (plasmid_shared_get(host, BYTES("last"), value, sizeof value, &len) == PLASMID_OK) break;
    if (ms == TIMEOUT_MS) status = PLASMID_TIMED_OUT;
    poll(NULL, 0, 1);
  }
  plasmid_node_free(b);
  plasmid_host_free(host);
  if (status) {
    fprintf(stderr, "%s\n", plasmid_status_name(status));
    _exit(1);
  }
}

int main(void) {
  a = start("a", cluster_config());
  b = start("b", cluster_config());
  host = host_of(a);
  OK(plasmid_node_wait_joined(a, TIMEOUT_MS));
  CHECK(atexit(at_exit) == 0);
  return 0;
}
