// Assertion macros, and shorthands for string literals and configs.

#pragma once

#include <plasmid.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// A failed check exits the program, because later checks depend on earlier ones.
#define CHECK(condition)                                                      \
  do {                                                                        \
    if (!(condition)) {                                                       \
      fprintf(stderr, "%s:%d: failed: %s\n", __FILE__, __LINE__, #condition); \
      exit(1);                                                                \
    }                                                                         \
  } while (0)

#define CHECK_STATUS(expected, call)                                                   \
  do {                                                                                 \
    const plasmid_status returned_ = (call);                                           \
    if (returned_ != (expected)) {                                                     \
      fprintf(stderr, "%s:%d: %s instead of %s: %s\n", __FILE__, __LINE__,             \
              plasmid_status_name(returned_), plasmid_status_name((expected)), #call); \
      exit(1);                                                                         \
    }                                                                                  \
  } while (0)

#define OK(call) CHECK_STATUS(PLASMID_OK, call)

// The pointer and the length of a literal, as two arguments.
#define BYTES(literal) (literal), (sizeof(literal) - 1)

// A literal as a slice.
#define SLICE(literal) {(literal), sizeof(literal) - 1}

// Whether the `len` bytes at `data` equal the literal.
#define IS(literal, data, len) \
  ((len) == sizeof(literal) - 1 && memcmp((data), (literal), sizeof(literal) - 1) == 0)

// Whether the slice equals the literal.
#define SLICE_IS(literal, slice) ((slice).data && IS(literal, (slice).data, (slice).len))

// Whether the handle's error text for `status` contains `word`. The text goes into the variables
// `out` and `len`, which the caller must define.
#define ERROR_HAS(word, type, handle, status)                                         \
  (plasmid_##type##_error(handle, status, out, sizeof out - 1, &len) == PLASMID_OK && \
   (out[len] = 0, strstr(out, word) != NULL))

static inline plasmid_config *new_config(void) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  return config;
}
