// Forks: the child cannot write under its parent's id, but can create its own host.

#define _POSIX_C_SOURCE 200809L

#include <sys/wait.h>
#include <unistd.h>

#include "arguments.h"
#include "hosts.h"

#define FORKED(call) CHECK_STATUS(PLASMID_CONFLICT, call)

// The handles that the child inherits.
static plasmid_host *host;
static plasmid_stream *stream;
static plasmid_batch *batch;
static plasmid_news *news;
static plasmid_gossiper *gossiper;

static void free_handles(void) {
  plasmid_host_free(host);
  plasmid_stream_free(stream);
  plasmid_batch_free(batch);
  plasmid_news_free(news);
  plasmid_gossiper_free(gossiper);
}

static void child(int to_parent) {
  // The inherited host has a gossiper, so even reads fail.
  FORKED(plasmid_host_set(host, BYTES("k"), BYTES("child"), NULL));
  FORKED(plasmid_shared_set(host, BYTES("k"), BYTES("child"), NULL));
  FORKED(plasmid_host_initiate(host, out, sizeof out, &len));
  FORKED(plasmid_host_receive(host, BYTES("m"), out, sizeof out, &len, NULL));
  FORKED(plasmid_host_tick(host, 1));
  FORKED(plasmid_host_close(host));
  FORKED(plasmid_stream_transmit(stream, out, sizeof out, &len));
  FORKED(plasmid_batch_commit(batch, NULL));
  FORKED(plasmid_news_wait(news, UINT64_MAX));
  FORKED(plasmid_host_wait_seen(host, 0, 0, UINT64_MAX));
  FORKED(plasmid_gossiper_transmit(gossiper, out, sizeof out, &len, NULL, 0, &(size_t){0}, 1));
  FAILS_WITH(PLASMID_CONFLICT, bytes, plasmid_host_take_warning(host, &created));
  FORKED(plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
  FORKED(plasmid_shared_get(host, BYTES("k"), out, sizeof out, &len));
  free_handles();

  // A new host with a different id works normally.
  plasmid_host *own = new_host("child", NULL);
  OK(plasmid_host_set(own, BYTES("k"), BYTES("child"), NULL));
  OK(plasmid_host_initiate(own, out, PLASMID_MIN_BUDGET, &len));
  CHECK(write(to_parent, out, len) == (ssize_t)len);
  plasmid_host_free(own);
}

int main(void) {
  host = new_host("parent", NULL);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("before"), NULL));
  OK(plasmid_shared_set(host, BYTES("k"), BYTES("shared"), NULL));
  OK(plasmid_stream_new(host, 1, &stream));
  OK(plasmid_batch_new(host, &batch));
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("parent")));
  OK(plasmid_news_new(host, &news));
  OK(plasmid_gossiper_new(host, BYTES("here"), NULL, &gossiper));
  int ends[2];
  CHECK(pipe(ends) == 0);
  const pid_t pid = fork();
  CHECK(pid >= 0);
  if (pid == 0) {
    child(ends[1]);
    return 0;
  }

  // If the child fails, the pipe must end.
  close(ends[1]);

  // The parent's host still works, and answers a message from the child's host.
  OK(plasmid_batch_commit(batch, NULL));
  OK(plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
  CHECK(IS("parent", out, len));
  len = (size_t)read(ends[0], out, sizeof out);
  OK(plasmid_host_receive(host, out, len, out, sizeof out, &len, NULL));
  CHECK(len > 0);

  int status = 0;
  CHECK(waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0);
  // The child has not consumed the parent's pending notification.
  OK(plasmid_news_wait(news, 0));
  free_handles();
  return 0;
}
