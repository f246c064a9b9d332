// The presence of participants: leaving, eviction, rejoining and liveness.

#include "hosts.h"

// The presence of a participant, or PLASMID_PARTICIPANT_ANY if the participant is unknown.
static uint32_t presence_of(const plasmid_host *host, const char *participant) {
  uint32_t found = PLASMID_PARTICIPANT_ANY;
  const plasmid_status status =
      plasmid_host_presence(host, participant, strlen(participant), &found);
  CHECK(status == PLASMID_OK || (status == PLASMID_NOT_FOUND && found == PLASMID_PARTICIPANT_ANY));
  return found;
}

// The ids of the participants with the given presence, each followed by a space.
static const char *participants(const plasmid_host *host, uint32_t presence) {
  static char ids[256];
  plasmid_participants *iterator = NULL;
  OK(plasmid_host_participants(host, presence, &iterator));
  plasmid_participant next;
  size_t used = 0;
  while (plasmid_participants_next(iterator, &next) == PLASMID_OK) {
    CHECK(presence == PLASMID_PARTICIPANT_ANY || next.presence == presence);
    CHECK(used + next.id.len + 1 < sizeof ids);
    memcpy(ids + used, next.id.data, next.id.len);
    used += next.id.len;
    ids[used++] = ' ';
  }
  ids[used] = 0;
  plasmid_participants_free(iterator);
  return ids;
}

static int participants_are(const plasmid_host *host, const char *present, const char *left,
                            const char *evicted, const char *all) {
  return strcmp(participants(host, PLASMID_PARTICIPANT_PRESENT), present) == 0 &&
         strcmp(participants(host, PLASMID_PARTICIPANT_LEFT), left) == 0 &&
         strcmp(participants(host, PLASMID_PARTICIPANT_EVICTED), evicted) == 0 &&
         strcmp(participants(host, PLASMID_PARTICIPANT_ANY), all) == 0;
}

static uint64_t generation(const plasmid_host *host) {
  uint64_t generation = 0;
  OK(plasmid_host_generation(host, &generation));
  return generation;
}

static uint64_t generation_of(const plasmid_host *host, const char *participant) {
  uint64_t generation = 0;
  OK(plasmid_host_generation_of(host, participant, strlen(participant), &generation));
  return generation;
}

static uint64_t keys_of(const plasmid_host *host, const char *participant) {
  OK(plasmid_host_key_count(host, participant, strlen(participant), &len));
  return len;
}

// Check that each kind of write fails with `status`, and leaves its output unchanged.
static void check_writes_return(plasmid_status status, plasmid_host *host) {
  uint64_t version = 77;
  CHECK_STATUS(status, plasmid_host_set(host, BYTES("k"), BYTES("w"), &version));
  CHECK_STATUS(status, plasmid_host_set_expiring(host, BYTES("k"), BYTES("w"), 1, &version));
  CHECK_STATUS(status, plasmid_host_delete(host, BYTES("k"), &version));
  plasmid_batch *batch = NULL;
  OK(plasmid_batch_new(host, &batch));
  OK(plasmid_batch_set(batch, BYTES("k"), BYTES("w")));
  CHECK_STATUS(status, plasmid_batch_commit(batch, &version));
  plasmid_batch_free(batch);
  OK(plasmid_host_error(host, status, out, sizeof out, &len));
  CHECK(version == 77 && len > 0);
}

static void leaving(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  exchange(a, b);
  CHECK(participants_are(b, "a b ", "", "", "a b "));
  uint64_t version = 0, again = 0;
  OK(plasmid_host_leave(a, &version));
  CHECK(version == 2);
  OK(plasmid_host_leave(a, &again));
  OK(plasmid_host_leave(a, NULL));
  CHECK(again == 2 && presence_of(a, "a") == PLASMID_PARTICIPANT_LEFT);
  check_writes_return(PLASMID_LEFT, a);
  exchange(a, b);
  CHECK_STATUS(PLASMID_LEFT, plasmid_host_compact(a, PLASMID_ALL, NULL));
  CHECK_STATUS(PLASMID_LEFT, plasmid_host_evict(a, BYTES("b"), NULL));
  CHECK(presence_of(b, "a") == PLASMID_PARTICIPANT_LEFT && version_of(b, "a") == 2);
  CHECK(participants_are(b, "b ", "a ", "", "a b ") && keys_of(b, "a") == 0);

  const uint64_t before = generation(a);
  uint64_t renewed = 0;
  OK(plasmid_host_renew(a, &renewed));
  CHECK(renewed > before && generation(a) == renewed);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("w"), &version));
  CHECK(version > 2);
  exchange(a, b);
  CHECK(participants_are(b, "a b ", "", "", "a b ") && generation_of(b, "a") == renewed);
  OK(plasmid_host_renew(a, NULL));
  CHECK(generation(a) > renewed);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

static void evicting(void) {
  plasmid_host *a = host_of("a", NULL), *b = host_of("b", NULL), *c = host_of("c", NULL);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  OK(plasmid_host_set(b, BYTES("k"), BYTES("v"), NULL));
  exchange(a, b);
  exchange(b, c);
  uint64_t version = 77;
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_evict(b, BYTES("nobody"), &version));
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_evict(b, BYTES("b"), &version));
  CHECK(version == 77);
  OK(plasmid_host_evict(b, BYTES("a"), &version));
  CHECK(version == 2);
  OK(plasmid_host_evict(b, BYTES("a"), &version));
  CHECK(version == 2);
  exchange(b, c);
  CHECK(presence_of(b, "a") == PLASMID_PARTICIPANT_EVICTED);
  CHECK(participants_are(c, "b c ", "", "a ", "a b c ") && keys_of(c, "a") == 0);
  plasmid_host_free(a);
  plasmid_host_free(b);
  plasmid_host_free(c);
}

static void evidence_of_life(void) {
  plasmid_config *config = NULL;
  OK(plasmid_config_new(&config));
  // This test sets the clocks to 2023. A default generation, which comes from the real clock, would
  // be refused as too far ahead.
  OK(plasmid_config_set_generation(config, 1));
  plasmid_host *a = host_of("a", config), *b = host_of("b", config);
  plasmid_config_free(config);
  OK(plasmid_host_set(a, BYTES("k"), BYTES("v"), NULL));
  exchange(a, b);
  uint64_t ms = 77;
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_last_heard(b, BYTES("a"), &ms));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_staleness(b, BYTES("a"), &ms));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_host_acked_version(b, BYTES("nobody"), &ms));
  CHECK(ms == 77);

  const uint64_t start = UINT64_C(1700000000000);
  OK(plasmid_host_tick(a, start));
  OK(plasmid_host_tick(b, start));
  exchange(a, b);
  exchange(b, a);
  OK(plasmid_host_tick(b, start + 5000));
  OK(plasmid_host_last_heard(b, BYTES("a"), &ms));
  CHECK(ms == 5000);
  OK(plasmid_host_staleness(b, BYTES("a"), &ms));
  CHECK(ms == 5000);
  OK(plasmid_host_last_heard(b, BYTES("b"), &ms));
  CHECK(ms == 0);
  plasmid_host_free(a);
  plasmid_host_free(b);
}

int main(void) {
  leaving();
  evicting();
  evidence_of_life();
  return 0;
}
