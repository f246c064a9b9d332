// `run` gives a test the new hosts "a" and "b" and an empty config, and frees them afterwards.

#pragma once

#include "hosts.h"

static plasmid_host *a, *b;
static plasmid_config *config;

static inline void run(void (*test)(void)) {
  a = new_host("a", NULL);
  b = new_host("b", NULL);
  config = new_config();
  test();
  plasmid_host_free(a);
  plasmid_host_free(b);
  plasmid_config_free(config);
}

// Replace `a` or `b` with a new host that has the options in `config`.
static inline void recreate(plasmid_host **host, const char *id) {
  plasmid_host_free(*host);
  *host = new_host(id, config);
}

// Free `a` or `b` before the end of the test.
static inline void free_early(plasmid_host **host) {
  plasmid_host_free(*host);
  *host = NULL;
}
