// Signals neither shorten nor extend a wait.

#define _POSIX_C_SOURCE 200809L

#include "uninterrupted.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "nodes.h"

static char out[4096];
static size_t len;

// Add a seed that never answers, so that a node does not become ready. Returns its socket.
static int add_silent_seed(plasmid_config *config) {
  struct sockaddr_in own = {0};
  own.sin_family = AF_INET;
  own.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof own;
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(bind(fd, (struct sockaddr *)&own, sizeof own) == 0 && listen(fd, 8) == 0);
  CHECK(getsockname(fd, (struct sockaddr *)&own, &size) == 0);
  char seed[32];
  snprintf(seed, sizeof seed, "127.0.0.1:%d", ntohs(own.sin_port));
  OK(plasmid_config_add_seed(config, PLASMID_TEXT(seed)));
  return fd;
}

static void check_host(const plasmid_host *host) {
  plasmid_news *news = NULL;
  OK(plasmid_news_new(host, &news));
  // Skip the first wakeup, and those of a starting node.
  double start;
  do start = now_ms();
  while (plasmid_news_wait_uninterrupted(news, WAIT_MS) == PLASMID_OK);
  CHECK(now_ms() - start >= WAIT_MS);
  plasmid_news_free(news);

  plasmid_receipt *receipt = NULL;
  OK(plasmid_receipt_new(host, 0, 0, &receipt));
  WAITS(CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_receipt_wait(receipt, WAIT_MS)));
  plasmid_receipt_free(receipt);
}

static void check_node(plasmid_node *node) {
  WAITS(CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_node_wait_ready(node, WAIT_MS, NULL)));
  WAITS(CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_node_wait_joined(node, WAIT_MS)));
  const uint64_t never = UINT32_MAX;
  uint64_t number = 0;
  plasmid_bytes *text = NULL;
  WAITS(CHECK_STATUS(PLASMID_NOT_FOUND,
                     plasmid_node_event(node, never, WAIT_MS, out, sizeof out, &len, &number)));
  WAITS(CHECK_STATUS(PLASMID_NOT_FOUND,
                     plasmid_node_event_bytes(node, never, WAIT_MS, &text, &number)));
  plasmid_bytes_free(text);
}

int main(void) {
  plasmid_config *config = cluster_config();
  plasmid_host *plain = NULL;
  OK(plasmid_host_new(BYTES("plain"), config, &plain));
  const int seed = add_silent_seed(config);
  plasmid_node *node = start("a", config);
  plasmid_host *host = host_of(node);

  const pthread_t sender = start_signals();
  check_host(plain);
  check_host(host);
  check_node(node);

  // The node learns of a member that will never confirm its departure.
  OK(plasmid_host_set(plain, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_initiate(plain, out, sizeof out, &len));
  for (plasmid_host *to = host; len > 0; to = to == host ? plain : host)
    OK(plasmid_host_receive(to, out, len, out, sizeof out, &len, NULL));
  WAITS(CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_node_leave(node, WAIT_MS)));
  stop_signals(sender);

  plasmid_host_free(plain);
  plasmid_host_free(host);
  plasmid_node_free(node);
  close(seed);
  return 0;
}
