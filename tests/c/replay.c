// Usage: replay RECORDING DIR
//
// Replays a recording through the C API, and compares each result with the recorded one.
// tests/transcripts/RECORDINGS.md describes the format. DIR is an empty directory for the hosts'
// files.

#define _POSIX_C_SOURCE 200809L  // getline, open_memstream

#include "calls.h"
#include "gossiper_calls.h"

// A host, a stream, an exchange, a gossiper or a reader. At most one of the pointers is set.
typedef struct {
  plasmid_host *host;
  plasmid_stream *stream;
  plasmid_exchange *exchange;
  plasmid_gossiper *gossiper;
  plasmid_messages *messages;
} object;

enum { MAX_OBJECTS = 4096 };
static object objects[MAX_OBJECTS];
static size_t last_object;
static const char *dir;

static void free_object(object *freed) {
  plasmid_host_free(freed->host);
  plasmid_stream_free(freed->stream);
  plasmid_exchange_free(freed->exchange);
  plasmid_gossiper_free(freed->gossiper);
  plasmid_messages_free(freed->messages);
  memset(freed, 0, sizeof *freed);
}

// `plasmid_config_set` takes every option. The setters here get their only test from the replay.
static plasmid_status set_number(plasmid_config *config, const char *name, uint64_t setting) {
  static const struct {
    const char *name;
    plasmid_status (*set)(plasmid_config *, uint64_t);
  } setters[] = {
      {"change_records", plasmid_config_set_max_change_records},
      {"departed", plasmid_config_set_max_departed},
      {"evict_after_ms", plasmid_config_set_evict_after_ms},
      {"generation_ahead_ms", plasmid_config_set_generation_ahead_ms},
      {"shared_keys", plasmid_config_set_max_shared_keys},
      {"tombstone_age_ms", plasmid_config_set_tombstone_age_ms},
  };
  for (size_t i = 0; i < sizeof setters / sizeof *setters; i++)
    if (strcmp(name, setters[i].name) == 0) return setters[i].set(config, setting);
  return plasmid_config_set(config, name, strlen(name), setting);
}

// Replay `host ID` or `restore SNAPSHOT`.
static plasmid_status new_host(const char *call, plasmid_host **host) {
  const plasmid_slice from = next_bytes();
  plasmid_slice content = {NULL, 0};
  plasmid_config *config;
  const char *name;
  char *value, path[4096] = "";
  OK(plasmid_config_new(&config));
  while ((name = next_option(&value))) {
    if (strcmp(name, "path") == 0) {
      CHECK(snprintf(path, sizeof path, "%s/%s", dir, value) < (int)sizeof path);
      OK(plasmid_config_set_path(config, path, strlen(path)));
    } else if (strcmp(name, "content") == 0) {
      content = bytes_of(value);
    } else if (strcmp(name, "cluster") == 0) {
      const plasmid_slice cluster = bytes_of(value);
      OK(plasmid_config_set_cluster(config, cluster.data, cluster.len));
    } else if (strcmp(name, "secrets") == 0) {
      const plasmid_slice secret = bytes_of(value);
      OK(plasmid_config_add_secret(config, secret.data, secret.len));
    } else {
      OK(set_number(config, name, number_of(value)));
    }
  }
  if (content.data) {
    FILE *file = fopen(path, "wb");
    CHECK(file && fwrite(content.data, 1, content.len, file) == content.len);
    CHECK(fclose(file) == 0);
  }
  const plasmid_status status = strcmp(call, "restore") == 0
                                    ? plasmid_host_restore(from.data, from.len, config, host)
                                    : plasmid_host_new(from.data, from.len, config, host);
  plasmid_config_free(config);
  return status;
}

// Replay `create_stream` or `exchange`.
static plasmid_status new_end(plasmid_host *host, int is_stream, object *created) {
  uint32_t one_round = 1, mode = PLASMID_PULL;
  const char *name;
  char *value;
  while ((name = next_option(&value))) {
    if (strcmp(name, "one_round") == 0)
      one_round = (uint32_t)number_of(value);
    else if (strcmp(name, "mode") == 0)
      mode = (uint32_t)number_of(value);
    else
      fault("unknown option", name);
  }
  if (!is_stream) return plasmid_exchange_new(host, one_round, &created->exchange);
  OK(plasmid_stream_new(host, one_round, &created->stream));
  return plasmid_stream_set_mode(created->stream, mode);
}

static plasmid_status call_end(const object *on, const char *name) {
  plasmid_stream *stream = on->stream;
  plasmid_exchange *exchange = on->exchange;
  if (strcmp(name, "transmit") == 0) {
    const size_t max = next_number();
    buffer(max);
    return with_bytes(stream ? plasmid_stream_transmit(stream, out, max, &out_len)
                             : plasmid_exchange_transmit(exchange, out, max, &out_len));
  }
  if (strcmp(name, "receive") == 0) {
    const plasmid_slice data = next_bytes();
    return with_none(stream ? plasmid_stream_receive(stream, data.data, data.len)
                            : plasmid_exchange_receive(exchange, data.data, data.len));
  }
  if (strcmp(name, "rounds") == 0)
    return with_number(stream ? plasmid_stream_rounds(stream, &number)
                              : plasmid_exchange_rounds(exchange, &number));
  if (strcmp(name, "finished") == 0) {
    uint32_t flag = 0;
    OK(stream ? plasmid_stream_is_finished(stream, &flag)
              : plasmid_exchange_is_finished(exchange, &flag));
    fputs(flag ? "true" : "false", printed);
    return PLASMID_OK;
  }
  if (strcmp(name, "gossip") != 0) fault("unknown call", name);
  return with_none(plasmid_stream_gossip(stream));
}

