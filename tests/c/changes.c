// Following the changes of a host: readers and cursors.

#include "hosts.h"

// A stored cursor.
typedef struct {
  char bytes[PLASMID_MAX_CURSOR_BYTES];
  size_t len;
} cursor;

static const cursor START = {"", 0};

// Create a reader that starts at the cursor `from`.
static plasmid_changes *reader_at(plasmid_host *host, const cursor *from, size_t page_size,
                                  const char *prefix, const char *participant) {
  const plasmid_changes_options options = {{prefix, strlen(prefix)},
                                           {participant, strlen(participant)},
                                           {from->bytes, from->len},
                                           page_size};
  plasmid_changes *changes = NULL;
  OK(plasmid_host_changes(host, &options, &changes));
  return changes;
}

static void append(char *text, size_t *used, plasmid_slice slice) {
  CHECK(*used + slice.len + 2 < 1024);
  text[(*used)++] = ' ';
  memcpy(text + *used, slice.data, slice.len);
  *used += slice.len;
}

// Read all pending changes, and format each as a line `KIND ID VERSION [KEY [VALUE]]`.
static const char *text_of(plasmid_changes *changes) {
  static const char *const kinds[] = {"?",     "set",   "delete",  "join",
                                      "leave", "evict", "replace", "conflict"};
  static char text[1024];
  size_t used = 0;
  plasmid_change change;
  plasmid_status status;
  while ((status = plasmid_changes_next(changes, &change)) == PLASMID_OK) {
    const uint32_t kind = change.kind;
    if (kind == PLASMID_CHANGE_RESET) {
      CHECK(change.participant.len == 0 && !change.key.data && !change.value.data && used == 0);
      used += (size_t)snprintf(text, sizeof text, "reset\n");
      continue;
    }
    CHECK(kind >= PLASMID_CHANGE_SET && kind <= PLASMID_CHANGE_CONFLICT && change.generation > 0);
    CHECK((change.key.data != NULL) == (kind <= PLASMID_CHANGE_DELETE));
    CHECK((change.value.data != NULL) == (kind == PLASMID_CHANGE_SET));
    CHECK((change.key.data || change.key.len == 0) && (change.value.data || change.value.len == 0));
    used += (size_t)snprintf(text + used, sizeof text - used, "%s", kinds[kind]);
    append(text, &used, change.participant);
    used += (size_t)snprintf(text + used, sizeof text - used, " %llu",
                             (unsigned long long)change.version);
    if (change.key.data) append(text, &used, change.key);
    if (change.value.data) append(text, &used, change.value);
    text[used++] = '\n';
  }
  CHECK_STATUS(PLASMID_NOT_FOUND, status);
  text[used] = 0;
  return text;
}

// Like text_of, but also store the final cursor in `next` unless it is NULL, and free the reader.
static const char *page_text(plasmid_changes *changes, cursor *next) {
  const char *text = text_of(changes);
  if (next) OK(plasmid_changes_cursor(changes, next->bytes, sizeof next->bytes, &next->len));
  plasmid_changes_free(changes);
  return text;
}

#define PAGE_IS(expected, changes, next)                                                 \
  do {                                                                                   \
    const char *const text_ = page_text((changes), (next));                              \
    if (strcmp(text_, (expected)) != 0) {                                                \
      fprintf(stderr, "%s:%d: the page is\n%sinstead of\n%s", __FILE__, __LINE__, text_, \
              expected);                                                                 \
      exit(1);                                                                           \
    }                                                                                    \
  } while (0)

// Read all pending changes, and return their number.
static int count(plasmid_changes *changes) {
  plasmid_change change;
  int number = 0;
  while (plasmid_changes_next(changes, &change) == PLASMID_OK) number++;
  return number;
}

// Check that a reader with the unusable cursor `at` returns a reset, followed by the entire state.
static void check_refused_cursor(plasmid_host *host, const cursor *at) {
  plasmid_changes *changes = reader_at(host, at, 0, "", "");
  plasmid_change change;
  OK(plasmid_changes_next(changes, &change));
  CHECK(change.kind == PLASMID_CHANGE_RESET);
  const int after_reset = count(changes);
  plasmid_changes_free(changes);
  changes = reader_at(host, &START, 0, "", "");
  CHECK(after_reset > 0 && after_reset == count(changes));
  plasmid_changes_free(changes);
}

// A reader tracks its own position, so the program needs no cursor.
static void a_reader_remembers_what_it_has_returned(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL);
  plasmid_changes *changes = NULL;
  OK(plasmid_host_changes(b, NULL, &changes));
  CHECK(strcmp(text_of(changes), "join b 0\n") == 0);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("1"), NULL));
  exchange(a, b);
  CHECK(strcmp(text_of(changes), "join a 1\nset a 1 k 1\n") == 0);
  CHECK(strcmp(text_of(changes), "") == 0);

  // Read only the first of two changes. The second must stay pending.
  OK(plasmid_host_set(a, BYTES("k"), BYTES("2"), NULL));
  OK(plasmid_host_set(a, BYTES("l"), BYTES("3"), NULL));
  exchange(a, b);
  plasmid_change change;
  OK(plasmid_changes_next(changes, &change));
  CHECK(SLICE_IS("k", change.key) && SLICE_IS("2", change.value) && change.version == 2);
  OK(plasmid_host_set(a, BYTES("m"), BYTES("4"), NULL));
  exchange(a, b);
  // A cursor taken in the middle of a page repeats that page, so no change is lost.
  cursor at = START;
  OK(plasmid_changes_cursor(changes, at.bytes, sizeof at.bytes, &at.len));
  CHECK(strcmp(text_of(changes), "set a 3 l 3\n") == 0);
  CHECK(strcmp(text_of(changes), "set a 4 m 4\n") == 0);
  PAGE_IS("set a 2 k 2\nset a 3 l 3\nset a 4 m 4\n", reader_at(b, &at, 0, "", ""), NULL);
  plasmid_changes_free(changes);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

