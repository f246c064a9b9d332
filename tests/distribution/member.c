// Usage: member CLUSTER ID FILE [ID FILE ...]. cluster.py describes what it does.

#include <plasmid.h>
#include <stdio.h>
#include <stdlib.h>

static void check(plasmid_status status, const char *step) {
  if (status == PLASMID_OK) return;
  fprintf(stderr, "%s: %s\n", step, plasmid_status_name(status));
  exit(1);
}

static void run(const char *cluster, const char *id, const char *path) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_host *host;
  plasmid_news *news;
  plasmid_changes *changes;
  plasmid_change change;
  plasmid_config_new(&config);
  plasmid_config_set_cluster(config, PLASMID_TEXT(cluster));
  plasmid_config_set_path(config, PLASMID_TEXT(path));
  check(plasmid_node_new(PLASMID_TEXT(id), config, &node), "start");
  plasmid_node_host(node, &host);
  check(plasmid_news_new(host, &news), "follow");
  check(plasmid_host_changes(host, NULL, &changes), "read changes");

  char name[100] = "new", sale[100] = "";
  size_t length;
  plasmid_status status;
  while ((status = plasmid_shared_get(host, PLASMID_TEXT("sale"), sale, 99, &length)) ==
         PLASMID_NOT_FOUND) {
    check(plasmid_news_wait_uninterrupted(news, UINT64_MAX), "wait");
    // Reading all changes rearms the notifier.
    while (plasmid_changes_next(changes, &change) == PLASMID_OK) continue;
  }
  check(status, "read the flag");
  if (plasmid_host_get(host, PLASMID_TEXT("name"), name, 99, &length) == PLASMID_OK)
    name[length] = 0;
  printf("%s %s\n", name, sale);
  fflush(stdout);
  check(plasmid_host_set(host, PLASMID_TEXT("name"), PLASMID_TEXT(id), NULL), "write");

  while (getchar() != EOF) continue;
  check(plasmid_node_close(node), "close");
  plasmid_changes_free(changes);
  plasmid_news_free(news);
  plasmid_host_free(host);
  plasmid_node_free(node);
  plasmid_config_free(config);
}

int main(int argc, char **argv) {
  for (int at = 2; at + 1 < argc; at += 2) run(argv[1], argv[at], argv[at + 1]);
  return 0;
}
