// Two busy nodes, for ThreadSanitizer. With an argument, the program has a race of its own.

#define _POSIX_C_SOURCE 200809L

#include <pthread.h>

#include "nodes.h"

static int must_race, counter;

static void *work(void *config) {
  plasmid_node *node;
  plasmid_host *host;
  if (must_race) counter++;
  OK(plasmid_node_new(NULL, 0, config, &node));
  OK(plasmid_node_host(node, &host));
  OK(plasmid_node_wait_joined(node, TIMEOUT_MS));
  for (int i = 0; i < 200; i++) {
    char value[sizeof i];
    size_t len;
    OK(plasmid_shared_set(host, BYTES("key"), &i, sizeof i, NULL));
    OK(plasmid_shared_get(host, BYTES("key"), value, sizeof value, &len));
  }
  plasmid_host_free(host);
  return node;
}

int main(int argc, char **argv) {
  (void)argv;
  must_race = argc > 1;
  plasmid_config *config = cluster_config();
  pthread_t threads[2];
  void *nodes[2];
  for (int i = 0; i < 2; i++) CHECK(pthread_create(&threads[i], NULL, work, config) == 0);
  for (int i = 0; i < 2; i++) CHECK(pthread_join(threads[i], &nodes[i]) == 0);
  for (int i = 0; i < 2; i++) plasmid_node_free(nodes[i]);
  plasmid_config_free(config);
  return 0;
}
