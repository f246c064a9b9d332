// Links libplasmid with another Rust library, and with functions named like those of Zstandard. The
// symbols must not clash: each library must call its own functions.

#include "hosts.h"

// Defined in the other Rust library. If `b` is 0, it catches its own panic and returns -1.
int neighbour_divide(int a, int b);

static int calls;

// Define a decoy with the name of a Zstandard function. libplasmid must call its bundled Zstandard
// instead.
#define OWN(name)    \
  size_t name(void); \
  size_t name(void) { return (size_t)++calls; }

OWN(ZSTD_compress)
OWN(ZSTD_compressCCtx)
OWN(ZSTD_compressBound)
OWN(ZSTD_decompress)
OWN(ZSTD_decompressDCtx)
OWN(ZSTD_findFrameCompressedSize)
OWN(ZSTD_isError)

int main(void) {
  static char value[20000], read[sizeof value];
  memset(value, 'v', sizeof value);
  plasmid_config *config = new_config();
  OK(plasmid_config_set_compression(config, 1));
  plasmid_host *a = new_host("a", config), *b = new_host("b", config);
  plasmid_config_free(config);
  OK(plasmid_host_set(b, BYTES("k"), value, sizeof value, NULL));

  plasmid_stream *stream = NULL;
  plasmid_exchange *exchange = NULL;
  OK(plasmid_stream_new(a, 1, &stream));
  OK(plasmid_exchange_new(b, 1, &exchange));
  const size_t sent = transfer(stream, exchange);

  OK(plasmid_host_get_from(a, BYTES("b"), BYTES("k"), read, sizeof read, &len));
  CHECK(len == sizeof value && memcmp(read, value, len) == 0);
  CHECK(sent < sizeof value / 10);  // so the value was compressed
  CHECK(calls == 0);
  CHECK(ZSTD_compress() == 1);

  CHECK(neighbour_divide(6, 3) == 2);
  CHECK(neighbour_divide(6, 0) == -1);
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
  plasmid_host_free(a);
  plasmid_host_free(b);
  return 0;
}
