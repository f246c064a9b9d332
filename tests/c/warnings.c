// A host's warnings go either to standard error or to the program.

#define _POSIX_C_SOURCE 200809L

#include <time.h>

#include "arguments.h"
#include "hosts.h"
#include "printed.h"

static uint64_t now;

static void write_before_a_tick(plasmid_host *host) {
  OK(plasmid_shared_set(host, BYTES("sale"), BYTES("on"), NULL));
  OK(plasmid_host_tick(host, now));
}

static void close_without_a_tick(plasmid_host *host) {
  OK(plasmid_shared_set_expiring(host, BYTES("sale"), BYTES("on"), 1000, NULL));
  OK(plasmid_host_close(host));
}

static void gossip_without_a_tick(plasmid_host *host) {
  plasmid_host *peer = new_host("b", NULL);
  OK(plasmid_shared_set_expiring(host, BYTES("sale"), BYTES("on"), 1000, NULL));
  exchange(host, peer);
  plasmid_host_free(peer);
}

static void receive_junk(plasmid_host *host) {
  plasmid_gossiper *gossiper = NULL;
  OK(plasmid_gossiper_new(host, BYTES("here"), NULL, &gossiper));
  OK(plasmid_gossiper_receive(gossiper, BYTES("junk"), BYTES("there"), now));
  plasmid_gossiper_free(gossiper);
}

static void meet_a_twin(plasmid_host *host) {
  // Only a twin that has started later is a conflict.
  nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
  plasmid_host *twin = new_host("a", NULL);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("1"), NULL));
  OK(plasmid_host_set(twin, BYTES("k"), BYTES("2"), NULL));
  OK(plasmid_host_keep_warnings(twin));
  exchange(twin, host);
  plasmid_host_free(twin);
}

static void receive_a_write_from_the_future(plasmid_host *host) {
  const uint64_t two_years = UINT64_C(730) * 24 * 3600 * 1000;
  plasmid_host *peer = new_host("b", NULL);
  OK(plasmid_host_keep_warnings(peer));
  OK(plasmid_host_tick(host, now));
  OK(plasmid_host_tick(peer, now + two_years));
  OK(plasmid_shared_set(peer, BYTES("sale"), BYTES("on"), NULL));
  exchange(host, peer);
  plasmid_host_free(peer);
}

// Return what `mistake` writes to standard error.
static const char *printed_by(void (*mistake)(plasmid_host *), plasmid_host *host) {
  begin_capture();
  mistake(host);
  return end_capture();
}

static void warns(void (*mistake)(plasmid_host *), const char *words) {
  // With a random seed, a host has no time until its first tick.
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_seed(config, 1));
  plasmid_host *printing = new_host("a", config), *keeping = new_host("a", config);
  plasmid_config_free(config);
  CHECK(strstr(printed_by(mistake, printing), words));
  FAILS_WITH(PLASMID_NOT_FOUND, bytes, plasmid_host_take_warning(printing, &created));

  OK(plasmid_host_keep_warnings(keeping));
  CHECK(strlen(printed_by(mistake, keeping)) == 0);
  // A failed call does not use up the warning.
  INVALID(plasmid_host_take_warning(keeping, NULL));
  CHECK(strstr(take(plasmid_host_take_warning(keeping, &bytes)), words));
  FAILS_WITH(PLASMID_NOT_FOUND, bytes, plasmid_host_take_warning(keeping, &created));
  plasmid_host_free(printing);
  plasmid_host_free(keeping);
}

int main(void) {
  now = (uint64_t)time(NULL) * 1000;
  warns(write_before_a_tick, "before its first tick");
  warns(close_without_a_tick, "before its first tick");
  warns(gossip_without_a_tick, "before its first tick");
  warns(receive_junk, "dropped a datagram");
  warns(meet_a_twin, "another process uses the id of this host");
  warns(receive_a_write_from_the_future, "a has refused a shared key that b wrote");
  return 0;
}
