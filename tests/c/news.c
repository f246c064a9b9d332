// Blocking waits: for changes to a host, and for replication to peers.

#define _POSIX_C_SOURCE 200809L

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include "fixture.h"
#include "uninterrupted.h"

#define TIMED_OUT(call) CHECK_STATUS(PLASMID_TIMED_OUT, call)

enum { TIMEOUT_MS = 600000 };

static void read_all(plasmid_changes *changes) {
  plasmid_change change;
  plasmid_status status = PLASMID_OK;
  while (!status) status = plasmid_changes_next(changes, &change);
  CHECK(status == PLASMID_NOT_FOUND);
}

static int is_readable(int fd) {
  struct pollfd waiting = {fd, POLLIN, 0};
  return poll(&waiting, 1, 0) == 1;
}

static void a_change_is_news_after_everything_was_read(void) {
  plasmid_news *news = NULL;
  plasmid_changes *changes = NULL;
  int fd = -1;
  OK(plasmid_news_new(a, &news));
  OK(plasmid_host_changes(a, NULL, &changes));
  OK(plasmid_news_fd(news, &fd));
  for (int i = 0; i < 3; i++) {
    CHECK(is_readable(fd));
    OK(plasmid_news_wait(news, UINT64_MAX));
    CHECK(!is_readable(fd));
    read_all(changes);
    TIMED_OUT(plasmid_news_wait(news, 1));
    OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  }
  // An event loop can also drain the descriptor directly.
  CHECK(read(fd, out, sizeof out) > 0 && !is_readable(fd));
  read_all(changes);

  OK(plasmid_host_close(a));
  OK(plasmid_news_wait(news, 0));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_news_wait(news, UINT64_MAX));
  free_early(&a);
  plasmid_changes_free(changes);
  plasmid_news_free(news);
}

static void a_signal_ends_a_wait(void) {
  plasmid_news *news = NULL;
  OK(plasmid_news_new(a, &news));
  OK(plasmid_news_wait(news, 0));
  const pthread_t sender = start_signals();
  TIMED_OUT(plasmid_news_wait(news, UINT64_MAX));
  TIMED_OUT(plasmid_host_wait_seen(a, 0, 0, UINT64_MAX));
  stop_signals(sender);
  plasmid_news_free(news);
}

static void *wait_for_everything(void *unused) {
  OK(plasmid_host_wait_seen(a, 0, 0, TIMEOUT_MS));
  OK(plasmid_host_close(a));
  return unused;
}

static void other_hosts_have_everything(void) {
  uint64_t version = 0;
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), &version));
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  TIMED_OUT(plasmid_host_wait_seen(a, version, 0, 0));
  for (int i = 0; i < 2; i++) exchange(b, a);
  OK(plasmid_host_wait_seen(a, version, 0, 0));
  CHECK(version_of(b, "a") == version);
  TIMED_OUT(plasmid_host_wait_seen(a, version, 2, 0));
  // Only a stream can confirm the entire state (version 0), and these rounds used datagrams.
  TIMED_OUT(plasmid_host_wait_seen(a, 0, 0, 0));
  OK(plasmid_host_error(a, PLASMID_TIMED_OUT, out, sizeof out, &len));
  CHECK(IS("'b' is not known to have everything that this host held", out, len));

  OK(plasmid_shared_set(a, BYTES("s"), BYTES("v"), NULL));
  plasmid_stream *stream = NULL;
  plasmid_exchange *end = NULL;
  OK(plasmid_stream_new(b, 0, &stream));
  OK(plasmid_exchange_new(a, 0, &end));
  pthread_t waiting;
  CHECK(pthread_create(&waiting, NULL, wait_for_everything, NULL) == 0);
  // Gossip until the waiting thread has finished, which it signals by closing host `a`.
  for (plasmid_status status = PLASMID_OK; !status;) {
    OK(plasmid_stream_gossip(stream));
    OK(plasmid_stream_transmit(stream, out, sizeof out, &len));
    status = plasmid_exchange_receive(end, out, len);
    if (!status) status = plasmid_exchange_transmit(end, out, sizeof out, &len);
    if (!status) OK(plasmid_stream_receive(stream, out, len));
    CHECK(status == PLASMID_OK || status == PLASMID_CLOSED);
  }
  CHECK(pthread_join(waiting, NULL) == 0);
  OK(plasmid_shared_get(b, BYTES("s"), out, sizeof out, &len));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_wait_seen(a, 0, 0, 0));
  plasmid_stream_free(stream);
  plasmid_exchange_free(end);
}

int main(void) {
  run(a_change_is_news_after_everything_was_read);
  run(a_signal_ends_a_wait);
  run(other_hosts_have_everything);
  return 0;
}
