// Batches: a batch has its own errors, can be reused, and can outlive its host.

#include "fixture.h"

static plasmid_batch *batch_of(plasmid_host *host) {
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(host, &batch));
  return batch;
}

static void a_batch_can_be_used_again(void) {
  uint64_t version = 77;
  plasmid_batch *batch = batch_of(a);
  OK(plasmid_batch_set(batch, BYTES("x"), NULL, 0));
  // An uncommitted batch neither changes nor locks the host.
  CHECK(version_of(a, "a") == 0);
  OK(plasmid_host_set(a, BYTES("between"), BYTES("v"), NULL));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 2);

  // The batch is empty now.
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 2);
  OK(plasmid_batch_set(batch, BYTES("x"), BYTES("3")));
  OK(plasmid_batch_commit(batch, NULL));
  CHECK(version_of(a, "a") == 3);
  plasmid_batch_free(batch);
}

static void a_batch_that_fails_changes_nothing(void) {
  OK(plasmid_config_set_max_key_bytes(config, 3));
  OK(plasmid_config_set_max_keys_per_participant(config, 2));
  recreate(&a, "a");
  plasmid_batch *batch = batch_of(a);
  size_t length = 77;
  OK(plasmid_batch_error(batch, PLASMID_LIMIT, NULL, 0, &length));
  CHECK(length == 0);

  uint64_t version = 77;
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("long"), BYTES("v")));
  for (int again = 0; again < 2; again++)
    CHECK_STATUS(PLASMID_LIMIT, plasmid_batch_commit(batch, &version));
  CHECK(version == 77 && version_of(a, "a") == 0);
  CHECK(ERROR_HAS("key_bytes", batch, batch, PLASMID_LIMIT));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_get(a, BYTES("k"), out, sizeof out, &len));
  // The batch has the error text, not the host.
  OK(plasmid_host_error(a, PLASMID_LIMIT, out, sizeof out, &len));
  CHECK(len == 0);
  plasmid_batch_free(batch);

  batch = batch_of(a);
  OK(plasmid_batch_set(batch, BYTES("1"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("2"), BYTES("v")));
  OK(plasmid_batch_set(batch, BYTES("3"), BYTES("v")));
  CHECK_STATUS(PLASMID_LIMIT, plasmid_batch_commit(batch, &version));
  CHECK(ERROR_HAS("keys_per_participant", batch, batch, PLASMID_LIMIT));
  OK(plasmid_batch_delete(batch, BYTES("3")));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 1);
  plasmid_batch_free(batch);
}

static void a_batch_can_outlive_its_host(void) {
  plasmid_batch *batch = batch_of(a), *dropped = batch_of(a);
  OK(plasmid_batch_set(dropped, BYTES("k"), BYTES("dropped")));
  plasmid_batch_free(dropped);
  free_early(&a);
  uint64_t version = 0;
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("v")));
  OK(plasmid_batch_commit(batch, &version));
  CHECK(version == 1);
  plasmid_batch_free(batch);
}

int main(void) {
  run(a_batch_can_be_used_again);
  run(a_batch_that_fails_changes_nothing);
  run(a_batch_can_outlive_its_host);
  return 0;
}
