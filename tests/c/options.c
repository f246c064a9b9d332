// Options by name, from text and from the environment.

#define _POSIX_C_SOURCE 200809L

#include "arguments.h"
#include "hosts.h"
#include "nodes.h"

#define SECRET "0123456789abcdef0123456789abcdeffedcba9876543210fedcba9876543210"
#define OTHER_SECRET "ffeeddccbbaa99887766554433221100112233445566778899aabbccddeeff00"

// Check the id and one limit of a node, and free it.
static void check_node(plasmid_node *node, const char *id, uint64_t message_bytes) {
  uint64_t limit = 0;
  plasmid_host *host = host_of(node);
  OK(plasmid_host_id(host, out, sizeof out, &len));
  OK(plasmid_host_max_message_bytes(host, &limit));
  CHECK(len == strlen(id) && memcmp(out, id, len) == 0 && limit == message_bytes);
  plasmid_host_free(host);
  plasmid_node_free(node);
}

static void text_sets_every_type_of_option(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_text(config, BYTES("id"), BYTES("by name")));
  OK(plasmid_config_set_text(config, BYTES("message_bytes"), BYTES("2KiB")));
  OK(plasmid_config_set_text(config, BYTES("evict_after_ms"), BYTES("10m")));
  OK(plasmid_config_set_text(config, BYTES("history"), BYTES("on")));
  OK(plasmid_config_set_text(config, BYTES("ordering"), BYTES("breadth")));
  OK(plasmid_config_set_text(config, BYTES("listen"), BYTES("none")));
  plasmid_node *node = NULL;
  OK(plasmid_node_new(NULL, 0, config, &node));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_node_address(node, out, sizeof out, &len));
  check_node(node, "by name", 2048);
  check_node(start("argument", config), "argument", 2048);
}

static void invalid_text_gets_its_cause_and_sticks(void) {
  const char *const wrong[][3] = {
      {"evict_after_ms", "soon", "a time such as 30s"},
      {"colour", "red", "no option \"colour\""},
      {"secrets", "", "no secret"},
      {"secrets_file", "/dev/null/secrets", "\"/dev/null/secrets\" cannot be read"},
  };
  for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
    plasmid_config *config = new_config();
    INVALID(plasmid_config_set_text(config, PLASMID_TEXT(wrong[i][0]), PLASMID_TEXT(wrong[i][1])));
    CHECK(ERROR_HAS(wrong[i][2], config, config, PLASMID_INVALID_ARGUMENT));
    FAILS(host, plasmid_host_new(BYTES("a"), config, &created));
    plasmid_config_free(config);
  }
}

// Return the status with which a host that has only `secret` receives a message from `sender`.
static plasmid_status received_with(const char *secret, plasmid_host *sender) {
  plasmid_config *config = new_config();
  OK(plasmid_config_add_secret(config, PLASMID_TEXT(secret)));
  plasmid_host *host = new_host("receiver", config);
  plasmid_config_free(config);
  OK(plasmid_host_initiate(sender, out, PLASMID_DATAGRAM_BYTES, &len));
  const plasmid_status status = plasmid_host_receive(host, out, len, NULL, 0, &len, NULL);
  plasmid_host_free(host);
  return status;
}

static void secrets_come_from_a_file_or_keep_their_order(const char *dir) {
  char path[1024];
  CHECK(snprintf(path, sizeof path, "%s/secrets", dir) < (int)sizeof path);
  FILE *file = fopen(path, "w");
  CHECK(file && fputs(SECRET "\n", file) >= 0 && fclose(file) == 0);
  plasmid_config *configs[] = {new_config(), new_config()};
  OK(plasmid_config_set_text(configs[0], BYTES("secrets_file"), PLASMID_TEXT(path)));
  OK(plasmid_config_set_text(configs[1], BYTES("secrets"), BYTES(SECRET)));
  OK(plasmid_config_add_secret(configs[1], BYTES(OTHER_SECRET)));
  for (size_t i = 0; i < 2; i++) {
    plasmid_host *host = new_host("a", configs[i]);
    plasmid_config_free(configs[i]);
    OK(received_with(SECRET, host));
    CHECK_STATUS(PLASMID_UNKNOWN_SECRET, received_with(OTHER_SECRET, host));
    plasmid_host_free(host);
  }
}

static void a_host_refuses_addresses_and_an_empty_text_is_the_default(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_path(config, BYTES("/dev/null/state")));
  OK(plasmid_config_set_path(config, NULL, 0));
  plasmid_host_free(new_host("a", config));
  OK(plasmid_config_add_seed(config, BYTES("127.0.0.1:1")));
  OK(plasmid_config_set_advertise(config, BYTES("a name")));
  plasmid_host *refused = NULL;
  INVALID(plasmid_host_new(BYTES("a"), config, &refused));
  plasmid_host_free(refused);
  OK(plasmid_config_set_advertise(config, NULL, 0));
  plasmid_node_free(start("a", config));
}

static void variables_override_the_defaults(void) {
  plasmid_config *config = cluster_config();
  OK(plasmid_config_set_text(config, BYTES("id"), BYTES("default")));
  OK(plasmid_config_set_max_message_bytes(config, 1000));
  CHECK(setenv("PLASMID_ID", "", 1) == 0 && setenv("PLASMID_MESSAGE_BYTES", "4KiB", 1) == 0);
  plasmid_node *node = NULL;
  OK(plasmid_node_from_env(config, &node));
  check_node(node, "default", 4096);

  // The config is unchanged, and the plain constructor reads no variables.
  OK(plasmid_node_new(NULL, 0, config, &node));
  check_node(node, "default", 1000);

  CHECK(setenv("PLASMID_ID", "variable", 1) == 0);
  OK(plasmid_config_read_env(config));
  OK(plasmid_node_new(NULL, 0, config, &node));
  check_node(node, "variable", 4096);
  plasmid_config_free(config);
}

static void check_refused_variable(const char *name) {
  plasmid_node *node = NULL;
  INVALID(plasmid_node_from_env(NULL, &node));
  CHECK(ERROR_HAS(name, node, node, PLASMID_INVALID_ARGUMENT));
  plasmid_node_free(node);
}

static void an_error_names_the_variable(void) {
  CHECK(unsetenv("PLASMID_CLUSTER") == 0);
  check_refused_variable("PLASMID_CLUSTER");
  CHECK(setenv("PLASMID_HISTORY", "maybe", 1) == 0);
  check_refused_variable("PLASMID_HISTORY");
  plasmid_config *config = cluster_config();
  INVALID(plasmid_config_read_env(config));
  FAILS(node, plasmid_node_new(NULL, 0, config, &created));
  plasmid_config_free(config);
}

int main(int argc, char **argv) {
  CHECK(argc == 2);
  text_sets_every_type_of_option();
  invalid_text_gets_its_cause_and_sticks();
  secrets_come_from_a_file_or_keep_their_order(argv[1]);
  a_host_refuses_addresses_and_an_empty_text_is_the_default();
  variables_override_the_defaults();
  an_error_names_the_variable();
  return 0;
}
