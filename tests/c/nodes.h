// Helpers that start nodes in a cluster that is private to the test process, and connect to them.

#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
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

static inline struct sockaddr_in loopback(int port) {
  struct sockaddr_in address;
  memset(&address, 0, sizeof address);
  address.sin_family = AF_INET;
  address.sin_port = htons((uint16_t)port);
  address.sin_addr.s_addr = inet_addr("127.0.0.1");
  return address;
}

// Connect to an address such as "127.0.0.1:7527". Returns the socket.
static inline int connect_to(const char *text) {
  const struct sockaddr_in address = loopback(atoi(strrchr(text, ':') + 1));
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(connect(fd, (const struct sockaddr *)&address, sizeof address) == 0);
  return fd;
}

// Add a seed that never answers, so that a node does not become ready. Returns its socket.
static inline int add_silent_seed(plasmid_config *config) {
  struct sockaddr_in own = loopback(0);
  socklen_t size = sizeof own;
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(bind(fd, (struct sockaddr *)&own, sizeof own) == 0 && listen(fd, 8) == 0);
  CHECK(getsockname(fd, (struct sockaddr *)&own, &size) == 0);
  char seed[32];
  snprintf(seed, sizeof seed, "127.0.0.1:%d", ntohs(own.sin_port));
  OK(plasmid_config_add_seed(config, PLASMID_TEXT(seed)));
  return fd;
}
