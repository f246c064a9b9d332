// Following the changes of a host: readers and cursors. The recordings check each kind of change.

#include "fixture.h"

// Read all pending changes, and return them as one text, such as "join k=1 l=2 ".
static const char *text_of(plasmid_changes *changes) {
  static char text[64];
  plasmid_change change;
  plasmid_status status;
  for (*text = 0; (status = plasmid_changes_next(changes, &change)) == PLASMID_OK;) {
    const plasmid_slice key = change.key, value = change.value;
    const int is_join = change.kind == PLASMID_CHANGE_JOIN;
    CHECK(is_join || change.kind == PLASMID_CHANGE_SET);
    char word[16] = "join ";
    if (!is_join)
      snprintf(word, sizeof word, "%.*s=%.*s ", (int)key.len, key.data, (int)value.len, value.data);
    strncat(text, word, sizeof text - strlen(text) - 1);
  }
  CHECK_STATUS(PLASMID_NOT_FOUND, status);
  return text;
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
  plasmid_changes *changes = NULL;
  OK(plasmid_host_changes(b, NULL, &changes));
  CHECK(strcmp(text_of(changes), "join ") == 0);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("1"), NULL));
  exchange(a, b);
  CHECK(strcmp(text_of(changes), "join k=1 ") == 0);
  CHECK(count(changes) == 0);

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
  OK(plasmid_changes_cursor(changes, out, PLASMID_MAX_CURSOR_BYTES, &len));
  CHECK(strcmp(text_of(changes), "l=3 ") == 0);
  CHECK(strcmp(text_of(changes), "m=4 ") == 0);
  plasmid_changes_free(changes);
  OK(plasmid_host_changes_with(b, NULL, 0, NULL, 0, out, len, 0, &changes));
  CHECK(strcmp(text_of(changes), "k=2 l=3 m=4 ") == 0);
  plasmid_changes_free(changes);
}

// One loop returns all changes, regardless of the page size.
static void pages_do_not_interrupt_a_reader(void) {
  const size_t sizes[] = {1, 3, 5000, 0};
  for (int i = 0; i < 5000; i++) OK(plasmid_host_set(a, &i, sizeof i, BYTES("v"), NULL));
  for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
    plasmid_changes *changes = NULL;
    OK(plasmid_host_changes(a, &(plasmid_changes_options){.page_size = sizes[i]}, &changes));
    CHECK(count(changes) == 1 + 5000 && count(changes) == 0);
    OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
    OK(plasmid_host_set(a, BYTES("l"), BYTES("v"), NULL));
    CHECK(count(changes) == 2 && count(changes) == 0);
    plasmid_changes_free(changes);
    OK(plasmid_host_delete(a, BYTES("k"), NULL));
    OK(plasmid_host_delete(a, BYTES("l"), NULL));
  }
}

static void a_reader_can_outlive_its_host(void) {
  OK(plasmid_host_set(a, BYTES("k"), BYTES("value"), NULL));
  plasmid_changes *changes = NULL;
  OK(plasmid_host_changes(a, NULL, &changes));
  free_early(&a);
  OK(plasmid_changes_cursor(changes, NULL, 0, &len));
  CHECK(len == 0);
  CHECK(strcmp(text_of(changes), "join k=value ") == 0);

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

int main(void) {
  run(a_reader_remembers_what_it_has_returned);
  run(pages_do_not_interrupt_a_reader);
  run(a_reader_can_outlive_its_host);
  return 0;
}
