// Blocking waits: for changes to a host, and for replication to peers.

#define _POSIX_C_SOURCE 200809L

#include <fcntl.h>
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

enum { CHANGES = 1, DIFFS = 2, MESSAGES = 4 };

// Returns the sum of the posted tickets.
static uint64_t take_tickets(plasmid_news *news) {
  uint64_t sum = 0;
  for (uint64_t ticket; !plasmid_news_take_ticket(news, &ticket);) sum += ticket;
  return sum;
}

static void only_the_reader_that_a_change_concerns_posts_its_ticket(void) {
  plasmid_news *news = NULL;
  plasmid_changes *changes = NULL;
  plasmid_live *live = NULL;
  plasmid_diffs *diffs = NULL;
  plasmid_messages *messages = NULL;
  OK(plasmid_news_new(a, &news));
  OK(plasmid_host_changes_with(a, BYTES("c/"), NULL, 0, NULL, 0, 0, &changes));
  OK(plasmid_host_live(a, BYTES("d/"), &live));
  OK(plasmid_live_diffs(live, &diffs));
  OK(plasmid_host_messages(a, BYTES("m/"), &messages));

  // The first request is answered at once.
  for (int i = 0; i < 2; i++) {
    plasmid_items *items = NULL;
    plasmid_message message;
    read_all(changes);
    TIMED_OUT(plasmid_diffs_next(diffs, 0, &items));
    plasmid_items_free(items);
    TIMED_OUT(plasmid_messages_next(messages, 0, &message));
    plasmid_news_wait(news, 0);
    OK(plasmid_changes_post(changes, news, CHANGES));
    OK(plasmid_diffs_post(diffs, news, DIFFS));
    OK(plasmid_messages_post(messages, news, MESSAGES));
    CHECK_STATUS(i == 0 ? PLASMID_OK : PLASMID_TIMED_OUT, plasmid_news_wait(news, 0));
    CHECK(take_tickets(news) == (i == 0 ? CHANGES + DIFFS + MESSAGES : 0));
  }
  OK(plasmid_host_set(a, BYTES("other"), BYTES("v"), NULL));
  OK(plasmid_host_broadcast(a, BYTES("other"), BYTES("v")));
  CHECK(take_tickets(news) == 0);
  OK(plasmid_host_set(a, BYTES("d/1"), BYTES("v"), NULL));
  CHECK(take_tickets(news) == DIFFS);
  OK(plasmid_host_broadcast(a, BYTES("m/1"), BYTES("v")));
  CHECK(take_tickets(news) == MESSAGES);

  OK(plasmid_host_close(a));
  CHECK(take_tickets(news) == CHANGES);
  plasmid_messages_free(messages);
  plasmid_diffs_free(diffs);
  plasmid_live_free(live);
  plasmid_changes_free(changes);
  plasmid_news_free(news);
}

static void readers_take_turns_and_post_until_they_have_read_everything(void) {
  plasmid_news *news = NULL;
  plasmid_changes *readers[2] = {NULL, NULL};
  OK(plasmid_news_new(a, &news));
  for (char key = 'a'; key < 'a' + 20; key++) OK(plasmid_host_set(a, &key, 1, BYTES("v"), NULL));
  for (uint64_t i = 0; i < 2; i++) {
    OK(plasmid_host_changes_with(a, NULL, 0, NULL, 0, NULL, 0, 4, &readers[i]));
    OK(plasmid_changes_post(readers[i], news, i));
  }
  int sets = 0;
  uint64_t ticket = 0;
  for (uint64_t turn = 0; !plasmid_news_take_ticket(news, &ticket); turn++) {
    plasmid_change change;
    CHECK(ticket == turn % 2 && turn < 100);
    if (!plasmid_changes_next(readers[ticket], &change)) sets += change.kind == PLASMID_CHANGE_SET;
    OK(plasmid_changes_post(readers[ticket], news, ticket));
  }
  CHECK(sets == 40);

  // One write brings one ticket.
  OK(plasmid_host_set(a, BYTES("k"), BYTES("w"), NULL));
  CHECK(take_tickets(news) == 1);
  read_all(readers[1]);
  OK(plasmid_changes_post(readers[1], news, 1));
  CHECK(take_tickets(news) == 0);

  // A request does not keep the notifier's descriptor open.
  int fd = -1;
  OK(plasmid_news_fd(news, &fd));
  plasmid_news_free(news);
  CHECK(fcntl(fd, F_GETFD) == -1);
  for (int i = 0; i < 2; i++) plasmid_changes_free(readers[i]);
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
  run(only_the_reader_that_a_change_concerns_posts_its_ticket);
  run(readers_take_turns_and_post_until_they_have_read_everything);
  run(a_signal_ends_a_wait);
  run(other_hosts_have_everything);
  return 0;
}
