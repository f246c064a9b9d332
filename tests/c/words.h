// Parses the arguments of a recorded call, and prints results in the format of a recording.

#pragma once

#include <ctype.h>
#include <inttypes.h>

#include "check.h"

#define COUNT(table) (sizeof(table) / sizeof *(table))

static const char *recording;
static int line_number;

static void fault(const char *what, const char *word) {
  fprintf(stderr, "%s:%d: %s: %s\n", recording, line_number, what, word);
  exit(1);
}

// ---- Arguments

// The next word of the call, or NULL.
static char *next(void) { return strtok(NULL, " "); }

static char *next_word(void) {
  char *word = next();
  if (!word) fault("syntax error", "a word is missing");
  return word;
}

// Decode a word of the form `x<hex digits>` in place.
static plasmid_slice bytes_of(char *word) {
  static const char digits[] = "0123456789abcdef";
  plasmid_slice bytes = {word, 0};
  if (*word != 'x' || strlen(word) % 2 == 0) fault("expected hex bytes", word);
  for (const char *pair = word + 1; *pair; pair += 2) {
    const char *high = strchr(digits, pair[0]), *low = strchr(digits, pair[1]);
    if (!high || !low) fault("expected hex bytes", pair);
    word[bytes.len++] = (char)((high - digits) << 4 | (low - digits));
  }
  return bytes;
}

static plasmid_slice next_bytes(void) { return bytes_of(next_word()); }

// Parse a decimal number, or a keyword that stands for a constant.
static uint64_t number_of(const char *word) {
  static const struct {
    const char *word;
    uint64_t number;
  } words[] = {
      {"false", 0},
      {"true", 1},
      {"depth", PLASMID_ORDERING_DEPTH},
      {"breadth", PLASMID_ORDERING_BREADTH},
      {"smallest", PLASMID_DIGESTS_SMALLEST},
      {"plain", PLASMID_DIGESTS_PLAIN},
      {"sketch", PLASMID_DIGESTS_SKETCH},
      {"pull", PLASMID_PULL},
      {"push-pull", PLASMID_PUSH_PULL},
      {"all", PLASMID_PARTICIPANT_ANY},
      {"present", PLASMID_PARTICIPANT_PRESENT},
      {"left", PLASMID_PARTICIPANT_LEFT},
      {"evicted", PLASMID_PARTICIPANT_EVICTED},
      {"alive", PLASMID_MEMBER_ALIVE},
      {"suspect", PLASMID_MEMBER_SUSPECT},
      {"failed", PLASMID_MEMBER_FAILED},
      {"stopped", PLASMID_MEMBER_STOPPED},
  };
  for (size_t i = 0; i < COUNT(words); i++)
    if (strcmp(word, words[i].word) == 0) return words[i].number;
  char *end;
  const uint64_t number = strtoull(word, &end, 10);
  if (!isdigit((unsigned char)*word) || *end) fault("expected a number", word);
  return number;
}

static uint64_t next_number(void) { return number_of(next_word()); }

// Parse the next `name=value` word. Returns the name, or NULL at the end of the call.
static const char *next_option(char **value) {
  char *name = next();
  if (!name) return NULL;
  *value = strchr(name, '=');
  if (!*value) fault("expected name=value", name);
  *(*value)++ = 0;
  return name;
}

// Parse the option `name`, for a call that accepts no other. Returns its value, or NULL if absent.
static char *only_option(const char *name) {
  char *value;
  const char *found = next_option(&value);
  if (found && strcmp(found, name) != 0) fault("unknown option", found);
  return found ? value : NULL;
}

// ---- Results

static FILE *printed;

// The outputs of the current call. `out` is reallocated with the exact capacity for each call, so
// that valgrind detects any overrun.
static uint64_t number;
static char *out;
static size_t out_len;

static char *buffer(size_t len) {
  free(out);
  out = malloc(len ? len : 1);
  CHECK(out);
  return out;
}

static void print_bytes(plasmid_slice slice) {
  static const char digits[] = "0123456789abcdef";
  fputs(slice.data ? "x" : "none", printed);
  for (size_t at = 0; at < slice.len; at++) {
    fputc(digits[(unsigned char)slice.data[at] >> 4], printed);
    fputc(digits[slice.data[at] & 15], printed);
  }
}

// The `with_` functions print the output of a call if `status` is PLASMID_OK, and return `status`.

static plasmid_status with_number(plasmid_status status) {
  if (status == PLASMID_OK) fprintf(printed, "%" PRIu64, number);
  return status;
}

static plasmid_status with_bytes(plasmid_status status) {
  const plasmid_slice slice = {out, out_len};
  if (status == PLASMID_OK) print_bytes(slice);
  return status;
}

static plasmid_status with_none(plasmid_status status) {
  if (status == PLASMID_OK) fputs("none", printed);
  return status;
}

// For lookups: treat PLASMID_NOT_FOUND as success with the result `none`.
static plasmid_status or_none(plasmid_status status) {
  return status == PLASMID_NOT_FOUND ? with_none(PLASMID_OK) : status;
}

// Print a comma before every list item except the first. `*count` counts the items.
static void print_comma(int *count) {
  if ((*count)++ > 0) fputc(',', printed);
}
