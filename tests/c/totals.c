// Totals, also with invalid arguments.

#include "arguments.h"
#include "hosts.h"

#define ALICE BYTES("hits/"), BYTES("alice")

static int64_t total;
static uint64_t ttl_ms;

static void wrong_arguments(plasmid_host *host) {
  INVALID(plasmid_total_add(NULL, ALICE, 1, 1000, &total));
  INVALID(plasmid_total_add(host, NULL, 1, BYTES("alice"), 1, 1000, &total));
  INVALID(plasmid_total_get(host, ALICE, NULL, NULL));
  INVALID(plasmid_total_clear(host, BYTES("hits/"), "a", TOO_LONG));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_total_add(host, ALICE, 1, 0, &total));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_total_add(host, ALICE, INT64_MAX, 1000, &total));
}

int main(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL);
  OK(plasmid_host_tick(a, UINT64_C(1800000000000)));
  OK(plasmid_host_tick(b, UINT64_C(1800000020000)));
  OK(plasmid_total_add(a, ALICE, 5, 60000, NULL));
  wrong_arguments(a);
  OK(plasmid_host_leave(a, NULL));
  exchange(a, b);

  OK(plasmid_total_add(b, ALICE, -7, 1, &total));
  CHECK(total == -2);
  total = 0;
  OK(plasmid_total_get(b, ALICE, &total, &ttl_ms));
  CHECK(total == -2 && ttl_ms == 40000);
  OK(plasmid_total_clear(b, ALICE));
  OK(plasmid_total_get(b, ALICE, &total, &ttl_ms));
  CHECK(total == 0 && ttl_ms == 0);
  plasmid_host_free(a);
  plasmid_host_free(b);
  return 0;
}
