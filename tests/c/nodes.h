// Helpers that start nodes in a cluster that is private to the test process.

#ifndef PLASMID_TEST_NODES_H
#define PLASMID_TEST_NODES_H

#include <time.h>
#include <unistd.h>

#include "check.h"

// A generous timeout, reached only if a test hangs.
static const uint64_t TIMEOUT_MS = 600000;

// Create a config whose cluster name is unique to this process. Forked children inherit the name.
static inline plasmid_config *cluster_config(void) {
  static char name[64];
  if (!*name) snprintf(name, sizeof name, "test-%ld-%ld", (long)getpid(), (long)time(NULL));
  plasmid_config *config = new_config();
  OK(plasmid_config_set_cluster(config, PLASMID_TEXT(name)));
  return config;
}

// Start a node. This frees the config.
static inline plasmid_node *start(const char *id, plasmid_config *config) {
  plasmid_node *node = NULL;
  OK(plasmid_node_new(PLASMID_TEXT(id), config, &node));
  plasmid_config_free(config);
  return node;
}

static inline plasmid_host *host_of(const plasmid_node *node) {
  plasmid_host *host = NULL;
  OK(plasmid_node_host(node, &host));
  return host;
}

#endif
