// Snapshots: serialising a host, and restoring it.

#include "arguments.h"
#include "hosts.h"

static plasmid_bytes *snapshot_of(const plasmid_host *host, plasmid_slice *all) {
  plasmid_bytes *bytes = NULL;
  OK(plasmid_host_snapshot(host, &bytes));
  OK(plasmid_bytes_data(bytes, all));
  CHECK(all->data != NULL && all->len > 0);
  return bytes;
}

static uint64_t generation(const plasmid_host *host) {
  uint64_t generation = 0;
  OK(plasmid_host_generation(host, &generation));
  return generation;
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

static void options_come_from_the_config(void) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  OK(plasmid_config_set_seed(config, 1));
  OK(plasmid_config_set_nonce(config, 1));
  OK(plasmid_config_set_generation(config, 7));
  OK(plasmid_config_set_cluster(config, BYTES("ours")));
  plasmid_host *host = host_of("a", config), *restored = NULL;
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  plasmid_slice all;
  plasmid_bytes *bytes = snapshot_of(host, &all);
  plasmid_host_free(host);

  // The new generation is above that of the snapshot, and not below that of the config.
  OK(plasmid_host_restore(all.data, all.len, config, &restored));
  CHECK(generation(restored) > 7);
  plasmid_host_free(restored);
  OK(plasmid_config_set_generation(config, 100));
  OK(plasmid_config_set_max_message_bytes(config, 1000));
  OK(plasmid_host_restore(all.data, all.len, config, &restored));
  uint64_t message_bytes = 0;
  OK(plasmid_host_max_message_bytes(restored, &message_bytes));
  CHECK(generation(restored) >= 100 && message_bytes == 1000);
  plasmid_host_free(restored);

  // Restoring fails if a limit is out of range, or if the cluster name differs.
  restored = NULL;
  OK(plasmid_config_set_max_message_bytes(config, 1));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_host_restore(all.data, all.len, config, &restored));
  OK(plasmid_host_error(restored, PLASMID_LIMIT, out, sizeof out - 1, &len));
  out[len] = 0;
  CHECK(strstr(out, "message_bytes") != NULL);
  plasmid_host_free(restored);
  OK(plasmid_config_set_max_message_bytes(config, 1000));
  OK(plasmid_config_set_cluster(config, BYTES("theirs")));
  FAILS_WITH(PLASMID_FOREIGN, host, plasmid_host_restore(all.data, all.len, config, &created));
  FAILS_WITH(PLASMID_FOREIGN, host, plasmid_host_restore(all.data, all.len, NULL, &created));
  plasmid_bytes_free(bytes);
  plasmid_config_free(config);
}

int main(void) {
  the_bytes_outlive_their_host_and_can_be_restored_twice();
  options_come_from_the_config();
  return 0;
}
