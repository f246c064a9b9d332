// Captures what the library prints to standard error.

#pragma once

#include <unistd.h>

#include "check.h"

static int capture[2], original_stderr;

// Make standard error a pipe, whose end for reading is `capture[0]`.
static inline void begin_capture(void) {
  original_stderr = dup(STDERR_FILENO);
  CHECK(pipe(capture) == 0 && dup2(capture[1], STDERR_FILENO) >= 0);
  close(capture[1]);
}

// Restore standard error, and return the start of what was printed.
static inline const char *end_capture(void) {
  static char text[65536];
  CHECK(dup2(original_stderr, STDERR_FILENO) >= 0);
  close(original_stderr);
  const ssize_t length = read(capture[0], text, sizeof text - 1);
  CHECK(length >= 0);
  text[length] = 0;
  close(capture[0]);
  return text;
}
