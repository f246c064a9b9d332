// A plugin that runs two nodes, and frees every handle. plugin_loader.c loads it.

#define _POSIX_C_SOURCE 200809L

#include "nodes.h"

#ifdef UNDER_THE_LOADER
__attribute__((constructor, destructor))
#endif
static void meet(void) {
  plasmid_node *a = start("", cluster_config()), *b = start("", cluster_config());
  OK(plasmid_node_wait_joined(a, TIMEOUT_MS));
  plasmid_node_free(a);
  plasmid_node_free(b);
}

// Returns an address in the library.
const void *run(void) {
  meet();
  return plasmid_version();
}
