// A node does not interfere with the program's signal handling. A peer that resets its connection
// causes no SIGPIPE, and signal handlers never run in the node's threads.

#define _POSIX_C_SOURCE 200809L

#include <poll.h>
#include <pthread.h>
#include <signal.h>

#include "nodes.h"

static pthread_t main_thread;
static volatile sig_atomic_t handled, handled_elsewhere;

static void handler(int signal) {
  (void)signal;
  handled++;
  if (!pthread_equal(pthread_self(), main_thread)) handled_elsewhere = 1;
}

// Close a connection with a TCP reset, so that reads and writes at the other end fail.
static void reset(int fd) {
  const struct linger at_once = {1, 0};
  CHECK(setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once) == 0);
  CHECK(close(fd) == 0);
}

int main(void) {
  main_thread = pthread_self();
  signal(SIGPIPE, SIG_DFL);

  // A fake peer. The node connects to it because it is configured as a seed.
  plasmid_config *config = cluster_config();
  const int peer = add_silent_seed(config);
  plasmid_node *node = start("a", config);
  char address[64] = {0};
  size_t len = 0;
  OK(plasmid_node_address(node, address, sizeof address - 1, &len));

  // The kernel delivers a process-directed signal to any thread that does not block it. So if a
  // handler runs while the main thread blocks these signals, it ran in one of the node's threads.
  struct sigaction action = {0};
  action.sa_handler = handler;
  sigset_t blocked, before;
  sigemptyset(&blocked);
  const int signals[] = {SIGUSR1, SIGALRM, SIGTERM, SIGCHLD};
  for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) {
    CHECK(sigaction(signals[i], &action, NULL) == 0);
    sigaddset(&blocked, signals[i]);
  }

  for (int turn = 0; turn < 20; turn++) {
    // Reset an inbound connection of the node.
    const int client = connect_to(address);
    CHECK(send(client, "hello", 5, MSG_NOSIGNAL) == 5);
    reset(client);
    // Reset an outbound connection of the node in the middle of a round.
    struct pollfd listener = {peer, POLLIN, 0};
    if (turn < 2) {
      CHECK(poll(&listener, 1, (int)TIMEOUT_MS) == 1);
      const int accepted = accept(peer, NULL, NULL);
      char byte;
      CHECK(accepted >= 0 && recv(accepted, &byte, 1, 0) == 1);
      reset(accepted);
    }
    CHECK(pthread_sigmask(SIG_BLOCK, &blocked, &before) == 0);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
      CHECK(kill(getpid(), signals[i]) == 0);
    const struct timespec moment = {0, 2000000};
    nanosleep(&moment, NULL);
    CHECK(handled == 4 * turn);
    CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    CHECK(handled == 4 * (turn + 1) && !handled_elsewhere);
  }

  // The node still works.
  plasmid_node *other = start("b", cluster_config());
  OK(plasmid_node_wait_joined(other, TIMEOUT_MS));
  plasmid_node_free(other);
  plasmid_node_free(node);
  close(peer);
  return 0;
}
