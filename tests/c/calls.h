// Replays recorded calls on a host. Each function parses the arguments of one call, runs it, and
// prints the result.

#pragma once

#include "words.h"

typedef plasmid_status setter(plasmid_host *, const void *, size_t, const void *, size_t,
                              uint64_t *);
typedef plasmid_status expiring_setter(plasmid_host *, const void *, size_t, const void *, size_t,
                                       uint64_t, uint64_t *);

static plasmid_status set_by(plasmid_host *host, setter *set, expiring_setter *set_expiring) {
  const plasmid_slice key = next_bytes(), value = next_bytes();
  const char *ttl = only_option("ttl_ms");
  return with_number(
      ttl ? set_expiring(host, key.data, key.len, value.data, value.len, number_of(ttl), &number)
          : set(host, key.data, key.len, value.data, value.len, &number));
}

static plasmid_status set(plasmid_host *host) {
  return set_by(host, plasmid_host_set, plasmid_host_set_expiring);
}

static plasmid_status shared_set(plasmid_host *host) {
  return set_by(host, plasmid_shared_set, plasmid_shared_set_expiring);
}

static plasmid_status shared_delete(plasmid_host *host) {
  const plasmid_slice key = next_bytes();
  const plasmid_status status = plasmid_shared_delete(host, key.data, key.len, &number);
  return number == 0 ? with_none(status) : with_number(status);
}

// The error text of the current call. `batch` saves it here before freeing the handle that owns it.
static char text[512];
static size_t text_len;

// Replay `batch set KEY VALUE delete KEY ...`.
static plasmid_status batch(plasmid_host *host) {
  plasmid_batch *batch;
  OK(plasmid_batch_new(host, &batch));
  for (const char *verb; (verb = next());) {
    const plasmid_slice key = next_bytes();
    if (strcmp(verb, "delete") == 0) {
      OK(plasmid_batch_delete(batch, key.data, key.len));
    } else {
      const plasmid_slice value = next_bytes();
      if (strcmp(verb, "set") != 0) fault("expected set or delete", verb);
      OK(plasmid_batch_set(batch, key.data, key.len, value.data, value.len));
    }
  }
  const plasmid_status status = plasmid_batch_commit(batch, &number);
  OK(plasmid_batch_error(batch, status, text, sizeof text, &text_len));
  plasmid_batch_free(batch);
  return with_number(status);
}

static plasmid_status compact(plasmid_host *host) {
  const char *up_to = next();
  return with_number(plasmid_host_compact(host, up_to ? number_of(up_to) : PLASMID_ALL, &number));
}

static plasmid_status tick(plasmid_host *host) {
  return with_none(plasmid_host_tick(host, next_number()));
}

static plasmid_status id(plasmid_host *host) {
  const size_t max = PLASMID_MAX_ID_BYTES;
  return with_bytes(plasmid_host_id(host, buffer(max), max, &out_len));
}

// An upper bound on the length of a value in a recording.
enum { MAX_BYTES = 1 << 21 };

static plasmid_status get(plasmid_host *host) {
  const plasmid_slice key = next_bytes();
  char *participant = only_option("participant");
  buffer(MAX_BYTES);
  if (!participant)
    return or_none(
        with_bytes(plasmid_host_get(host, key.data, key.len, out, MAX_BYTES, &out_len)));
  const plasmid_slice of = bytes_of(participant);
  return or_none(with_bytes(
      plasmid_host_get_from(host, of.data, of.len, key.data, key.len, out, MAX_BYTES, &out_len)));
}

static plasmid_status shared_get(plasmid_host *host) {
  const plasmid_slice key = next_bytes();
  buffer(MAX_BYTES);
  return or_none(
      with_bytes(plasmid_shared_get(host, key.data, key.len, out, MAX_BYTES, &out_len)));
}

static plasmid_status shared_last_refusal(plasmid_host *host) {
  buffer(MAX_BYTES);
  const plasmid_status status = plasmid_shared_last_refusal(host, out, MAX_BYTES, &out_len);
  if (status == PLASMID_OK) fwrite(out, 1, out_len, printed);
  return or_none(status);
}

