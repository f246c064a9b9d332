/* Times the calls of table.toml in C. benches/calls.py inserts them, and explains the protocol. */
#define _GNU_SOURCE
#include <plasmid.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define T PLASMID_TEXT
#define KEY T("few/0")
#define VALUE T("a value of thirty-two characters")
#define FEW T("few/")
#define MEMBER T("m0")
#define OUT out, sizeof out, &len
#define DAY 86400000
#define WAIT 10000

/* Calls a function, which must return this status. */
#define EXPECT(status, name, ...) check(plasmid_##name(__VA_ARGS__), PLASMID_##status, #name)
#define DO(...) EXPECT(OK, __VA_ARGS__)
/* These take the variable that is named after its type. */
#define FREE(name) plasmid_##name##_free(name)
#define DRAIN(name, type) \
  for (plasmid_##type it; !plasmid_##name##_next(name, &it);) continue
#define LIST(name, type) DRAIN(name, type); FREE(name)

plasmid_host *host, *peer, *spare, *watched, *gossiped, *guest, *joined, *made;
plasmid_node *node, *mate, *brief;
plasmid_gossiper *gossiper, *other;
plasmid_config *options, *lonely, *config;
plasmid_batch *batch;
plasmid_bytes *bytes;
plasmid_changes *changes;
plasmid_counters *counters;
plasmid_diffs *diffs;
plasmid_entries *entries;
plasmid_exchange *exchange;
plasmid_items *items;
plasmid_live *live;
plasmid_members *members;
plasmid_messages *messages;
plasmid_news *news;
plasmid_participants *participants;
plasmid_receipt *receipt;
plasmid_stream *stream;
plasmid_values *values;
char snapshot[1 << 26], out[1 << 16], syn[1200];
size_t snapshot_len, len, syn_len;
uint64_t number;
int64_t total;
uint32_t flag;

void check(plasmid_status status, plasmid_status expected, const char *name) {
  if (status == expected) return;
  fprintf(stderr, "%s has returned %s\n", name, plasmid_status_name(status));
  exit(1);
}

double seconds(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

double now(void) { return seconds(CLOCK_PROCESS_CPUTIME_ID); }
uint64_t unix_ms(void) { return (uint64_t)(seconds(CLOCK_REALTIME) * 1000); }

const char *fresh(void) {
  static unsigned turn;
  return &"ab"[++turn % 2];
}

void pull(plasmid_host *target, plasmid_host *source) {
  DO(stream_new, target, 1, &stream);
  DO(exchange_new, source, 1, &exchange);
  for (flag = 0; !flag; DO(stream_is_finished, stream, &flag)) {
    DO(stream_transmit, stream, OUT);
    if (len) DO(exchange_receive, exchange, out, len);
    DO(exchange_transmit, exchange, OUT);
    if (len) DO(stream_receive, stream, out, len);
  }
  FREE(stream), FREE(exchange);
}

void transmit(void) {
  char address[PLASMID_MAX_ADDRESS_BYTES];
  size_t size;
  do DO(gossiper_transmit, gossiper, OUT, address, sizeof address, &size, unix_ms());
  while (len);
}

void *wait_in_vain(void *reader) {
  for (plasmid_message it;;) plasmid_messages_next(reader, UINT64_MAX, &it);
  return NULL;
}

void set_up(int readers) {
  snapshot_len = fread(snapshot, 1, sizeof snapshot, fopen("snapshot", "rb"));
  DO(config_new, &options), DO(config_set_cluster, options, T("calls"));
  DO(config_new, &lonely), DO(config_set_cluster, lonely, T("brief"));
  plasmid_host **copies[] = {&host, &spare, &watched};
  for (int i = 0; i < 3; i++) DO(host_restore, snapshot, snapshot_len, options, copies[i]);
  DO(host_new, T("peer"), options, &peer), DO(host_new, T("guest"), options, &guest);
  DO(host_new, T("gossiped"), options, &gossiped);
  pull(peer, host), pull(host, peer), pull(gossiped, host);
  DO(gossiper_new, gossiped, T("here"), NULL, &gossiper);
  DO(node_new, T("node"), options, &node), DO(node_host, node, &joined);
  DO(node_wait_ready, node, WAIT, NULL), pull(joined, host);
  DO(node_new, T("mate"), options, &mate), DO(node_wait_joined, mate, WAIT);
  for (pthread_t thread; readers--;) {
    DO(host_messages, watched, T("other/"), &messages);
    pthread_create(&thread, NULL, wait_in_vain, messages);
  }
}

int main(int words, char **arguments) {
  set_up(atoi(arguments[words - 1]));
  for (int call, count; scanf("%d %d", &call, &count) == 2; fflush(stdout)) {
    // The calls go here.
  }
}
