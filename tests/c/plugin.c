// A plugin that runs two nodes, and frees every handle. plugin_loader.c loads it.

#define _POSIX_C_SOURCE 200809L

#include <unistd.h>

#include "check.h"

#ifdef UNDER_THE_LOADER
__attribute__((constructor, destructor))
#endif
static void meet(void) {
  char cluster[64];
  snprintf(cluster, sizeof cluster, "plugin-%ld", (long)getpid());
  plasmid_config *config;
  plasmid_node *a, *b;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_cluster(config, PLASMID_TEXT(cluster)));
  OK(plasmid_node_new(NULL, 0, config, &a));
  OK(plasmid_node_new(NULL, 0, config, &b));
  OK(plasmid_node_wait_joined(a, 600000));
  plasmid_node_free(a);
  plasmid_node_free(b);
  plasmid_config_free(config);
}

// Returns an address in the library.
const void *run(void) {
  meet();
  return plasmid_version();
}