// Print `[VERSION,KEY,VALUE]` for each entry, omitting KEY unless `has_key`. Free the iterator.
static plasmid_status with_entries(plasmid_status status, plasmid_entries *entries, int has_key) {
  plasmid_entry entry;
  int count = 0;
  // An unknown participant is printed as an empty list.
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  fputc('[', printed);
  while ((status = plasmid_entries_next(entries, &entry)) == PLASMID_OK) {
    print_comma(&count);
    fprintf(printed, "[%" PRIu64 ",", entry.version);
    if (has_key) {
      print_bytes(entry.key);
      fputc(',', printed);
    }
    print_bytes(entry.value);
    fputc(']', printed);
  }
  fputc(']', printed);
  plasmid_entries_free(entries);
  return status == PLASMID_NOT_FOUND ? PLASMID_OK : status;
}

static plasmid_status history(plasmid_host *host) {
  const plasmid_slice key = next_bytes(), of = bytes_of(only_option("participant"));
  plasmid_entries *entries;
  const plasmid_status status =
      plasmid_host_history(host, of.data, of.len, key.data, key.len, &entries);
  return with_entries(status, entries, 0);
}

static plasmid_status entries_by(plasmid_host *host, uint32_t order) {
  const plasmid_slice of = next_bytes();
  plasmid_entries *entries;
  const plasmid_status status = plasmid_host_entries(host, of.data, of.len, order, &entries);
  return with_entries(status, entries, 1);
}

static plasmid_status entries(plasmid_host *host) { return entries_by(host, PLASMID_BY_KEY); }

static plasmid_status updates(plasmid_host *host) { return entries_by(host, PLASMID_BY_VERSION); }

static plasmid_status shared_entries(plasmid_host *host) {
  plasmid_entries *entries;
  const plasmid_status status = plasmid_shared_entries(host, &entries);
  return with_entries(status, entries, 1);
}

static plasmid_status participants(plasmid_host *host) {
  const char *status = only_option("status");
  plasmid_participants *participants;
  plasmid_participant next;
  int count = 0;
  OK(plasmid_host_participants(host, (uint32_t)number_of(status ? status : "present"),
                               &participants));
  fputc('[', printed);
  while (plasmid_participants_next(participants, &next) == PLASMID_OK) {
    print_comma(&count);
    print_bytes(next.id);
  }
  fputc(']', printed);
  plasmid_participants_free(participants);
  return PLASMID_OK;
}

static plasmid_status presence(plasmid_host *host) {
  static const char *const names[] = {"", "present", "left", "evicted"};
  const plasmid_slice of = next_bytes();
  uint32_t found = 0;
  const plasmid_status status = plasmid_host_presence(host, of.data, of.len, &found);
  CHECK(found < COUNT(names));
  fputs(names[found], printed);
  return or_none(status);
}

static plasmid_status member_state(plasmid_host *host) {
  static const char *const names[] = {"", "alive", "suspect", "failed", "stopped"};
  const plasmid_slice of = next_bytes();
  uint32_t found = 0;
  const plasmid_status status = plasmid_host_member_state(host, of.data, of.len, &found);
  CHECK(found < COUNT(names));
  fputs(names[found], printed);
  return or_none(status);
}

static plasmid_status mark(plasmid_host *host) {
  const plasmid_slice of = next_bytes();
  return with_none(plasmid_host_mark(host, of.data, of.len, (uint32_t)next_number()));
}

// Recordings show version 0 for an unknown participant.
static plasmid_status max_version(plasmid_host *host) {
  const plasmid_slice of = next_bytes();
  const plasmid_status status = plasmid_host_max_version(host, of.data, of.len, &number);
  return with_number(status == PLASMID_NOT_FOUND ? PLASMID_OK : status);
}

// The participant argument is optional, and defaults to the host's own id.
static plasmid_status gc_version(plasmid_host *host) {
  char *participant = next();
  OK(plasmid_host_id(host, buffer(PLASMID_MAX_ID_BYTES), PLASMID_MAX_ID_BYTES, &out_len));
  const plasmid_slice own = {out, out_len}, of = participant ? bytes_of(participant) : own;
  return or_none(with_number(plasmid_host_compacted_version(host, of.data, of.len, &number)));
}

static plasmid_status acked_by(plasmid_host *host) {
  return with_number(plasmid_host_acked_by(host, next_number(), &number));
}

// Print `[KIND,ID,KEY,VALUE,VERSION,GENERATION,SHARED]`.
static void print_change(const plasmid_change *change) {
  static const char *const kinds[] = {"",      "set",     "delete",   "join",  "leave",
                                      "evict", "replace", "conflict", "reset", "suspect",
                                      "fail",  "stop",    "recover"};
  const plasmid_slice parts[] = {change->participant, change->key, change->value};
  CHECK(change->kind < COUNT(kinds));
  fprintf(printed, "[%s,", kinds[change->kind]);
  for (size_t i = 0; i < COUNT(parts); i++) {
    print_bytes(parts[i]);
    fputc(',', printed);
  }
  fprintf(printed, "%" PRIu64 ",%" PRIu64 ",%s]", change->version, change->generation,
          change->is_shared ? "true" : "false");
}

