// Helpers that create hosts, run rounds between them, and read their results.

#pragma once

#include "check.h"

static char out[4096];
static size_t len;

static inline plasmid_host *new_host(const char *id, const plasmid_config *config) {
  plasmid_host *host = NULL;
  OK(plasmid_host_new(id, strlen(id), config, &host));
  return host;
}

// Run one round, initiated by `a`. All its messages pass through the buffer `out`.
static inline void exchange(plasmid_host *a, plasmid_host *b) {
  OK(plasmid_host_initiate(a, out, sizeof out, &len));
  plasmid_host *to = b;
  for (int sent = 0; len > 0; sent++) {
    CHECK(sent < 3);
    OK(plasmid_host_receive(to, out, len, out, sizeof out, &len, NULL));
    to = to == b ? a : b;
  }
}

// Move bytes in both directions until neither end has any. Returns their number.
static inline size_t transfer(plasmid_stream *stream, plasmid_exchange *responder) {
  size_t total = 0, sent = 0, answered = 0;
  do {
    OK(plasmid_stream_transmit(stream, out, sizeof out, &sent));
    OK(plasmid_exchange_receive(responder, out, sent));
    OK(plasmid_exchange_transmit(responder, out, sizeof out, &answered));
    OK(plasmid_stream_receive(stream, out, answered));
    total += sent + answered;
  } while (sent > 0 || answered > 0);
  return total;
}

// The version of `host`'s copy of a participant, or 0 if the participant is unknown.
static inline uint64_t version_of(const plasmid_host *host, const char *participant) {
  uint64_t version = 0;
  const plasmid_status status =
      plasmid_host_max_version(host, participant, strlen(participant), &version);
  CHECK(status == PLASMID_OK || status == PLASMID_NOT_FOUND);
  return version;
}

static plasmid_bytes *bytes;

// Free `bytes`, whose creation has returned `status`. Returns a copy as a string of length `len`.
static inline const char *take(plasmid_status status) {
  static char copy[1 << 17];
  plasmid_slice slice;
  OK(status);
  OK(plasmid_bytes_data(bytes, &slice));
  CHECK(slice.data != NULL && slice.len < sizeof copy);
  memcpy(copy, slice.data, len = slice.len);
  copy[len] = 0;
  plasmid_bytes_free(bytes);
  return copy;
}
