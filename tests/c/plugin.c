// A plugin that runs a node, and frees every handle. plugin_loader.c loads it.

#define _POSIX_C_SOURCE 200809L

#include <unistd.h>

#include "check.h"

// Returns an address in the code of the library.
const void *run(void) {
  char cluster[64];
  snprintf(cluster, sizeof cluster, "plugin-%ld", (long)getpid());
  plasmid_config *config;
  plasmid_node *node;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_cluster(config, PLASMID_TEXT(cluster)));
  OK(plasmid_node_new(NULL, 0, config, &node));
  plasmid_node_free(node);
  plasmid_config_free(config);
  return plasmid_version();
}