// Print one page of changes as `[CHANGES,CURSOR]`. The C API hides pages, but its cursor advances
// only at the end of a page, so read until the cursor changes.
static plasmid_status changes(plasmid_host *host) {
  plasmid_changes_options options = {.page_size = 1024};
  plasmid_changes *changes;
  plasmid_change change;
  plasmid_status status;
  const char *name;
  char *value;
  int count = 0;
  while ((name = next_option(&value))) {
    if (strcmp(name, "limit") == 0)
      options.page_size = number_of(value);
    else if (strcmp(name, "prefix") == 0)
      options.prefix = bytes_of(value);
    else if (strcmp(name, "participant") == 0)
      options.participant = bytes_of(value);
    else if (strcmp(name, "cursor") == 0)
      options.cursor = bytes_of(value);
    else
      fault("unknown option", name);
  }
  // A recorded limit of 0 means the smallest page, but in the C API, 0 selects the default size.
  if (options.page_size == 0) options.page_size = 1;
  OK(plasmid_host_changes(host, &options, &changes));
  buffer(PLASMID_MAX_CURSOR_BYTES);
  fputs("[[", printed);
  do {
    status = plasmid_changes_next(changes, &change);
    if (status == PLASMID_OK) {
      print_comma(&count);
      print_change(&change);
    }
    OK(plasmid_changes_cursor(changes, out, PLASMID_MAX_CURSOR_BYTES, &out_len));
  } while (status == PLASMID_OK && out_len == options.cursor.len &&
           memcmp(out, options.cursor.data, out_len) == 0);
  fputs("],", printed);
  with_bytes(PLASMID_OK);
  fputc(']', printed);
  plasmid_changes_free(changes);
  return status == PLASMID_NOT_FOUND ? PLASMID_OK : status;
}

static plasmid_status snapshot(plasmid_host *host) {
  plasmid_bytes *created;
  plasmid_slice all;
  OK(plasmid_host_snapshot(host, &created));
  OK(plasmid_bytes_data(created, &all));
  print_bytes(all);
  plasmid_bytes_free(created);
  return PLASMID_OK;
}

static plasmid_status initiate(plasmid_host *host) {
  const size_t budget = next_number();
  return with_bytes(plasmid_host_initiate(host, buffer(budget), budget, &out_len));
}

static plasmid_status receive(plasmid_host *host) {
  const plasmid_slice message = next_bytes();
  const size_t budget = next_number();
  uint32_t again = 0;
  buffer(budget);
  const plasmid_status status = with_bytes(
      plasmid_host_receive(host, message.data, message.len, out, budget, &out_len, &again));
  if (again) fputs(" again", printed);
  return status;
}

static plasmid_status broadcast(plasmid_host *host) {
  const plasmid_slice topic = next_bytes(), value = next_bytes();
  return with_none(plasmid_host_broadcast(host, topic.data, topic.len, value.data, value.len));
}

static plasmid_status send_to(plasmid_host *host) {
  const plasmid_slice to = next_bytes(), topic = next_bytes(), value = next_bytes();
  return with_none(
      plasmid_host_send(host, to.data, to.len, topic.data, topic.len, value.data, value.len));
}

static int64_t total;

static plasmid_status with_total(plasmid_status status) {
  if (status == PLASMID_OK) fprintf(printed, "%" PRId64, total);
  return status;
}

static plasmid_status total_add(plasmid_host *host) {
  const plasmid_slice prefix = next_bytes(), name = next_bytes();
  const int64_t amount = strtoll(next_word(), NULL, 10);
  const uint64_t ttl = number_of(only_option("ttl_ms"));
  return with_total(
      plasmid_total_add(host, prefix.data, prefix.len, name.data, name.len, amount, ttl, &total));
}

static plasmid_status read_total(plasmid_host *host, uint64_t *ttl) {
  const plasmid_slice prefix = next_bytes(), name = next_bytes();
  // The call must overwrite both outputs, also if there is no total.
  total = -1;
  if (ttl) *ttl = UINT64_MAX;
  return plasmid_total_get(host, prefix.data, prefix.len, name.data, name.len, &total, ttl);
}

