// One host fetches a megabyte from another, on a stream that carries 4 KiB at a time.

#include <plasmid.h>

#include "check.h"

int main(void) {
  static const char value[200000];
  char bytes[4096];
  size_t len;
  uint32_t is_finished;
  plasmid_host *a;
  plasmid_host *b;
  plasmid_stream *stream;
  plasmid_exchange *exchange;
  OK(plasmid_host_new(PLASMID_TEXT("a"), NULL, &a));
  OK(plasmid_host_new(PLASMID_TEXT("b"), NULL, &b));
  for (char key = 0; key < 5; key++) OK(plasmid_host_set(b, &key, 1, value, sizeof value, NULL));
  OK(plasmid_stream_new(a, 1, &stream));
  OK(plasmid_exchange_new(b, 1, &exchange));
  do {
    OK(plasmid_stream_transmit(stream, bytes, sizeof bytes, &len));
    OK(plasmid_exchange_receive(exchange, bytes, len));
    OK(plasmid_exchange_transmit(exchange, bytes, sizeof bytes, &len));
    OK(plasmid_stream_receive(stream, bytes, len));
  } while (len > 0);
  OK(plasmid_stream_is_finished(stream, &is_finished));
  CHECK(is_finished);
  plasmid_stream_free(stream);
  plasmid_exchange_free(exchange);
  plasmid_host_free(a);
  plasmid_host_free(b);
  return 0;
}
