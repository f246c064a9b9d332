// Batches: a batch has its own errors, can be reused, and can outlive its host.

#include "hosts.h"

static plasmid_batch *batch_of(plasmid_host *host) {
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(host, &batch));
  return batch;
}

static void a_batch_can_be_used_again(void) {
  plasmid_host *host = host_of("a", NULL);
  uint64_t version = 77;
  plasmid_batch *batch = batch_of(host);
  OK(plasmid_batch_set(batch, BYTES("x"), NULL, 0));
  // An uncommitted batch neither changes nor locks the host.
  CHECK(version_of(host, "a") == 0);
  OK(plasmid_host_set(host, BYTES("between"), BYTES("v"), NULL));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 2);

  // The batch is empty now.
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 2);
  OK(plasmid_batch_set(batch, BYTES("x"), BYTES("3")));
  OK(plasmid_batch_commit(batch, NULL));
  CHECK(version_of(host, "a") == 3);
  plasmid_batch_free(batch);
  plasmid_host_free(host);
}

static void a_batch_that_fails_changes_nothing(void) {
  plasmid_config *config = new_config();
  OK(plasmid_config_set_max_key_bytes(config, 3));
  OK(plasmid_config_set_max_keys_per_participant(config, 2));
  plasmid_host *host = host_of("a", config);
  plasmid_config_free(config);
  plasmid_batch *batch = batch_of(host);
  size_t length = 77;
  OK(plasmid_batch_error(batch, PLASMID_LIMIT, NULL, 0, &length));
  CHECK(length == 0);

  uint64_t version = 77;
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("long"), BYTES("v")));
  for (int again = 0; again < 2; again++)
    CHECK_STATUS(PLASMID_LIMIT, plasmid_batch_commit(batch, &version));
  CHECK(version == 77 && version_of(host, "a") == 0);
  CHECK(ERROR_HAS("key_bytes", batch, batch, PLASMID_LIMIT));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
  // The batch has the error text, not the host.
  OK(plasmid_host_error(host, PLASMID_LIMIT, out, sizeof out, &len));
  CHECK(len == 0);
  plasmid_batch_free(batch);

  batch = batch_of(host);
  OK(plasmid_batch_set(batch, BYTES("1"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("2"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("3"), BYTES("v")));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_batch_commit(batch, &version));
  CHECK(ERROR_HAS("keys_per_participant", batch, batch, PLASMID_LIMIT));
  OK(plasmid_batch_delete(batch, BYTES("3")));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 1);
  plasmid_batch_free(batch);
  plasmid_host_free(host);
}

static void a_batch_can_outlive_its_host(void) {
  plasmid_host *host = host_of("a", NULL);
  plasmid_batch *batch = batch_of(host), *dropped = batch_of(host);
  OK(plasmid_batch_set(dropped, BYTES("k"), BYTES("dropped")));
  plasmid_batch_free(dropped);
  plasmid_host_free(host);
  uint64_t version = 0;
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 1);
  plasmid_batch_free(batch);
}

int main(void) {
  a_batch_can_be_used_again();
  a_batch_that_fails_changes_nothing();
  a_batch_can_outlive_its_host();
  return 0;
}
