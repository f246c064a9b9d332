// If a program forbids threads, the error of a node names the gossiper, which works without one.

#define _POSIX_C_SOURCE 200809L

#include <errno.h>
#include <pthread.h>

#include "nodes.h"

// This replaces the function of the C library, because RLIMIT_NPROC does not limit root.
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                   void *argument) {
  (void)thread, (void)attributes, (void)run, (void)argument;
  return EAGAIN;
}

int main(void) {
  char out[PLASMID_DATAGRAM_BYTES];
  size_t len = 0;
  plasmid_config *config = cluster_config();
  plasmid_node *node = NULL;
  CHECK_STATUS(PLASMID_INTERNAL, plasmid_node_new(NULL, 0, config, &node));
  CHECK(ERROR_HAS("forbids threads", node, node, PLASMID_INTERNAL));
  CHECK(ERROR_HAS("use a gossiper", node, node, PLASMID_INTERNAL));

  plasmid_host *host = NULL;
  plasmid_gossiper *gossiper = NULL;
  OK(plasmid_host_new(BYTES("a"), config, &host));
  OK(plasmid_gossiper_new(host, BYTES("here"), NULL, &gossiper));
  OK(plasmid_gossiper_add_seed(gossiper, BYTES("there")));
  char to[PLASMID_MAX_ADDRESS_BYTES];
  size_t to_len = 0;
  const uint64_t now_ms = (uint64_t)time(NULL) * 1000 + 1000;
  OK(plasmid_gossiper_transmit(gossiper, out, sizeof out, &len, to, sizeof to, &to_len, now_ms));
  CHECK(IS("there", to, to_len));

  plasmid_gossiper_free(gossiper);
  plasmid_host_free(host);
  plasmid_node_free(node);
  plasmid_config_free(config);
  return 0;
}
