// Budgets: the capacity of the output buffer limits the size of a message.

#include "fixture.h"

static void the_capacity_is_the_budget(void) {
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  len = 0;
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_initiate(a, NULL, 0, &len));
  CHECK(len == 512);
  len = 0;
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_initiate(a, out, 511, &len));
  CHECK(len == 512);

  char syn[512], syn_ack[512], ack[512];
  size_t syn_len = 0, syn_ack_len = 0, ack_len = 0;
  OK(plasmid_host_initiate(a, syn, sizeof syn, &syn_len));
  OK(plasmid_host_receive(b, syn, syn_len, syn_ack, sizeof syn_ack, &syn_ack_len, NULL));
  OK(plasmid_host_receive(a, syn_ack, syn_ack_len, ack, sizeof ack, &ack_len, NULL));
  CHECK(syn_len > 0 && syn_ack_len > 0 && ack_len > 0);

  // With a budget that is too small, the host does not apply the message. With a budget of 0, the
  // host applies the message and returns no answer.
  uint64_t version = 0;
  for (size_t capacity = 1; capacity < 512; capacity += 255) {
    len = 0;
    CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT,
                 plasmid_host_receive(b, ack, ack_len, out, capacity, &len, NULL));
    CHECK(len == 512);
  }
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_max_version(b, BYTES("a"), &version));
  memset(out, 'x', sizeof out);
  len = 77;
  OK(plasmid_host_receive(b, syn, syn_len, out, 0, &len, NULL));
  CHECK(len == 0 && out[0] == 'x');
  len = 77;
  OK(plasmid_host_receive(b, ack, ack_len, NULL, 0, &len, NULL));
  CHECK(len == 0);
  OK(plasmid_host_get_from(b, BYTES("a"), BYTES("k"), out, sizeof out, &len));
  CHECK(IS("v", out, len));
}

// The answer can overwrite any part of the message.
static void out_may_overlap_data(void) {
  // An answer has the uptime of its host, so stop the clock.
  OK(plasmid_host_tick(b, 1700000000000));
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  char syn[512], alone[512];
  size_t syn_len = 0, alone_len = 0;
  OK(plasmid_host_initiate(a, syn, sizeof syn, &syn_len));
  OK(plasmid_host_receive(b, syn, syn_len, alone, sizeof alone, &alone_len, NULL));
  CHECK(syn_len > 10 && alone_len > 10);
  for (size_t at = 0; at <= 20; at++) {
    memcpy(out + 10, syn, syn_len);
    OK(plasmid_host_receive(b, out + 10, syn_len, out + at, 512, &len, NULL));
    CHECK(len == alone_len && memcmp(out + at, alone, len) == 0);
  }
}

int main(void) {
  run(the_capacity_is_the_budget);
  run(out_may_overlap_data);
  return 0;
}
