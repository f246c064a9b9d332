// Publishes its load, and prints everything that the members of its cluster write.
// Usage: member [CLUSTER [VALUE]]. With a value, it also sets the shared flag "sale".

#include <plasmid.h>
#include <stdio.h>

int main(int argc, char **argv) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_host *host;
  plasmid_news *news;
  plasmid_changes *changes;
  plasmid_change change;
  setvbuf(stdout, NULL, _IONBF, 0);
  plasmid_config_new(&config);
  plasmid_config_set_cluster(config, PLASMID_TEXT(argc > 1 ? argv[1] : "shop"));
  plasmid_node_new(NULL, 0, config, &node);
  plasmid_node_host(node, &host);
  plasmid_news_new(host, &news);
  plasmid_host_changes(host, NULL, &changes);

  // If one of the calls above has failed, this call returns the same error.
  plasmid_status status =
      plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL);
  if (!status && argc > 2)
    status = plasmid_shared_set(host, PLASMID_TEXT("sale"), PLASMID_TEXT(argv[2]), NULL);
  for (; !status; status = plasmid_news_wait_uninterrupted(news, UINT64_MAX))
    while (plasmid_changes_next(changes, &change) == PLASMID_OK)
      if (change.kind == PLASMID_CHANGE_SET)
        printf("%.*s: %.*s is %.*s\n", (int)change.participant.len, change.participant.data,
               (int)change.key.len, change.key.data, (int)change.value.len, change.value.data);
  fprintf(stderr, "%s\n", plasmid_status_name(status));
  return 1;
}
