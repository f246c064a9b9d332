// Totals with invalid arguments, and without the optional outputs.

#include "arguments.h"
#include "hosts.h"

#define ALICE BYTES("hits/"), BYTES("alice")

static int64_t total;

static void wrong_arguments(plasmid_host *host) {
  INVALID(plasmid_total_add(NULL, ALICE, 1, 1000, &total));
  INVALID(plasmid_total_add(host, NULL, 1, BYTES("alice"), 1, 1000, &total));
  INVALID(plasmid_total_get(host, ALICE, NULL, NULL));
  INVALID(plasmid_total_clear(host, BYTES("hits/"), "a", TOO_LONG));
  INVALID(plasmid_total_clear_all(host, NULL, 1));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_total_add(host, ALICE, 1, 0, &total));
}

int main(void) {
  plasmid_host *a = host_of("a", NULL);
  OK(plasmid_host_tick(a, UINT64_C(1800000000000)));
  OK(plasmid_total_add(a, ALICE, 5, 60000, NULL));
  wrong_arguments(a);
  OK(plasmid_total_get(a, ALICE, &total, NULL));
  CHECK(total == 5);
  plasmid_host_free(a);
  return 0;
}
