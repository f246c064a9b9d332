// A process of the demo. process.rs describes what it does.

#include <inttypes.h>
#include <plasmid.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

// The host of this process: its own map, and copies of the maps of all others.
static plasmid_host *host;

// If a call has failed, print the error and exit.
static void check(plasmid_status status) {
  char text[512];
  size_t len = 0;
  if (status == PLASMID_OK) return;
  plasmid_host_error(host, status, text, sizeof text, &len);
  fprintf(stderr, "%s: %.*s\n", plasmid_status_name(status), (int)len, text);
  exit(1);
}

static int equals(plasmid_slice slice, const char *text) {
  return slice.len == strlen(text) && memcmp(slice.data, text, slice.len) == 0;
}

static uint64_t add(uint64_t checksum, plasmid_slice part) {
  for (size_t i = 0; i < part.len; i++)
    checksum = (checksum ^ (unsigned char)part.data[i]) * 0x100000001b3;
  return checksum * 0x100000001b3;  // as if a zero byte ended each part
}

// A checksum of the keys and values of all processes.
static uint64_t checksum_all(void) {
  plasmid_participants *participants;
  plasmid_participant participant;
  plasmid_entries *entries;
  plasmid_entry entry;
  uint64_t checksum = 0xcbf29ce484222325;
  check(plasmid_host_participants(host, PLASMID_PARTICIPANT_PRESENT, &participants));
  while (plasmid_participants_next(participants, &participant) == PLASMID_OK) {
    const plasmid_slice id = participant.id;
    check(plasmid_host_entries(host, id.data, id.len, PLASMID_BY_KEY, &entries));
    while (plasmid_entries_next(entries, &entry) == PLASMID_OK)
      if (!equals(entry.key, "checksum"))
        checksum = add(add(add(checksum, id), entry.key), entry.value);
    plasmid_entries_free(entries);
  }
  plasmid_participants_free(participants);
  return checksum;
}

int main(int argc, char **argv) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_news *news;
  plasmid_changes *changes;
  plasmid_change change;
  char text[64];

  // If one of these calls fails, the next ones on its object return the same error.
  plasmid_config_new(&config);
  plasmid_config_set_cluster(config, PLASMID_TEXT(argc > 1 ? argv[1] : "demo"));
  plasmid_node_new(NULL, 0, config, &node);
  plasmid_node_host(node, &host);
  check(plasmid_host_set(host, PLASMID_TEXT("language"), PLASMID_TEXT("C"), NULL));
  snprintf(text, sizeof text, "%d", (int)getpid());
  check(plasmid_host_set(host, PLASMID_TEXT("pid"), PLASMID_TEXT(text), NULL));
  check(plasmid_news_new(host, &news));
  check(plasmid_host_changes(host, NULL, &changes));

  for (int is_running = 1; is_running;) {
    check(plasmid_news_wait_uninterrupted(news, UINT64_MAX));
    while (plasmid_changes_next(changes, &change) == PLASMID_OK) {
      const plasmid_slice value = change.value;
      if (!change.is_shared || change.kind != PLASMID_CHANGE_SET) continue;
      if (equals(change.key, "flag"))
        check(plasmid_host_set(host, PLASMID_TEXT("flag"), value.data, value.len, NULL));
      if (equals(change.key, "check")) {
        snprintf(text, sizeof text, "%.*s %016" PRIx64, (int)value.len, value.data, checksum_all());
        check(plasmid_host_set(host, PLASMID_TEXT("checksum"), PLASMID_TEXT(text), NULL));
      }
      if (equals(change.key, "stop")) is_running = 0;
    }
  }

  plasmid_changes_free(changes);
  plasmid_news_free(news);
  plasmid_host_free(host);
  plasmid_node_free(node);
  plasmid_config_free(config);
  return 0;
}
