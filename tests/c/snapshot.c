// Snapshots: serialising a host, and restoring it.

#include "hosts.h"

static plasmid_bytes *snapshot_of(const plasmid_host *host, plasmid_slice *all) {
  plasmid_bytes *bytes = NULL;
  OK(plasmid_host_snapshot(host, &bytes));
  OK(plasmid_bytes_data(bytes, all));
  CHECK(all->data != NULL && all->len > 0);
  return bytes;
}

static void the_bytes_outlive_their_host_and_can_be_restored_twice(void) {
  plasmid_host *host = host_of("a", NULL), *restored = NULL;
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  plasmid_slice all;
  plasmid_bytes *bytes = snapshot_of(host, &all);
  plasmid_host_free(host);

  OK(plasmid_host_restore(all.data, all.len, NULL, &restored));
  plasmid_host_free(restored);
  OK(plasmid_host_restore(all.data, all.len, NULL, &restored));
  plasmid_bytes_free(bytes);
  OK(plasmid_host_get(restored, BYTES("k"), out, sizeof out, &len));
  CHECK(IS("v", out, len));
  plasmid_host_free(restored);
}

static void a_limit_out_of_range_is_refused(void) {
  plasmid_config *config = new_config();
  plasmid_host *host = host_of("a", NULL), *restored = NULL;
  plasmid_slice all;
  plasmid_bytes *bytes = snapshot_of(host, &all);
  plasmid_host_free(host);

  OK(plasmid_config_set_max_message_bytes(config, 1));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_restore(all.data, all.len, config, &restored));
  CHECK(ERROR_HAS("message_bytes", host, restored, PLASMID_LIMIT));
  plasmid_host_free(restored);
  plasmid_bytes_free(bytes);
  plasmid_config_free(config);
}

int main(void) {
  the_bytes_outlive_their_host_and_can_be_restored_twice();
  a_limit_out_of_range_is_refused();
  return 0;
}
