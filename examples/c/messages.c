// Greets the cluster, and prints the messages of "chat" until it has been quiet for a minute.

#include <plasmid.h>
#include <stdio.h>

int main(void) {
  plasmid_node *node;
  plasmid_host *host;
  plasmid_messages *reader;
  plasmid_node_from_env(NULL, &node);
  plasmid_node_wait_ready(node, UINT64_MAX, NULL);
  plasmid_node_host(node, &host);
  plasmid_host_messages(host, PLASMID_TEXT("chat"), &reader);
  plasmid_status status = plasmid_host_broadcast(host, PLASMID_TEXT("chat"), PLASMID_TEXT("hello"));
  plasmid_perror("messages", host, status);

  plasmid_message message;
  while (plasmid_messages_next(reader, 60000, &message) == PLASMID_OK) {
    if (message.kind == PLASMID_GAP) puts("some messages are missing");
    else printf("%.*s\n", (int)message.value.len, message.value.data);
    fflush(stdout);
  }
  plasmid_messages_free(reader);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return status != PLASMID_OK;
}
