// Follows the live members that publish the key "address". Usage: PLASMID_CLUSTER=shop ./routes

#include <plasmid.h>
#include <stdio.h>

#define FOREVER UINT64_MAX
#define TEXT(slice) (int)(slice).len, (slice).data

int main(void) {
  plasmid_node *node;
  plasmid_host *host;
  plasmid_live *routes;
  plasmid_diffs *diffs;
  plasmid_node_from_env(NULL, &node);
  plasmid_node_host(node, &host);
  plasmid_host_live(host, PLASMID_TEXT("address"), &routes);
  plasmid_status status = plasmid_live_diffs(routes, &diffs);
  for (plasmid_items *diff; !plasmid_diffs_next(diffs, FOREVER, &diff); plasmid_items_free(diff)) {
    for (plasmid_item route; !plasmid_items_next(diff, &route);) {
      if (route.value.data) printf("route %.*s to %.*s\n", TEXT(route.member), TEXT(route.value));
      else printf("drop %.*s\n", TEXT(route.member));
    }
    fflush(stdout);
  }
  plasmid_perror("routes", diffs, status);  // prints the error of any call before the loop
  return 1;
}
