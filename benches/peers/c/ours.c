/*
 * plasmid through its C interface. The process reads one request per line, such as "set on",
 * and answers each with a line of JSON.
 */

#define _POSIX_C_SOURCE 199309L

#include <plasmid.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { WORD = 16, VALUE = 64, SETS = 100000, KEYS = 10000 };

/* The default message limit, which no benchmark message reaches. */
enum { BUDGET = 16 << 20 };
static char message[BUDGET];

static void must(plasmid_status status) {
  if (status == PLASMID_OK) return;
  fprintf(stderr, "%s\n", plasmid_status_name(status));
  exit(1);
}

static void *memory(size_t size) {
  void *bytes = malloc(size);
  if (!bytes) abort();
  return bytes;
}

static double now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static void put_key(char *key, unsigned number) {
  char text[WORD + 8];
  snprintf(text, sizeof text, "key-%012u", number);
  memcpy(key, text, WORD);
}

/* Write 64 random base64 characters. A linear congruential generator is good enough. */
static void put_value(char *value) {
  static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  static unsigned long long state = 1;
  for (int at = 0; at < VALUE; ++at) {
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    value[at] = alphabet[state >> 58];
  }
}

static plasmid_host *new_host(unsigned number, int history) {
  char id[WORD + 8];
  snprintf(id, sizeof id, "member-%09u", number);
  plasmid_config *config = NULL;
  plasmid_host *host = NULL;
  must(plasmid_config_new(&config));
  must(plasmid_config_set_history(config, (uint32_t)history));
  /* The baseline in Rust does not compress either. */
  must(plasmid_config_set_compression(config, 0));
  const uint64_t at = number + 1, generation = ((1750000000000 + 977 * at) << 16) + at % 65536;
  must(plasmid_config_set_generation(config, generation));
  must(plasmid_config_set_seed(config, number + 1));
  must(plasmid_config_set_nonce(config, number + 1));
  must(plasmid_host_new(id, WORD, config, &host));
  plasmid_config_free(config);
  return host;
}

/* Run one round with `a` as the initiator. Returns the total size of its messages. */
static size_t run_round(plasmid_host *a, plasmid_host *b, size_t budget) {
  size_t len = 0, all = 0;
  must(plasmid_host_initiate(a, message, budget, &len));
  while (len > 0) {
    all += len;
    must(plasmid_host_receive(b, message, len, message, budget, &len, NULL));
    plasmid_host *other = a;
    a = b;
    b = other;
  }
  return all;
}

/* Run one round on a stream, with `a` as the initiator. Returns the bytes of both directions. */
static size_t run_stream(plasmid_host *a, plasmid_host *b) {
  enum { CHUNK = 64 << 10 }; /* The size of a simulated socket read. */
  plasmid_stream *stream = NULL;
  plasmid_exchange *exchange = NULL;
  must(plasmid_stream_new(a, 1, &stream));
  must(plasmid_exchange_new(b, 1, &exchange));
  size_t len = 0, all = 0;
  for (uint32_t is_finished = 0; !is_finished;) {
    must(plasmid_stream_transmit(stream, message, CHUNK, &len));
    must(plasmid_exchange_receive(exchange, message, len));
    all += len;
    must(plasmid_exchange_transmit(exchange, message, CHUNK, &len));
    must(plasmid_stream_receive(stream, message, len));
    all += len;
    must(plasmid_stream_is_finished(stream, &is_finished));
  }
  plasmid_exchange_free(exchange);
  plasmid_stream_free(stream);
  return all;
}

static void sets(int history) {
  char *keys = memory((size_t)KEYS * WORD), *values = memory((size_t)SETS * VALUE);
  for (unsigned at = 0; at < KEYS; ++at) put_key(keys + at * WORD, at);
  for (unsigned at = 0; at < SETS; ++at) put_value(values + at * VALUE);
  plasmid_host *host = new_host(0, history);
  double start = now_ns();
  for (unsigned at = 0; at < SETS; ++at) {
    const char *key = keys + at % KEYS * WORD;
    must(plasmid_host_set(host, key, WORD, values + (size_t)at * VALUE, VALUE, NULL));
  }
  printf("{\"ns\": %f}\n", (now_ns() - start) / SETS);
  plasmid_host_free(host);
  free(keys);
  free(values);
}

static void cold_sync(int on_stream) {
  enum { PARTICIPANTS = 1000, KEYS_EACH = 100, ENTRIES = PARTICIPANTS * KEYS_EACH };
  plasmid_host *source = new_host(PARTICIPANTS, 1), *reader = new_host(PARTICIPANTS + 1, 1);
  /* The answer to an empty host's Syn contains the full state. */
  plasmid_host *empty = new_host(999999998, 1);
  char syn[1200], key[WORD], value[VALUE];
  size_t syn_len = 0, len = 0;
  must(plasmid_host_initiate(empty, syn, sizeof syn, &syn_len));
  for (unsigned number = 0; number < PARTICIPANTS; ++number) {
    plasmid_host *owner = new_host(number, 1);
    for (unsigned at = 0; at < KEYS_EACH; ++at) {
      put_key(key, number * KEYS_EACH + at);
      put_value(value);
      must(plasmid_host_set(owner, key, WORD, value, VALUE, NULL));
    }
    must(plasmid_host_receive(owner, syn, syn_len, message, BUDGET, &len, NULL));
    must(plasmid_host_receive(source, message, len, NULL, 0, &len, NULL));
    plasmid_host_free(owner);
  }
  double start = now_ns();
  size_t bytes = on_stream ? run_stream(reader, source) : run_round(reader, source, BUDGET);
  double ns = now_ns() - start;
  size_t last = 0;
  must(plasmid_host_key_count(reader, "member-000000999", WORD, &last));
  if (last != KEYS_EACH) abort();
  printf("{\"ns\": %f, \"bytes\": %f}\n", ns / ENTRIES, (double)bytes / ENTRIES);
  plasmid_host_free(empty);
  plasmid_host_free(reader);
  plasmid_host_free(source);
}

static void datagrams(void) {
  enum { ROUNDS = 10000, SETS_PER_ROUND = 5, KEY_COUNT = 100 };
  char keys[KEY_COUNT][WORD], value[VALUE];
  for (unsigned at = 0; at < KEY_COUNT; ++at) put_key(keys[at], at);
  put_value(value);
  plasmid_host *a = new_host(0, 1), *b = new_host(1, 1);
  double start = now_ns();
  for (unsigned at = 0; at < ROUNDS; ++at) {
    for (unsigned number = 0; number < SETS_PER_ROUND; ++number) {
      const char *key = keys[(at * SETS_PER_ROUND + number) % KEY_COUNT];
      must(plasmid_host_set(a, key, WORD, value, VALUE, NULL));
      must(plasmid_host_set(b, key, WORD, value, VALUE, NULL));
    }
    run_round(a, b, 1200);
  }
  printf("{\"ns\": %f}\n", (now_ns() - start) / ROUNDS);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

int main(void) {
  char line[80];
  while (fgets(line, sizeof line, stdin)) {
    if (!strncmp(line, "set", 3)) {
      sets(!strncmp(line, "set on", 6));
    } else if (!strncmp(line, "sync", 4)) {
      cold_sync(!strncmp(line, "sync stream", 11));
    } else if (!strncmp(line, "datagrams", 9)) {
      datagrams();
    } else {
      return 1;
    }
    fflush(stdout);
  }
  return 0;
}
