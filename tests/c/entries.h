// Assertions for plasmid_entries iterators.

#pragma once

#include "check.h"

// Check the next entry. Its value must not be NULL, even if it is empty.
static void next_is(plasmid_entries *entries, const char *key, const char *value,
                    uint64_t version) {
  plasmid_entry next;
  OK(plasmid_entries_next(entries, &next));
  CHECK(next.key.len == strlen(key) && memcmp(next.key.data, key, next.key.len) == 0);
  CHECK(next.value.data != NULL && next.value.len == strlen(value));
  CHECK(memcmp(next.value.data, value, next.value.len) == 0);
  CHECK(next.version == version);
}

// Check that the iterator has reached its end and writes no output. Then free it.
static void check_end_and_free(plasmid_entries *entries) {
  plasmid_entry entry = {SLICE("k"), SLICE("v"), 77};
  for (int again = 0; again < 2; again++)
    CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_entries_next(entries, &entry));
  CHECK(SLICE_IS("k", entry.key) && SLICE_IS("v", entry.value) && entry.version == 77);
  plasmid_entries_free(entries);
}
