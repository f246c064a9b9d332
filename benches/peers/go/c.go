package main

// The same calls in C. One call from Go runs a whole loop, so cgo adds nothing to their time.

/*
#cgo CFLAGS: -O2 -I${SRCDIR}/../../../include
#include <plasmid.h>
#include <stdlib.h>
#include <time.h>

enum { KEY = 16 };

static void must(plasmid_status status) {
  if (status != PLASMID_OK) abort();
}

static double cpu_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return now.tv_sec * 1e9 + now.tv_nsec;
}

static plasmid_host *new_host(void) {
  plasmid_config *config;
  plasmid_host *host;
  must(plasmid_config_new(&config));
  must(plasmid_config_set_history(config, 0));
  must(plasmid_host_new("a", 1, config, &host));
  plasmid_config_free(config);
  return host;
}

static void sets(plasmid_host *host, char *keys, int count, char *value, size_t len, int calls) {
  uint64_t version;
  for (int at = 0; calls-- > 0; at = at + 1 == count ? 0 : at + 1)
    must(plasmid_host_set(host, keys + at * KEY, KEY, value, len, &version));
}

static void gets_into(plasmid_host *host, char *keys, int count, char *out, size_t cap, int calls) {
  size_t len;
  for (int at = 0; calls-- > 0; at = at + 1 == count ? 0 : at + 1)
    must(plasmid_host_get(host, keys + at * KEY, KEY, out, cap, &len));
}

static void gets_new(plasmid_host *host, char *keys, int count, int calls) {
  plasmid_bytes *value;
  plasmid_slice slice;
  for (int at = 0; calls-- > 0; at = at + 1 == count ? 0 : at + 1) {
    must(plasmid_host_get_bytes(host, keys + at * KEY, KEY, &value));
    must(plasmid_bytes_data(value, &slice));
    plasmid_bytes_free(value);
  }
}
*/
import "C"

import "unsafe"

const keyBytes = C.KEY

// cpuNanos returns the CPU time of the process, which includes that of the collector.
func cpuNanos() float64 { return float64(C.cpu_ns()) }

func chars(bytes []byte) *C.char { return (*C.char)(unsafe.Pointer(&bytes[0])) }

func inC(keys string, value []byte) loops {
	host, all, count := C.new_host(), chars([]byte(keys)), C.int(len(keys)/keyBytes)
	size := C.size_t(len(value))
	return loops{
		set: func(calls int) { C.sets(host, all, count, chars(value), size, C.int(calls)) },
		getInto: func(calls int) {
			buffer := make([]byte, size+padding)
			C.gets_into(host, all, count, chars(buffer), size, C.int(calls))
		},
		getNew: func(calls int) { C.gets_new(host, all, count, C.int(calls)) },
		free:   func() { C.plasmid_host_free(host) },
	}
}
