// Sets the shared key "note" to each read from standard input, and prints the notes of all nodes.
// It ends with its input. Usage: PLASMID_CLUSTER=shop ./poll

#define _POSIX_C_SOURCE 200809L

#include <errno.h>
#include <plasmid.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

// None of these calls blocks.
static void on_news(plasmid_node *node, plasmid_news *news, plasmid_changes *changes) {
  static uint64_t last_event;
  plasmid_news_wait(news, 0);  // drains the descriptor

  plasmid_change change;
  while (plasmid_changes_next(changes, &change) == PLASMID_OK)
    if (change.kind == PLASMID_CHANGE_SET && change.is_shared)
      fwrite(change.value.data, 1, change.value.len, stdout);
  fflush(stdout);

  // Events are the node's warnings, such as a seed that does not answer.
  for (plasmid_status status = PLASMID_OK; !status;) {
    plasmid_bytes *event;
    plasmid_slice text;
    plasmid_node_event_bytes(node, last_event, 0, &event, &last_event);
    status = plasmid_bytes_data(event, &text);
    if (!status) fprintf(stderr, "%.*s\n", (int)text.len, text.data);
    plasmid_bytes_free(event);
  }
}

int main(void) {
  plasmid_node *node;
  plasmid_host *host;
  plasmid_news *news;
  plasmid_changes *changes;
  int32_t fd = -1;
  plasmid_node_from_env(NULL, &node);
  plasmid_node_host(node, &host);
  plasmid_changes_options options = {.prefix = {PLASMID_TEXT("note")}};
  plasmid_host_changes(host, &options, &changes);
  plasmid_status status = plasmid_news_new(host, &news);
  if (!status) status = plasmid_news_fd(news, &fd);

  struct pollfd ready[] = {{fd, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
  while (!status) {
    if (poll(ready, 2, -1) < 0) {
      if (errno == EINTR) continue;
      break;
    }
    if (ready[0].revents) on_news(node, news, changes);
    if (ready[1].revents) {
      char note[256];
      ssize_t len = read(STDIN_FILENO, note, sizeof note);
      if (len <= 0) break;
      status = plasmid_shared_set(host, PLASMID_TEXT("note"), note, (size_t)len, NULL);
    }
  }
  plasmid_perror("poll", host, status);

  plasmid_changes_free(changes);
  plasmid_news_free(news);
  plasmid_host_free(host);
  plasmid_node_free(node);  // also closes the node
  return status != PLASMID_OK;
}
