// One descriptor and calls that never block are enough to wait for readiness, changes, receipts,
// events and the end of a node.

#define _POSIX_C_SOURCE 200809L

#include <poll.h>

#include "nodes.h"

static plasmid_news *news;

// Block until the descriptor is readable, and drain it.
static plasmid_status next_news(void) {
  struct pollfd readable = {-1, POLLIN, 0};
  OK(plasmid_news_fd(news, &readable.fd));
  CHECK(poll(&readable, 1, (int)TIMEOUT_MS) == 1);
  return plasmid_news_wait_uninterrupted(news, 0);
}

// Repeat `call` after each wakeup, until it succeeds. Until then, it must return `pending`.
#define AWAIT(pending, call)                                    \
  for (plasmid_status now_; (now_ = (call)) != PLASMID_OK;) {   \
    CHECK_STATUS(pending, now_);                                \
    OK(next_news());                                            \
  }

static void await_receipt(const plasmid_host *host, uint64_t version) {
  plasmid_receipt *receipt = NULL;
  OK(plasmid_receipt_new(host, version, 1, &receipt));
  AWAIT(PLASMID_TIMED_OUT, plasmid_receipt_wait(receipt, 0));
  // The result stays.
  OK(plasmid_receipt_wait(receipt, 0));
  plasmid_receipt_free(receipt);
}

int main(void) {
  plasmid_node *b = start("b", cluster_config());
  OK(plasmid_node_wait_ready(b, TIMEOUT_MS, NULL));
  plasmid_node *a = start("a", cluster_config());
  plasmid_host *host = host_of(a), *other = host_of(b);
  OK(plasmid_news_new(host, &news));
  OK(next_news());

  // No reader rearms the notifier yet, so changes cannot stand in for the other wakeups.
  AWAIT(PLASMID_TIMED_OUT, plasmid_node_wait_ready(a, 0, NULL));
  AWAIT(PLASMID_TIMED_OUT, plasmid_node_wait_joined(a, 0));

  char out[1024];
  size_t len = 0;
  uint64_t version = 0;
  OK(plasmid_host_set(host, BYTES("own"), BYTES("1"), &version));
  await_receipt(host, version);
  OK(plasmid_host_get_from(other, BYTES("a"), BYTES("own"), out, sizeof out, &len));
  OK(plasmid_shared_set(host, BYTES("shared"), BYTES("2"), NULL));
  await_receipt(host, 0);
  OK(plasmid_shared_get(other, BYTES("shared"), out, sizeof out, &len));

  // A seed whose file is missing causes an event.
  OK(plasmid_node_join(a, BYTES("file:/dev/null/missing")));
  uint64_t last = 0;
  do {
    AWAIT(PLASMID_NOT_FOUND, plasmid_node_event(a, last, 0, out, sizeof out - 1, &len, &last));
    out[len] = 0;
  } while (!strstr(out, "/dev/null/missing"));

  plasmid_changes *changes = NULL;
  plasmid_change change;
  OK(plasmid_host_changes(host, NULL, &changes));
  while (plasmid_changes_next(changes, &change) == PLASMID_OK) continue;
  OK(plasmid_host_set(other, BYTES("remote"), BYTES("3"), NULL));
  do {
    AWAIT(PLASMID_NOT_FOUND, plasmid_changes_next(changes, &change));
  } while (!SLICE_IS("remote", change.key));

  // Closing wakes the loop, and ends a pending receipt.
  plasmid_receipt *receipt = NULL;
  OK(plasmid_receipt_new(host, 0, 2, &receipt));
  CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_node_wait_closed(a, 0));
  OK(plasmid_node_begin_close(a));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_shared_set(host, BYTES("late"), BYTES("4"), NULL));
  for (plasmid_status now; (now = plasmid_node_wait_closed(a, 0)) != PLASMID_OK; next_news())
    CHECK_STATUS(PLASMID_TIMED_OUT, now);
  plasmid_news_wait_uninterrupted(news, 0);
  CHECK_STATUS(PLASMID_CLOSED, plasmid_news_wait_uninterrupted(news, 0));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_receipt_wait(receipt, 0));

  plasmid_receipt_free(receipt);
  plasmid_changes_free(changes);
  plasmid_news_free(news);
  plasmid_host_free(host);
  plasmid_host_free(other);
  plasmid_node_free(a);
  plasmid_node_free(b);
  return 0;
}