static plasmid_status new_reader(plasmid_host *host, object *created) {
  const plasmid_slice prefix = next_bytes();
  return plasmid_host_messages(host, prefix.data, prefix.len, &created->messages);
}

// Replay `take COUNT`, after which the queue must be empty.
static plasmid_status take(plasmid_messages *messages) {
  plasmid_message message;
  int count = 0;
  fputc('[', printed);
  for (uint64_t left = next_number(); left > 0; left--) {
    OK(plasmid_messages_next(messages, 0, &message));
    const plasmid_slice parts[] = {message.sender, message.topic, message.value};
    CHECK(message.kind == PLASMID_MESSAGE || message.kind == PLASMID_GAP);
    print_comma(&count);
    fputs(message.kind == PLASMID_GAP ? "[gap" : "[message", printed);
    for (size_t i = 0; i < COUNT(parts); i++) {
      fputc(',', printed);
      print_bytes(parts[i]);
    }
    fputc(']', printed);
  }
  fputc(']', printed);
  CHECK_STATUS(PLASMID_TIMED_OUT, plasmid_messages_next(messages, 0, &message));
  return PLASMID_OK;
}

static plasmid_status call_reader(object *on, const char *name) {
  if (strcmp(name, "take") == 0) return take(on->messages);
  if (strcmp(name, "close") != 0) fault("unknown call", name);
  free_object(on);
  return with_none(PLASMID_OK);
}

// Run the call `name` on the object `on`. If it creates an object, store that in `created`.
static plasmid_status call(object *on, const char *name, object *created) {
  const int is_stream = strcmp(name, "create_stream") == 0;
  if (on == objects) return new_host(name, &created->host);
  if (on->messages) return call_reader(on, name);
  if (on->gossiper) return call_gossiper(on->gossiper, name);
  if (!on->host) return call_end(on, name);
  if (strcmp(name, "gossiper") == 0) return new_gossiper(on->host, &created->gossiper);
  if (strcmp(name, "messages") == 0) return new_reader(on->host, created);
  if (is_stream || strcmp(name, "exchange") == 0) return new_end(on->host, is_stream, created);
  if (strcmp(name, "close") != 0) return call_host(on->host, name);
  OK(plasmid_host_close(on->host));
  free_object(on);
  return with_none(PLASMID_OK);
}

// Print a failed call's result: `!`, the name of the error, and for some errors the required budget
// or the exceeded limit.
static void print_reason(const object *on, plasmid_status status) {
  fputs("! ", printed);
  if (status == PLASMID_BUFFER_TOO_SHORT) {
    fprintf(printed, "budget %zu", out_len);
  } else if (status == PLASMID_NOT_FOUND) {
    fputs("unknown_participant", printed);
  } else if (status == PLASMID_INVALID_ARGUMENT) {
    fputs("own_participant", printed);
  } else {
    for (const char *c = plasmid_status_name(status) + strlen("PLASMID_"); *c; c++)
      fputc(tolower((unsigned char)*c), printed);
  }
  if (status != PLASMID_LIMIT) return;
  if (text_len == 0) OK(plasmid_host_error(on->host, status, text, sizeof text, &text_len));
  // The first word of the error text is the name of the limit.
  fprintf(printed, " %.*s", (int)strcspn(text, " "), text);
}

// Replay one line, `@N CALL WORD ... = RESULT`, and exit if the result differs.
static void replay(char *line) {
  char *expected = strstr(line, " = "), *result = NULL;
  size_t result_len = 0;
  if (!expected) fault("no result", line);
  *expected = 0;
  expected += strlen(" = ");
  const char *place = strtok(line, " "), *name = next_word();
  const size_t at = *place == '@' ? strtoull(place + 1, NULL, 10) : SIZE_MAX;
  if (at > last_object || last_object + 1 == MAX_OBJECTS) fault("no object", place);

  object *on = &objects[at], *created = &objects[last_object + 1];
  printed = open_memstream(&result, &result_len);
  number = text_len = out_len = 0;
  const plasmid_status status = call(on, name, created);
  if (next()) fault("too many words", name);
  if (status != PLASMID_OK) {
    print_reason(at == 0 ? created : on, status);
    free_object(created);
  } else if (created->host || created->stream || created->exchange || created->gossiper ||
             created->messages) {
    fprintf(printed, "@%zu", ++last_object);
  }
  fclose(printed);
  if (strcmp(result, expected) != 0) {
    fprintf(stderr, "%s:%d: %s returns %.1000s\n", recording, line_number, name, result);
    fprintf(stderr, "instead of %.1000s\n", expected);
    exit(1);
  }
  free(result);
}

int main(int argc, char **argv) {
  if (argc != 3) {
    fprintf(stderr, "usage: replay RECORDING DIR\n");
    return 2;
  }
  recording = argv[1];
  dir = argv[2];
  FILE *file = fopen(recording, "r");
  CHECK(file);
  char *line = NULL;
  size_t capacity = 0;
  while (getline(&line, &capacity, file) > 0) {
    line_number++;
    line[strcspn(line, "\n")] = 0;
    replay(line);
  }
  CHECK(line_number > 0);
  free(line);
  free(out);
  fclose(file);
  while (last_object > 0) free_object(&objects[last_object--]);
  return 0;
}
