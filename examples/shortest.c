#include <plasmid.h>

int main(void) {
  plasmid_node *node;
  plasmid_host *host;
  plasmid_node_from_env(NULL, &node);  // joins the cluster that PLASMID_CLUSTER names
  plasmid_node_host(node, &host);
  plasmid_status status = plasmid_shared_set(host, PLASMID_TEXT("sale"), PLASMID_TEXT("off"), NULL);
  plasmid_perror("shortest", host, status);  // prints the error of any call above
  plasmid_host_free(host);
  plasmid_node_free(node);  // hands the write to other nodes, and leaves
  return status != PLASMID_OK;
}
