// Totals: invalid arguments, calls without the optional outputs, and the list of names.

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
  FAILS(items, plasmid_total_names(NULL, BYTES("hits/"), &created));
  FAILS(items, plasmid_total_names(host, NULL, 1, &created));
  INVALID(plasmid_total_names(host, BYTES("hits/"), NULL));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_total_add(host, ALICE, 1, 0, &total));
}

static void only_current_totals_with_the_prefix_are_listed(plasmid_host *host) {
  plasmid_items *names = NULL;
  plasmid_item item;
  OK(plasmid_total_add(host, BYTES("hits/"), BYTES("adam"), 1, 60000, NULL));
  OK(plasmid_total_add(host, BYTES("hits/"), BYTES("ended"), 1, 500, NULL));
  OK(plasmid_total_add(host, BYTES("misses/"), BYTES("bob"), 1, 60000, NULL));
  OK(plasmid_host_tick(host, UINT64_C(1800000001000)));
  OK(plasmid_total_names(host, BYTES("hits/"), &names));
  OK(plasmid_items_next(names, &item));
  CHECK(SLICE_IS("adam", item.key));
  OK(plasmid_items_next(names, &item));
  CHECK(SLICE_IS("alice", item.key));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_items_next(names, &item));
  plasmid_items_free(names);
}

int main(void) {
  plasmid_host *a = new_host("a", NULL);
  OK(plasmid_host_tick(a, UINT64_C(1800000000000)));
  OK(plasmid_total_add(a, ALICE, 5, 60000, NULL));
  wrong_arguments(a);
  OK(plasmid_total_get(a, ALICE, &total, NULL));
  CHECK(total == 5);
  only_current_totals_with_the_prefix_are_listed(a);
  plasmid_host_free(a);
  return 0;
}