// One loop returns all changes, regardless of the page size.
static void pages_do_not_interrupt_a_reader(void) {
  const size_t sizes[] = {1, 3, 5000, 0};
  plasmid_host *host = host_of("a", NULL);
  for (int i = 0; i < 5000; i++) OK(plasmid_host_set(host, &i, sizeof i, BYTES("v"), NULL));
  for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
    plasmid_changes *changes = reader_at(host, &START, sizes[i], "", "");
    CHECK(count(changes) == 1 + 5000 && count(changes) == 0);
    OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
    OK(plasmid_host_set(host, BYTES("l"), BYTES("v"), NULL));
    CHECK(count(changes) == 2 && count(changes) == 0);
    plasmid_changes_free(changes);
    OK(plasmid_host_delete(host, BYTES("k"), NULL));
    OK(plasmid_host_delete(host, BYTES("l"), NULL));
  }
  plasmid_host_free(host);
}

static void a_reader_can_outlive_its_host(void) {
  plasmid_host *host = host_of("a", NULL);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("value"), NULL));
  plasmid_changes *changes = NULL;
  OK(plasmid_host_changes(host, NULL, &changes));
  plasmid_host_free(host);
  OK(plasmid_changes_cursor(changes, NULL, 0, &len));
  CHECK(len == 0);
  CHECK(strcmp(text_of(changes), "join a 1\nset a 1 k value\n") == 0);

  memset(out, 'x', sizeof out);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_changes_cursor(changes, NULL, 0, &len));
  const size_t needed = len;
  CHECK(needed > 0);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_changes_cursor(changes, out, needed - 1, &len));
  CHECK(len == needed && out[0] == 'x');
  OK(plasmid_changes_cursor(changes, out, needed, &len));
  CHECK(len == needed && out[needed] == 'x');
  plasmid_changes_free(changes);
}

// An outdated cursor causes a replace. A cursor from another host causes a reset.
static void readers_that_are_too_late_start_again(void) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_max_change_records(config, 4));
  plasmid_host *a = host_of("a", config), *later = host_of("a", config), *b = host_of("b", config);
  plasmid_config_free(config);
  cursor at = START;
  OK(plasmid_host_set(a, BYTES("gone"), BYTES("v"), NULL));
  OK(plasmid_host_set(a, BYTES("goes"), BYTES("v"), NULL));
  page_text(reader_at(a, &START, 1024, "", ""), &at);
  OK(plasmid_host_delete(a, BYTES("gone"), NULL));
  OK(plasmid_host_delete(a, BYTES("goes"), NULL));
  OK(plasmid_host_compact(a, PLASMID_ALL, NULL));
  for (int i = 0; i < 100; i++) OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  const char *text = page_text(reader_at(a, &at, 1024, "", ""), NULL);
  CHECK(strncmp(text, "replace a ", 10) == 0 && strstr(text, " k v\n") && !strstr(text, "delete"));
  check_refused_cursor(later, &at);
  check_refused_cursor(b, &at);

  plasmid_slice all;
  plasmid_bytes *bytes = NULL;
  plasmid_host *restored = NULL;
  OK(plasmid_host_snapshot(a, &bytes));
  OK(plasmid_bytes_data(bytes, &all));
  OK(plasmid_host_restore(all.data, all.len, NULL, &restored));
  plasmid_bytes_free(bytes);
  check_refused_cursor(restored, &at);
  plasmid_host_free(restored);
  plasmid_host_free(later);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

// A reader still sees the departure of a participant that the host has forgotten. Once the change
// record of that departure is dropped too, the reader gets a reset instead.
static void forgotten_participants_are_reported_as_gone(void) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_max_departed(config, 0));
  OK(plasmid_config_set_max_change_records(config, 1));
  plasmid_host *keeper = host_of("keeper", config);
  OK(plasmid_host_set(keeper, BYTES("k"), BYTES("v"), NULL));
  cursor at = START;
  plasmid_changes *reader = reader_at(keeper, &START, 0, "", "");
  text_of(reader);
  page_text(reader_at(keeper, &START, 1024, "", ""), &at);
  for (char id[] = "a"; *id <= 'b'; ++*id) {
    OK(plasmid_config_set_generation(config, (uint64_t)*id));
    plasmid_host *guest = host_of(id, config);
    OK(plasmid_host_set(guest, BYTES("k"), BYTES("v"), NULL));
    exchange(guest, keeper);
    OK(plasmid_host_leave(guest, NULL));
    exchange(guest, keeper);
    plasmid_host_free(guest);
    if (*id == 'a')
      CHECK(strstr(page_text(reader_at(keeper, &at, 1024, "", ""), NULL), "leave a 0\n") != NULL);
  }
  plasmid_config_free(config);
  check_refused_cursor(keeper, &at);
  // A reader that stayed open gets a reset too.
  const char *text = text_of(reader);
  CHECK(strncmp(text, "reset\njoin ", 11) == 0 && strstr(text, "set keeper 1 k v\n") != NULL);
  CHECK(strcmp(text_of(reader), "") == 0);
  plasmid_changes_free(reader);
  plasmid_host_free(keeper);
}

int main(void) {
  a_reader_remembers_what_it_has_returned();
  pages_do_not_interrupt_a_reader();
  a_reader_can_outlive_its_host();
  readers_that_are_too_late_start_again();
  forgotten_participants_are_reported_as_gone();
  return 0;
}
