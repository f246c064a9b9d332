// Gossipers and marks: invalid arguments, short buffers, threads and ownership.

#define _POSIX_C_SOURCE 200809L

#include <pthread.h>
#include <time.h>

#include "arguments.h"
#include "hosts.h"

static uint64_t now, ms;
static uint32_t flag;
static char to[PLASMID_MAX_ADDRESS_BYTES];
static size_t to_len;
static plasmid_gossiper *gossiper;

static plasmid_status into_out(uint64_t at, void *start, size_t cap, size_t *length) {
  return plasmid_gossiper_transmit(gossiper, start, cap, length, to, sizeof to, &to_len, at);
}

static plasmid_status into_address(uint64_t at, void *start, size_t cap, size_t *length) {
  return plasmid_gossiper_transmit(gossiper, out, sizeof out, &len, start, cap, length, at);
}

static void wrong_arguments(plasmid_host *host) {
  const plasmid_gossiper_options small = {.budget = 511};
  FAILS(gossiper, plasmid_gossiper_new(NULL, BYTES("a"), NULL, &created));
  FAILS(gossiper, plasmid_gossiper_new(host, NULL, 1, NULL, &created));
  FAILS_WITH(PLASMID_BUFFER_TOO_SHORT, gossiper,
             plasmid_gossiper_new(host, BYTES("a"), &small, &created));
  INVALID(plasmid_gossiper_new(host, BYTES("a"), NULL, NULL));
  INVALID(plasmid_gossiper_add_seed(gossiper, "a", TOO_LONG));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_gossiper_add_seed(gossiper, NULL, 0));
  INVALID(plasmid_gossiper_receive(gossiper, NULL, 1, BYTES("b"), now));
  INVALID(plasmid_gossiper_receive(gossiper, BYTES("x"), NULL, 1, now));
  INVALID(plasmid_gossiper_receive(gossiper, BYTES("x"), BYTES("b"), now / 1000));
  WRONG_BUFFERS(into_out, now);
  WRONG_BUFFERS(into_address, now);
  INVALID(plasmid_gossiper_timeout(gossiper, NULL));
  INVALID(plasmid_gossiper_has_left(gossiper, NULL));
  INVALID(plasmid_gossiper_remove_seed(gossiper, NULL, 1));
  INVALID(plasmid_gossiper_is_ready(gossiper, NULL));
  INVALID(plasmid_gossiper_counter(gossiper, BYTES("rounds"), NULL));
  FAILS(members, plasmid_gossiper_members(NULL, &created));
  FAILS(counters, plasmid_gossiper_counters(NULL, &created));
  INVALID(plasmid_host_mark(host, BYTES("b"), 0));
  INVALID(plasmid_host_mark(host, NULL, 1, PLASMID_MEMBER_FAILED));
  INVALID(plasmid_host_member_state(host, BYTES("a"), NULL));
  FAILS(gossiper, plasmid_gossiper_from_config(NULL, &created));
  FAILS(gossiper, plasmid_gossiper_on_udp(NULL, NULL, 1, &created));
  FAILS_WITH(PLASMID_ADDRESS, gossiper, plasmid_gossiper_on_udp(NULL, BYTES("\xff"), &created));
  FAILS(host, plasmid_gossiper_host(NULL, &created));
  FAILS(bytes, plasmid_gossiper_metrics(NULL, &created));
  FAILS(bytes, plasmid_gossiper_problems(NULL, &created));
  FAILS(bytes, plasmid_gossiper_report(NULL, &created));
  INVALID(plasmid_gossiper_poll_close(gossiper, NULL));
  INVALID(plasmid_gossiper_on_send_error(gossiper, BYTES("b"), NULL, 1));
  INVALID(plasmid_host_set_secrets_file(host, BYTES("/dev/null/secrets")));
  plasmid_gossiper_free(NULL);
}

static void a_short_buffer_loses_nothing(void) {
  OK(plasmid_gossiper_add_seed(gossiper, BYTES("there")));
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, into_out(now, out, 1, &len));
  const size_t needed = len;
  CHECK(needed > 1 && to_len == 5);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, into_address(now, to, 4, &to_len));
  OK(plasmid_gossiper_timeout(gossiper, &ms));
  CHECK(ms == 0 && len == needed && to_len == 5);
  OK(into_out(now, out, needed, &len));
  CHECK(len == needed && IS("there", to, to_len));
  while (len > 0) OK(into_out(now, out, sizeof out, &len));
  CHECK(to_len == 0);
}

// The times arrive out of order, as those of threads do.
static void *write_and_transmit(void *host) {
  char data[PLASMID_DATAGRAM_BYTES], address[5];
  size_t data_len, address_len;
  for (uint64_t i = 0; i < 200; i++) {
    OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
    OK(plasmid_gossiper_transmit(gossiper, data, sizeof data, &data_len, address, sizeof address,
                                 &address_len, now + i % 3 * 100));
  }
  return NULL;
}

static void threads_do_not_speed_up_the_clock(plasmid_host *host) {
  pthread_t other;
  OK(plasmid_host_set_expiring(host, BYTES("lease"), BYTES("v"), 1000, NULL));
  CHECK(pthread_create(&other, NULL, write_and_transmit, host) == 0);
  write_and_transmit(host);
  CHECK(pthread_join(other, NULL) == 0);
  OK(plasmid_host_get(host, BYTES("lease"), out, sizeof out, &len));
}

static void members_outlive_their_gossiper(void) {
  uint64_t alive;
  plasmid_members *members;
  plasmid_member own;
  OK(plasmid_gossiper_counter(gossiper, BYTES("members_alive"), &alive));
  OK(plasmid_gossiper_members(gossiper, &members));
  plasmid_gossiper_free(gossiper);
  OK(plasmid_members_next(members, &own));
  CHECK(alive == 1 && IS("here", own.address.data, own.address.len));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_members_next(members, &own));
  plasmid_members_free(members);
}

static void a_config_gives_the_seeds_and_the_host_outlives_the_gossiper(void) {
  plasmid_config *config;
  plasmid_host *host;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_advertise(config, BYTES("here")));
  OK(plasmid_config_add_seed(config, BYTES("there")));
  OK(plasmid_gossiper_from_config(config, &gossiper));
  plasmid_config_free(config);
  OK(into_out(now, out, sizeof out, &len));
  CHECK(IS("there", to, to_len));
  OK(plasmid_gossiper_host(gossiper, &host));
  plasmid_gossiper_free(gossiper);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  plasmid_host_free(host);
}

int main(void) {
  plasmid_host *host = new_host("a", NULL);
  now = (uint64_t)time(NULL) * 1000;
  OK(plasmid_gossiper_new(host, BYTES("here"), NULL, &gossiper));
  wrong_arguments(host);
  a_short_buffer_loses_nothing();
  threads_do_not_speed_up_the_clock(host);

  OK(plasmid_host_close(host));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_mark(host, BYTES("b"), PLASMID_MEMBER_FAILED));
  plasmid_host_free(host);
  CHECK_STATUS(PLASMID_CLOSED, into_out(now, out, sizeof out, &len));
  OK(plasmid_gossiper_has_left(gossiper, &flag));
  CHECK(flag == 0);
  members_outlive_their_gossiper();
  a_config_gives_the_seeds_and_the_host_outlives_the_gossiper();
  return 0;
}
