// A forked child cannot read the node of its parent. It can read a plain host.

#define _POSIX_C_SOURCE 200809L

#include <sys/wait.h>

#include "nodes.h"

int main(void) {
  plasmid_node *node = start("parent", cluster_config());
  plasmid_host *host = host_of(node), *plain;
  plasmid_changes *changes;
  OK(plasmid_host_new(BYTES("plain"), NULL, &plain));
  OK(plasmid_host_changes(host, NULL, &changes));
  // The next read of this reader must ask the host.
  plasmid_change change;
  while (plasmid_changes_next(changes, &change) == PLASMID_OK) continue;

  const pid_t child = fork();
  CHECK(child >= 0);
  if (child == 0) {
    size_t len = 0;
    CHECK_STATUS(PLASMID_CONFLICT, plasmid_shared_get(host, BYTES("sale"), NULL, 0, &len));
    CHECK_STATUS(PLASMID_CONFLICT, plasmid_changes_next(changes, &change));
    CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get(plain, BYTES("key"), NULL, 0, &len));
    // The child ends without a check for leaks, because it lacks the thread that owns the node.
    execlp("true", "true", (char *)NULL);
    _exit(1);
  }
  int status = 0;
  CHECK(waitpid(child, &status, 0) == child && status == 0);

  plasmid_changes_free(changes);
  plasmid_host_free(plain);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return 0;
}
