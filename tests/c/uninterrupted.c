// Signals neither shorten nor extend a wait.

#define _POSIX_C_SOURCE 200809L

#include "uninterrupted.h"

#include "hosts.h"
#include "nodes.h"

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
  plasmid_host *plain = new_host("plain", config);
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