static plasmid_status total_get(plasmid_host *host) { return with_total(read_total(host, NULL)); }

static plasmid_status total_ttl_ms(plasmid_host *host) {
  const plasmid_status status = read_total(host, &number);
  return number == 0 ? with_none(status) : with_number(status);
}

static plasmid_status total_clear(plasmid_host *host) {
  const plasmid_slice prefix = next_bytes(), name = next_bytes();
  return with_none(plasmid_total_clear(host, prefix.data, prefix.len, name.data, name.len));
}

static plasmid_status total_clear_all(plasmid_host *host) {
  const plasmid_slice prefix = next_bytes();
  return with_none(plasmid_total_clear_all(host, prefix.data, prefix.len));
}

// The dispatch table for recorded calls. Each row sets one pointer: `call` for a function in this
// file, or another field for a library function with that signature.
static const struct {
  const char *name;
  plasmid_status (*call)(plasmid_host *);
  plasmid_status (*change)(plasmid_host *, uint64_t *);
  plasmid_status (*change_of)(plasmid_host *, const void *, size_t, uint64_t *);
  plasmid_status (*read)(const plasmid_host *, uint64_t *);
  plasmid_status (*read_size)(const plasmid_host *, size_t *);
  plasmid_status (*read_of)(const plasmid_host *, const void *, size_t, uint64_t *);
} calls[] = {
    {"acked_by", .call = acked_by},
    {"acked_version", .read_of = plasmid_host_acked_version},
    {"batch", .call = batch},
    {"broadcast", .call = broadcast},
    {"changes", .call = changes},
    {"compact", .call = compact},
    {"conflicts", .read = plasmid_host_conflicts},
    {"delete", .change_of = plasmid_host_delete},
    {"entries", .call = entries},
    {"evict", .change_of = plasmid_host_evict},
    {"forgotten", .read = plasmid_host_forgotten},
    {"gc_version", .call = gc_version},
    {"generation", .read = plasmid_host_generation},
    {"generation_of", .read_of = plasmid_host_generation_of},
    {"get", .call = get},
    {"history", .call = history},
    {"id", .call = id},
    {"initiate", .call = initiate},
    {"last_heard", .read_of = plasmid_host_last_heard},
    {"leave", .change = plasmid_host_leave},
    {"mark", .call = mark},
    {"max_version", .call = max_version},
    {"member_state", .call = member_state},
    {"participants", .call = participants},
    {"receive", .call = receive},
    {"renew", .change = plasmid_host_renew},
    {"room_needed", .read_size = plasmid_host_room_needed},
    {"send", .call = send_to},
    {"set", .call = set},
    {"shared_delete", .call = shared_delete},
    {"shared_entries", .call = shared_entries},
    {"shared_get", .call = shared_get},
    {"shared_last_refusal", .call = shared_last_refusal},
    {"shared_len", .read_size = plasmid_shared_key_count},
    {"shared_refusals", .read = plasmid_shared_refusals},
    {"shared_set", .call = shared_set},
    {"skipped", .read = plasmid_host_skipped},
    {"snapshot", .call = snapshot},
    {"staleness", .read_of = plasmid_host_staleness},
    {"status", .call = presence},
    {"tick", .call = tick},
    {"total_add", .call = total_add},
    {"total_clear", .call = total_clear},
    {"total_clear_all", .call = total_clear_all},
    {"total_get", .call = total_get},
    {"total_ttl_ms", .call = total_ttl_ms},
    {"updates", .call = updates},
    {"write_delay_ms", .read = plasmid_host_write_delay},
};

static plasmid_status call_host(plasmid_host *host, const char *name) {
  size_t i = 0;
  while (i < COUNT(calls) && strcmp(name, calls[i].name) != 0) i++;
  if (i == COUNT(calls)) fault("unknown call", name);
  if (calls[i].call) return calls[i].call(host);
  if (calls[i].change) return with_number(calls[i].change(host, &number));
  if (calls[i].read) return with_number(calls[i].read(host, &number));
  if (calls[i].read_size) {
    OK(calls[i].read_size(host, &out_len));
    number = out_len;
    return with_number(PLASMID_OK);
  }
  const plasmid_slice of = next_bytes();
  if (calls[i].change_of) return with_number(calls[i].change_of(host, of.data, of.len, &number));
  return or_none(with_number(calls[i].read_of(host, of.data, of.len, &number)));
}
