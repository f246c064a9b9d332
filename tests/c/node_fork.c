// A forked child does not keep the listening socket or the connections of its parent's node open.

#define _POSIX_C_SOURCE 200809L

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "nodes.h"

// Start a node, fork a child that will outlive this process, and wait to be killed.
static void parent(int to_main, int from_main) {
  char address[64] = {0}, byte;
  size_t len = 0;
  plasmid_node *node = start("a", cluster_config());
  OK(plasmid_node_address(node, address, sizeof address - 1, &len));
  CHECK(write(to_main, address, sizeof address) == sizeof address);
  // Wait until the node is connected to the "witness" node in the main process.
  plasmid_host *host = host_of(node);
  OK(plasmid_host_wait_seen(host, 0, 1, TIMEOUT_MS));
  plasmid_host_free(host);
  const pid_t child = fork();
  CHECK(child >= 0);
  if (child > 0) {
    CHECK(write(to_main, &child, sizeof child) == sizeof child);
    for (;;) pause();
  }

  // In the child: stay alive until the main process has checked that the parent's sockets are
  // closed.
  CHECK(read(from_main, &byte, 1) == 1);
  // The inherited node is unusable, but a new node works.
  CHECK_STATUS(PLASMID_CONFLICT, plasmid_node_wait_joined(node, TIMEOUT_MS));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_node_address(node, address, sizeof address - 1, &len));
  uint64_t number;
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_node_event(node, 0, UINT64_MAX, NULL, 0, &len, &number));
  plasmid_stats stats;
  OK(plasmid_node_stats(node, &stats, sizeof stats));
  CHECK(stats.bytes_in == 0);
  // The new node's thread can reuse the memory of a thread that the inherited node had.
  plasmid_node *own = start("child", cluster_config());
  plasmid_node_free(node);
  OK(plasmid_node_wait_joined(own, TIMEOUT_MS));
  OK(plasmid_node_close(own));
  plasmid_node_free(own);
  CHECK(write(to_main, "x", 1) == 1);
}

int main(void) {
  // Choose the cluster name before forking, so that all processes share it.
  plasmid_config_free(cluster_config());
  int to_main[2], from_main[2];
  CHECK(pipe(to_main) == 0 && pipe(from_main) == 0);
  const pid_t pid = fork();
  CHECK(pid >= 0);
  if (pid == 0) {
    parent(to_main[1], from_main[0]);
    return 0;
  }
  // Close this copy of the write end, so that read() returns EOF if the other processes die.
  close(to_main[1]);

  // Connect to the node of the parent.
  char address[64], byte;
  pid_t child = 0;
  CHECK(read(to_main[0], address, sizeof address) == sizeof address);
  const int connection = connect_to(address);
  plasmid_node *witness = start("witness", cluster_config());
  CHECK(read(to_main[0], &child, sizeof child) == sizeof child);

  // Kill the parent. Its connections close, and another node can use its port at once.
  CHECK(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid && kill(child, 0) == 0);
  struct pollfd closed = {connection, POLLIN, 0};
  CHECK(poll(&closed, 1, (int)TIMEOUT_MS) == 1 && recv(connection, &byte, 1, 0) <= 0);
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_listen(config, PLASMID_TEXT(address)));
  plasmid_node *successor = start("successor", config);

  // Evict the killed node. Otherwise closing the other nodes would wait for it until a timeout.
  plasmid_host *host = host_of(witness);
  OK(plasmid_host_evict(host, BYTES("a"), NULL));
  plasmid_host_free(host);
  CHECK(write(from_main[1], "x", 1) == 1);
  CHECK(read(to_main[0], &byte, 1) == 1);
  plasmid_node_free(successor);
  plasmid_node_free(witness);
  close(connection);
  return 0;
}
