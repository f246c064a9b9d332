// Live views, also with invalid arguments.

#include "arguments.h"
#include "hosts.h"

static plasmid_items *items;
static plasmid_item item;

static void expect_end(void) {
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_items_next(items, &item));
  plasmid_items_free(items);
}

static void wrong_arguments(plasmid_host *host, plasmid_live *live, plasmid_diffs *diffs) {
  FAILS(live, plasmid_host_live(NULL, BYTES("k"), &created));
  FAILS(live, plasmid_shared_live(host, NULL, 1, &created));
  FAILS(items, plasmid_live_entries(NULL, &created));
  FAILS(items, plasmid_live_owners(live, "k", TOO_LONG, 1, &created));
  FAILS(diffs, plasmid_live_diffs(NULL, &created));
  WRONG_BUFFERS(plasmid_live_owner, live, BYTES("k"));
  INVALID(plasmid_diffs_next(diffs, 0, NULL));
  INVALID(plasmid_diffs_post(diffs, NULL, 1));
  INVALID(plasmid_items_next(NULL, &item));
}

int main(void) {
  plasmid_host *host = new_host("a", NULL);
  plasmid_live *live;
  plasmid_diffs *diffs;
  OK(plasmid_host_live(host, BYTES("k"), &live));
  OK(plasmid_live_diffs(live, &diffs));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_live_owner(live, BYTES("job"), out, sizeof out, &len));
  FAILS_WITH(PLASMID_TIMED_OUT, items, plasmid_diffs_next(diffs, 1, &created));

  OK(plasmid_host_set(host, BYTES("k1"), BYTES(""), NULL));
  wrong_arguments(host, live, diffs);
  OK(plasmid_diffs_next(diffs, 0, &items));
  OK(plasmid_items_next(items, &item));
  CHECK(SLICE_IS("a", item.member) && SLICE_IS("", item.value) && !item.old_value.data);
  expect_end();
  OK(plasmid_live_owner(live, BYTES("job"), out, sizeof out, &len));
  CHECK(IS("a", out, len));

  OK(plasmid_host_delete(host, BYTES("k1"), NULL));
  OK(plasmid_host_close(host));
  plasmid_live_free(live);
  plasmid_host_free(host);
  OK(plasmid_diffs_next(diffs, UINT64_MAX, &items));
  OK(plasmid_items_next(items, &item));
  CHECK(SLICE_IS("k1", item.key) && !item.value.data && SLICE_IS("", item.old_value));
  expect_end();
  FAILS_WITH(PLASMID_CLOSED, items, plasmid_diffs_next(diffs, UINT64_MAX, &created));
  plasmid_diffs_free(diffs);
  return 0;
}
