// Forks: the child cannot write under its parent's id, but can create its own host.

#define _POSIX_C_SOURCE 200809L

#include <sys/wait.h>
#include <unistd.h>

#include "check.h"

#define FORKED(call) CHECK_STATUS(PLASMID_CONFLICT, call)

static char message[512];
static size_t len;

static plasmid_news *news;

static void child(plasmid_host *host, plasmid_stream *stream, plasmid_batch *batch, int to_parent) {
  // The inherited host is read-only.
  FORKED(plasmid_host_set(host, BYTES("k"), BYTES("child"), NULL));
  FORKED(plasmid_shared_set(host, BYTES("k"), BYTES("child"), NULL));
  FORKED(plasmid_host_initiate(host, message, sizeof message, &len));
  FORKED(plasmid_host_receive(host, BYTES("m"), message, sizeof message, &len, NULL));
  FORKED(plasmid_host_tick(host, 1));
  FORKED(plasmid_host_close(host));
  FORKED(plasmid_stream_transmit(stream, message, sizeof message, &len));
  FORKED(plasmid_batch_commit(batch, NULL));
  FORKED(plasmid_news_wait(news, UINT64_MAX));
  FORKED(plasmid_host_wait_seen(host, 0, 0, UINT64_MAX));
  OK(plasmid_host_get(host, BYTES("k"), message, sizeof message, &len));
  CHECK(IS("before", message, len));
  OK(plasmid_shared_get(host, BYTES("k"), message, sizeof message, &len));
  CHECK(IS("shared", message, len));
  plasmid_host_free(host);
  plasmid_stream_free(stream);
  plasmid_batch_free(batch);
  plasmid_news_free(news);

  // A new host with a different id works normally.
  plasmid_host *own = NULL;
  OK(plasmid_host_new(BYTES("child"), NULL, &own));
  OK(plasmid_host_set(own, BYTES("k"), BYTES("child"), NULL));
  OK(plasmid_host_initiate(own, message, sizeof message, &len));
  CHECK(write(to_parent, message, sizeof message) == sizeof message);
  CHECK(write(to_parent, &len, sizeof len) == sizeof len);
  plasmid_host_free(own);
}

int main(void) {
  plasmid_host *host = NULL;
  plasmid_stream *stream = NULL;
  plasmid_batch *batch = NULL;
  OK(plasmid_host_new(BYTES("parent"), NULL, &host));
  OK(plasmid_host_set(host, BYTES("k"), BYTES("before"), NULL));
  OK(plasmid_shared_set(host, BYTES("k"), BYTES("shared"), NULL));
  OK(plasmid_stream_new(host, 1, &stream));
  OK(plasmid_batch_new(host, &batch));
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("parent")));
  OK(plasmid_news_new(host, &news));
  int ends[2];
  CHECK(pipe(ends) == 0);
  const pid_t pid = fork();
  CHECK(pid >= 0);
  if (pid == 0) {
    child(host, stream, batch, ends[1]);
    return 0;
  }

  // The parent's host still works, and answers a message from the child's host.
  OK(plasmid_batch_commit(batch, NULL));
  OK(plasmid_host_get(host, BYTES("k"), message, sizeof message, &len));
  CHECK(IS("parent", message, len));
  CHECK(read(ends[0], message, sizeof message) == sizeof message);
  CHECK(read(ends[0], &len, sizeof len) == sizeof len);
  OK(plasmid_host_receive(host, message, len, message, sizeof message, &len, NULL));
  CHECK(len > 0);

  int status = 0;
  CHECK(waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0);
  // The child has not consumed the parent's pending notification.
  OK(plasmid_news_wait(news, 0));
  plasmid_host_free(host);
  plasmid_stream_free(stream);
  plasmid_batch_free(batch);
  plasmid_news_free(news);
  return 0;
}
