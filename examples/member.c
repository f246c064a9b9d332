// Publishes its load, and prints all writes in its cluster until SIGINT or SIGTERM.
// Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".

#include <plasmid.h>
#include <signal.h>
#include <stdio.h>

static plasmid_news *news;
static volatile sig_atomic_t must_stop;

static void stop(int number) {
  must_stop = number;
  plasmid_news_wake(news);
}

int main(int argc, char **argv) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_host *host;
  plasmid_changes *changes;
  plasmid_change change;
  setvbuf(stdout, NULL, _IONBF, 0);
  plasmid_config_new(&config);
  plasmid_config_set_cluster(config, PLASMID_TEXT(argc > 1 ? argv[1] : "shop"));
  plasmid_node_new(NULL, 0, config, &node);
  plasmid_node_host(node, &host);
  plasmid_host_changes(host, NULL, &changes);
  // If the node has not started, this call returns the same error.
  plasmid_status status = plasmid_news_new(host, &news);
  signal(SIGINT, stop);
  signal(SIGTERM, stop);

  if (!status) status = plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL);
  if (!status && argc > 2)
    status = plasmid_shared_set(host, PLASMID_TEXT("sale"), PLASMID_TEXT(argv[2]), NULL);
  while (!status && !must_stop && !plasmid_news_wait_uninterrupted(news, UINT64_MAX))
    while (!must_stop && plasmid_changes_next(changes, &change) == PLASMID_OK)
      if (change.kind == PLASMID_CHANGE_SET)
        printf("%.*s: %.*s is %.*s\n", (int)change.participant.len, change.participant.data,
               (int)change.key.len, change.key.data, (int)change.value.len, change.value.data);
  plasmid_perror("member", host, status);

  signal(SIGINT, SIG_DFL);
  signal(SIGTERM, SIG_DFL);
  // Closing hands the last writes to other nodes, and leaves the cluster.
  if (!status) {
    status = plasmid_node_close(node);
    plasmid_perror("closing", node, status);
  }
  plasmid_news_free(news);
  plasmid_changes_free(changes);
  plasmid_host_free(host);
  plasmid_node_free(node);
  plasmid_config_free(config);
  return status != PLASMID_OK;
}
