// Hosts with secrets seal their messages, and refuse those of strangers.

#include "arguments.h"
#include "fixture.h"

static const char OLD[] = "0707070707070707070707070707070707070707070707070707070707070707";
// A secret as 32 raw bytes, not as a hexadecimal string.
static const unsigned char NEW[32] = {1, 2, 3};

// Replace `a` or `b` with a host that has this secret and one key.
static void recreate_with(plasmid_host **host, const char *id, const void *secret, size_t length) {
  plasmid_config_free(config);
  config = new_config();
  OK(plasmid_config_add_secret(config, secret, length));
  recreate(host, id);
  OK(plasmid_host_set(*host, BYTES("k"), BYTES("v"), NULL));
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
  recreate_with(&a, "a", BYTES(OLD));
  refuses(a, b, PLASMID_UNSEALED);
  refuses(b, a, PLASMID_UNKNOWN_SECRET);

  recreate_with(&b, "b", BYTES(OLD));
  exchange(a, b);
  CHECK(version_of(a, "b") == 1 && version_of(b, "a") == 1);

  recreate_with(&b, "other", NEW, sizeof NEW);
  refuses(a, b, PLASMID_UNKNOWN_SECRET);
  CHECK(refused(a, PLASMID_MALFORMED) == 0 && version_of(a, "other") == 0);
  uint64_t count = 0;
  INVALID(plasmid_host_refused_messages(a, PLASMID_BUSY, &count));

  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_host_initiate(a, out, 544, &len));
  CHECK(len == 545);
}

static void secrets_are_replaced_in_three_steps(void) {
  const plasmid_slice old = SLICE(OLD), fresh = {(const char *)NEW, sizeof NEW};
  const plasmid_slice steps[][2] = {{old, fresh}, {fresh, old}, {fresh}};
  recreate_with(&a, "a", BYTES(OLD));
  recreate_with(&b, "b", BYTES(OLD));
  for (int step = 0; step < 3; step++) {
    const size_t count = step < 2 ? 2 : 1;
    OK(plasmid_host_set_secrets(a, steps[step], count));
    exchange(a, b);
    exchange(b, a);
    OK(plasmid_host_set_secrets(b, steps[step], count));
    exchange(a, b);
  }

  // If any new secret is invalid, the host keeps its current secrets.
  const plasmid_slice wrong[] = {old, SLICE("no secret")};
  INVALID(plasmid_host_set_secrets(a, wrong, 2));
  INVALID(plasmid_host_set_secrets(a, NULL, 1));
  exchange(a, b);
  INVALID(plasmid_host_set_secrets(a, NULL, 0));
  exchange(a, b);

  recreate_with(&b, "late", BYTES(OLD));
  refuses(a, b, PLASMID_UNKNOWN_SECRET);
}

static void secrets_can_be_one_text(void) {
  char both[2 * PLASMID_SECRET_CHARS + 1];
  OK(plasmid_new_secret(both, sizeof both, &len));
  both[len] = ',';
  memcpy(both + len + 1, OLD, PLASMID_SECRET_CHARS);
  OK(plasmid_host_set_secrets_text(a, both, sizeof both));
  refuses(a, b, PLASMID_UNSEALED);
  OK(plasmid_host_set_secrets_text(b, BYTES(OLD)));
  refuses(b, a, PLASMID_UNKNOWN_SECRET);
  INVALID(plasmid_host_set_secrets_text(a, both, sizeof both - 1));
  CHECK(ERROR_HAS("secret 2 is invalid", host, a, PLASMID_INVALID_ARGUMENT));
  OK(plasmid_host_initiate(b, out, sizeof out, &len));
  OK(plasmid_host_receive(a, out, len, NULL, 0, &len, NULL));
}

static void a_new_secret_is_text(void) {
  char secret[PLASMID_SECRET_CHARS], other[PLASMID_SECRET_CHARS];
  OK(plasmid_new_secret(secret, sizeof secret, &len));
  CHECK(len == PLASMID_SECRET_CHARS);
  OK(plasmid_new_secret(other, sizeof other, &len));
  CHECK(memcmp(secret, other, sizeof secret) != 0);
  recreate_with(&a, "a", secret, sizeof secret);
  CHECK_STATUS(PLASMID_BUFFER_TOO_SHORT, plasmid_new_secret(secret, 63, &len));
  CHECK(len == PLASMID_SECRET_CHARS);
}

// Otherwise the host would run unprotected.
static void an_invalid_secret_prevents_a_host(void) {
  INVALID(plasmid_config_add_secret(config, BYTES("short")));
  FAILS(host, plasmid_host_new(BYTES("a"), config, &created));
}

int main(void) {
  run(strangers_get_no_answer);
  run(secrets_are_replaced_in_three_steps);
  run(secrets_can_be_one_text);
  run(a_new_secret_is_text);
  run(an_invalid_secret_prevents_a_host);
  return 0;
}
