// Hosts with secrets seal their messages, and refuse those of strangers.

#include "hosts.h"

static const char OLD[] = "0707070707070707070707070707070707070707070707070707070707070707";
// A secret as 32 raw bytes, not as a hexadecimal string.
static const unsigned char NEW[32] = {1, 2, 3};

static plasmid_host *host_with(const char *id, const void *secret, size_t secret_len) {
  plasmid_config *config = new_config();
  OK(plasmid_config_add_secret(config, secret, secret_len));
  plasmid_host *host = host_of(id, config);
  plasmid_config_free(config);
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  return host;
}

static uint64_t refused(const plasmid_host *host, plasmid_status status) {
  uint64_t count = 77;
  OK(plasmid_host_refused_messages(host, status, &count));
  return count;
}

// Check that `to` refuses a Syn from `from` with `status`, counts it, and does not answer.
static void refuses(plasmid_host *to, plasmid_host *from, plasmid_status status) {
  char answer[1200];
  size_t answer_len = 77;
  const uint64_t before = refused(to, status);
  OK(plasmid_host_initiate(from, out, sizeof out, &len));
  CHECK_STATUS(status,
               plasmid_host_receive(to, out, len, answer, sizeof answer, &answer_len, NULL));
  CHECK(answer_len == 77 && refused(to, status) == before + 1);
}

static void strangers_get_no_answer(void) {
  plasmid_host *a = host_with("a", BYTES(OLD)), *b = host_with("b", BYTES(OLD));
  exchange(a, b);
  CHECK(version_of(a, "b") == 1 && version_of(b, "a") == 1);

  plasmid_host *stranger = host_of("stranger", NULL), *other = host_with("other", NEW, sizeof NEW);
  refuses(a, stranger, PLASMID_UNSEALED);
  refuses(a, other, PLASMID_UNKNOWN_SECRET);
  refuses(stranger, a, PLASMID_UNKNOWN_SECRET);
  CHECK(refused(a, PLASMID_MALFORMED) == 0 && version_of(a, "other") == 0);
  uint64_t count = 0;
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_refused_messages(a, PLASMID_BUSY, &count));

  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_initiate(a, out, 544, &len));
  CHECK(len == 545);
  plasmid_host_free(a);
  plasmid_host_free(b);
  plasmid_host_free(stranger);
  plasmid_host_free(other);
}

static void secrets_are_replaced_in_three_steps(void) {
  const plasmid_slice old = SLICE(OLD), fresh = {(const char *)NEW, sizeof NEW};
  const plasmid_slice steps[][2] = {{old, fresh}, {fresh, old}, {fresh}};
  plasmid_host *a = host_with("a", BYTES(OLD)), *b = host_with("b", BYTES(OLD));
  for (int step = 0; step < 3; step++) {
    const size_t count = step < 2 ? 2 : 1;
    OK(plasmid_host_set_secrets(a, steps[step], count));
    exchange(a, b);
    exchange(b, a);
    OK(plasmid_host_set_secrets(b, steps[step], count));
    exchange(a, b);
  }
  plasmid_host *late = host_with("late", BYTES(OLD));
  refuses(a, late, PLASMID_UNKNOWN_SECRET);

  // If any new secret is invalid, the host keeps its current secrets.
  const plasmid_slice wrong[] = {old, SLICE("no secret")};
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_set_secrets(a, wrong, 2));
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_set_secrets(a, NULL, 1));
  exchange(a, b);
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_set_secrets(a, NULL, 0));
  exchange(a, b);
  plasmid_host_free(a);
  plasmid_host_free(b);
  plasmid_host_free(late);
}

static void a_new_secret_is_text(void) {
  char secret[PLASMID_SECRET_CHARS], other[PLASMID_SECRET_CHARS];
  OK(plasmid_new_secret(secret, sizeof secret, &len));
  CHECK(len == PLASMID_SECRET_CHARS);
  OK(plasmid_new_secret(other, sizeof other, &len));
  CHECK(memcmp(secret, other, sizeof secret) != 0);
  plasmid_host_free(host_with("a", secret, sizeof secret));
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_new_secret(secret, 63, &len));
  CHECK(len == PLASMID_SECRET_CHARS);

  // After an invalid secret, creating a host must fail. Otherwise the host would run unprotected.
  plasmid_config *config = new_config();
  plasmid_host *host = NULL;
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_config_add_secret(config, BYTES("short")));
  CHECK_STATUS(PLASMID_INVALID_ARGUMENT, plasmid_host_new(BYTES("a"), config, &host));
  plasmid_host_free(host);
  plasmid_config_free(config);
}

int main(void) {
  strangers_get_no_answer();
  secrets_are_replaced_in_three_steps();
  a_new_secret_is_text();
  return 0;
}
