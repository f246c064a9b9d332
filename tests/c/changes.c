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

// Whether a new reader at the cursor `from` returns this text.
static int reads(plasmid_host *host, const cursor *from, const char *expected) {
  plasmid_changes *changes = reader_at(host, from, 0, "", "");
  const int is_equal = strcmp(text_of(changes), expected) == 0;
  plasmid_changes_free(changes);
  return is_equal;
}

// Read all pending changes, and return their number.
static int count(plasmid_changes *changes) {
  plasmid_change change;
  int number = 0;
  while (plasmid_changes_next(changes, &change) == PLASMID_OK) number++;
  return number;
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
  CHECK(reads(b, &at, "set a 2 k 2\nset a 3 l 3\nset a 4 m 4\n"));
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

static void an_invalid_cursor_causes_a_reset(void) {
  plasmid_host *host = host_of("a", NULL);
  const cursor invalid = {"x", 1};
  CHECK(reads(host, &invalid, "reset\njoin a 0\n"));
  plasmid_host_free(host);
}

int main(void) {
  a_reader_remembers_what_it_has_returned();
  pages_do_not_interrupt_a_reader();
  a_reader_can_outlive_its_host();
  an_invalid_cursor_causes_a_reset();
  return 0;
}
