// Each process that reads an inherited node is warned once.

#define _POSIX_C_SOURCE 200809L

#include <sys/wait.h>

#include "nodes.h"
#include "printed.h"

static const char *const WARNING =
    "plasmid: this process has inherited the node through a fork, so it reads values that never "
    "change: start a new node after the fork\n";

static plasmid_host *host;
static plasmid_host *plain;
static plasmid_changes *changes;

// A read fails if the node's thread has held the host's lock during the fork. It warns anyway.
static void read_key(void) {
  size_t len = 0;
  plasmid_shared_get(host, BYTES("sale"), NULL, 0, &len);
}

static void read_change(void) {
  plasmid_change change;
  plasmid_changes_next(changes, &change);
}

static void read_plain_host(void) {
  size_t len = 0;
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get(plain, BYTES("key"), NULL, 0, &len));
}

static const char *printed_by(void (*work)(void)) {
  begin_capture();
  work();
  return end_capture();
}

static void in_child(void (*work)(void)) {
  const pid_t child = fork();
  CHECK(child >= 0);
  if (child == 0) {
    work();
    // The child ends without a check for leaks, because it lacks the thread that owns the node.
    execlp("true", "true", (char *)NULL);
    _exit(1);
  }
  int status = 0;
  CHECK(waitpid(child, &status, 0) == child && status == 0);
}

static void the_feed_warns(void) { CHECK(strcmp(printed_by(read_change), WARNING) == 0); }

static void only_the_first_read_warns(void) {
  CHECK(strcmp(printed_by(read_plain_host), "") == 0);
  CHECK(strcmp(printed_by(read_key), WARNING) == 0);
  CHECK(strcmp(printed_by(read_key), "") == 0);
  CHECK(strcmp(printed_by(read_change), "") == 0);
  in_child(the_feed_warns);
}

static void the_program_takes_the_warning(void) {
  OK(plasmid_host_keep_warnings(host));
  CHECK(strcmp(printed_by(read_key), "") == 0);
  plasmid_bytes *warning = NULL;
  plasmid_slice text;
  OK(plasmid_host_take_warning(host, &warning));
  OK(plasmid_bytes_data(warning, &text));
  CHECK(text.len > 0 && strncmp(WARNING + strlen("plasmid: "), text.data, text.len) == 0);
  plasmid_bytes_free(warning);
  CHECK_STATUS(PLASMID_CONFLICT, plasmid_host_take_warning(host, &warning));
  plasmid_bytes_free(warning);
}

int main(void) {
  plasmid_node *node = start("parent", cluster_config());
  host = host_of(node);
  OK(plasmid_host_new(BYTES("plain"), NULL, &plain));
  OK(plasmid_host_changes(host, NULL, &changes));
  // The next read of this reader must ask the host.
  plasmid_change change;
  while (plasmid_changes_next(changes, &change) == PLASMID_OK) continue;

  in_child(only_the_first_read_warns);
  in_child(the_feed_warns);
  in_child(the_program_takes_the_warning);
  CHECK(strcmp(printed_by(read_key), "") == 0);

  plasmid_changes_free(changes);
  plasmid_host_free(plain);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return 0;
}
