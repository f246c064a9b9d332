// The first mistakes of a binding get clear errors, and cancelling a thread does no harm.

#define _POSIX_C_SOURCE 200809L

#include <poll.h>
#include <pthread.h>
#include <time.h>

#include "hosts.h"
#include "nodes.h"
#include "printed.h"

static void says(const plasmid_host *host, plasmid_status status, const char *part) {
  CHECK(ERROR_HAS(part, host, host, status));
}

static void check_seconds_and_truncation(void) {
  plasmid_host *a = new_host("a", NULL), *b = new_host("b", NULL);
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_tick(a, (uint64_t)time(NULL)));
  says(a, PLASMID_INVALID_ARGUMENT, "looks like seconds");
  OK(plasmid_host_initiate(a, out, sizeof out, &len));
  CHECK_STATUS(PLASMID_MALFORMED, plasmid_host_receive(b, out, len - 1, out, 1200, &len, NULL));
  says(b, PLASMID_MALFORMED, "truncated or damaged: the sender's budget");
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static void check_wrong_handles(plasmid_node *node, plasmid_host *host) {
  plasmid_host *no_host = (void *)node;
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_set(no_host, BYTES("k"), BYTES(""), NULL));
  says(no_host, PLASMID_INVALID_ARGUMENT, "needs a plasmid_host, but the handle is a plasmid_node");
  says(no_host, PLASMID_INVALID_ARGUMENT, "with plasmid_node_host");
  says(host, plasmid_host_set(host, "k", (size_t)-1, BYTES(""), NULL), "use PLASMID_TEXT");
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_node_close((void *)host));
  plasmid_host_free(no_host);
  OK(plasmid_node_wait_ready(node, UINT64_MAX, NULL));
}

static void *wait_forever(void *news) {
  while (plasmid_news_wait_uninterrupted(news, UINT64_MAX) == PLASMID_OK) continue;
  return NULL;
}

#ifdef __linux__
// A write is no place for a cancellation, although it makes system calls.
static void *write_while_cancelled(void *host) {
  pthread_cancel(pthread_self());
  return plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL) == PLASMID_OK ? host : NULL;
}

static void check_cancellation(plasmid_host *host) {
  plasmid_news *news = NULL;
  OK(plasmid_news_new(host, &news));
  pthread_t thread;
  void *result = NULL;
  CHECK(pthread_create(&thread, NULL, write_while_cancelled, host) == 0);
  CHECK(pthread_join(thread, &result) == 0 && result == host);
  CHECK(pthread_create(&thread, NULL, wait_forever, news) == 0 && pthread_cancel(thread) == 0);
  CHECK(pthread_join(thread, &result) == 0 && result == PTHREAD_CANCELED);
  plasmid_news_free(news);
}
#endif

static void two_waiters_get_a_warning_and_end_at_a_close(plasmid_node *node, plasmid_host *host) {
  plasmid_news *news = NULL;
  pthread_t threads[2];
  OK(plasmid_news_new(host, &news));
  begin_capture();
  for (int i = 0; i < 2; i++) CHECK(pthread_create(&threads[i], NULL, wait_forever, news) == 0);
  poll(&(struct pollfd){capture[0], POLLIN, 0}, 1, (int)TIMEOUT_MS);
  CHECK(strstr(end_capture(), "give each thread its own notifier"));
  OK(plasmid_node_close(node));
  for (int i = 0; i < 2; i++) CHECK(pthread_join(threads[i], NULL) == 0);
  plasmid_news_free(news);
}

int main(void) {
  check_seconds_and_truncation();
  plasmid_config *config = cluster_config();
  OK(plasmid_config_keep_events(config));
  plasmid_node *node = start("a", config);
  plasmid_host *host = host_of(node);
  check_wrong_handles(node, host);
#ifdef __linux__
  check_cancellation(host);
#endif
  two_waiters_get_a_warning_and_end_at_a_close(node, host);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return 0;
}
