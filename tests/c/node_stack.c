// The threads of a node work in a program whose thread-local variables exceed every default stack.

#define _POSIX_C_SOURCE 200809L

#include "nodes.h"

__thread char scratch[20000000];

int main(int argc, char **argv) {
  CHECK(argc == 2);
  scratch[0] = 1;
  // A data directory and a name as a seed start further threads.
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_data_dir(config, PLASMID_TEXT(argv[1])));
  OK(plasmid_config_add_seed(config, BYTES("localhost")));
  plasmid_node *a = start("a", config);
  plasmid_node *b = start("b", cluster_config());
  OK(plasmid_node_wait_joined(b, TIMEOUT_MS));
  OK(plasmid_node_close(a));
  plasmid_node_free(a);
  plasmid_node_free(b);
  return 0;
}
