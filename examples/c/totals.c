// Counts one visit in a total that ends an hour after its first add.

#include <plasmid.h>
#include <stdio.h>

int main(void) {
  plasmid_node *node;
  plasmid_host *host;
  plasmid_node_from_env(NULL, &node);
  plasmid_node_wait_ready(node, UINT64_MAX, NULL);  // gets the adds of the others
  plasmid_node_host(node, &host);

  int64_t visits;
  plasmid_status status =
      plasmid_total_add(host, PLASMID_TEXT("visits/"), PLASMID_TEXT("ada"), 1, 3600000, &visits);
  if (status == PLASMID_OK) printf("visits: %lld\n", (long long)visits);
  plasmid_perror("totals", host, status);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return status != PLASMID_OK;
}
