// Helpers for testing calls with invalid arguments.

#pragma once

#include "check.h"

#define INVALID(call) CHECK_STATUS(PLASMID_INVALID_ARGUMENT, call)

// Check that `call` fails with `status`, but still stores a handle in the variable `created`, which
// this macro declares as `plasmid_<type> *`. Then free the handle.
#define FAILS_WITH(status, type, call) \
  do {                                 \
    plasmid_##type *created = NULL;    \
    CHECK_STATUS(status, call);        \
    CHECK(created != NULL);            \
    plasmid_##type##_free(created);    \
  } while (0)

#define FAILS(type, call) FAILS_WITH(PLASMID_INVALID_ARGUMENT, type, call)

// A length that exceeds the maximum size of an object.
static const size_t TOO_LONG = (size_t)PTRDIFF_MAX + 1;

// Check that `function(..., out, out_cap, out_len)` rejects each kind of invalid output buffer. The
// caller must define the variables `out` and `len`.
#define WRONG_BUFFERS(function, ...)                   \
  INVALID(function(__VA_ARGS__, NULL, 1, &len));       \
  INVALID(function(__VA_ARGS__, out, TOO_LONG, &len)); \
  INVALID(function(__VA_ARGS__, out, sizeof out, NULL))
