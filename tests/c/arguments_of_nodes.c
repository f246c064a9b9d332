// Calls the node functions with NULL and other invalid arguments. See arguments.c.

#include "arguments.h"
#include "nodes.h"

static plasmid_node *node;
static char out[1024];
static size_t len = 77;
static uint64_t number = 77;

static void check_configs(void) {
  plasmid_config *config = cluster_config();
  INVALID(plasmid_config_add_seed(NULL, BYTES("127.0.0.1")));
  INVALID(plasmid_config_add_seed(config, NULL, 1));
  INVALID(plasmid_config_add_seed(config, "a", TOO_LONG));
  INVALID(plasmid_config_add_seed(config, BYTES("\xff")));
  INVALID(plasmid_config_set_listen(NULL, BYTES("127.0.0.1")));
  INVALID(plasmid_config_set_listen(config, NULL, 1));
  INVALID(plasmid_config_set_listen(config, "a", TOO_LONG));
  INVALID(plasmid_config_set_listen(config, BYTES("\xff")));
  INVALID(plasmid_config_set_data_dir(NULL, BYTES("data")));
  INVALID(plasmid_config_set_data_dir(config, NULL, 0));
  INVALID(plasmid_config_set_data_dir(config, NULL, 1));
  INVALID(plasmid_config_set_advertise(NULL, BYTES("127.0.0.1")));
  INVALID(plasmid_config_set_advertise(config, NULL, 1));
  INVALID(plasmid_config_set_advertise(config, "a", TOO_LONG));
  INVALID(plasmid_config_set_advertise(config, BYTES("\xff")));
  INVALID(plasmid_config_set_text(NULL, BYTES("id"), BYTES("a")));
  INVALID(plasmid_config_set_text(config, NULL, 1, BYTES("a")));
  INVALID(plasmid_config_set_text(config, BYTES("id"), NULL, 1));
  INVALID(plasmid_config_set_text(config, BYTES("id"), "a", TOO_LONG));
  INVALID(plasmid_config_read_env(NULL));
  INVALID(plasmid_config_keep_events(NULL));
  INVALID(plasmid_node_from_env(NULL, NULL));
  FAILS(node, plasmid_node_from_env(config, &created));
  FAILS(node, plasmid_node_new(BYTES("a"), config, &created));
  plasmid_config_free(config);

  // A node requires a cluster name, and rejects an explicit generation, nonce or seed.
  OK(plasmid_config_new(&config));
  FAILS(node, plasmid_node_new(BYTES("a"), config, &created));
  FAILS(node, plasmid_node_new(BYTES("a"), NULL, &created));
  plasmid_config_free(config);
  const char *const names[] = {"generation", "nonce", "seed"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    config = cluster_config();
    OK(plasmid_config_set(config, PLASMID_TEXT(names[i]), 1));
    FAILS(node, plasmid_node_new(BYTES("a"), config, &created));
    plasmid_config_free(config);
  }
}

static void check_nodes(void) {
  char id[PLASMID_MAX_ID_BYTES + 1] = {0};
  plasmid_config *config = cluster_config();
  FAILS(node, plasmid_node_new(NULL, 1, config, &created));
  FAILS(node, plasmid_node_new("a", TOO_LONG, config, &created));
  FAILS_WITH(PLASMID_LIMIT, node, plasmid_node_new(id, sizeof id, config, &created));
  INVALID(plasmid_node_new(BYTES("a"), config, NULL));
  plasmid_config_free(config);
  plasmid_node_free(NULL);

  INVALID(plasmid_node_error(NULL, PLASMID_LIMIT, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_error, node, PLASMID_LIMIT);
  FAILS(host, plasmid_node_host(NULL, &created));
  INVALID(plasmid_node_host(node, NULL));
  INVALID(plasmid_node_wait_joined(NULL, 0));
  INVALID(plasmid_node_wait_ready(NULL, 0, NULL));
  INVALID(plasmid_node_leave(NULL, 0));
  INVALID(plasmid_node_close(NULL));
  INVALID(plasmid_node_begin_close(NULL));
  INVALID(plasmid_node_wait_closed(NULL, 0));
  INVALID(plasmid_node_join(NULL, BYTES("127.0.0.1")));
  INVALID(plasmid_node_join(node, NULL, 1));
  INVALID(plasmid_node_join(node, "a", TOO_LONG));
  INVALID(plasmid_node_join(node, BYTES("\xff")));
}

static void check_monitoring(void) {
  INVALID(plasmid_node_address(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_address, node);
  INVALID(plasmid_node_report(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_report, node);
  INVALID(plasmid_node_event(NULL, 0, 0, out, sizeof out, &len, &number));
  INVALID(plasmid_node_event(node, 0, 0, out, sizeof out, &len, NULL));
#define EVENT(...) plasmid_node_event(__VA_ARGS__, &number)
  WRONG_BUFFERS(EVENT, node, 0, 0);

  plasmid_stats stats;
  memset(&stats, 77, sizeof stats);
  INVALID(plasmid_node_stats(NULL, &stats, sizeof stats));
  INVALID(plasmid_node_stats(node, NULL, sizeof stats));
  INVALID(plasmid_node_stats(node, &stats, TOO_LONG));
  for (size_t i = 0; i < sizeof stats; i++) CHECK(((const char *)&stats)[i] == 77);

  INVALID(plasmid_node_machine_of(NULL, BYTES("a"), out, sizeof out, &len));
  INVALID(plasmid_node_machine_of(node, NULL, 1, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_machine_of, node, BYTES("a"));
  INVALID(plasmid_node_zone_of(NULL, BYTES("a"), out, sizeof out, &len));
  INVALID(plasmid_node_zone_of(node, NULL, 1, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_zone_of, node, BYTES("a"));

  FAILS(members, plasmid_node_members(NULL, &created));
  INVALID(plasmid_node_members(node, NULL));
  plasmid_members *members = NULL;
  plasmid_member member;
  OK(plasmid_node_members(node, &members));
  INVALID(plasmid_members_next(NULL, &member));
  INVALID(plasmid_members_next(members, NULL));
  plasmid_members_free(members);
  plasmid_members_free(NULL);
}

static void check_counters(void) {
  INVALID(plasmid_node_metrics(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_metrics, node);
  INVALID(plasmid_node_problems(NULL, out, sizeof out, &len));
  WRONG_BUFFERS(plasmid_node_problems, node);
  INVALID(plasmid_node_counter(NULL, BYTES("peers"), &number));
  INVALID(plasmid_node_counter(node, NULL, 1, &number));
  INVALID(plasmid_node_counter(node, BYTES("peers"), NULL));

  FAILS(counters, plasmid_node_counters(NULL, &created));
  INVALID(plasmid_node_counters(node, NULL));
  plasmid_counters *counters = NULL;
  plasmid_counter counter;
  OK(plasmid_node_counters(node, &counters));
  INVALID(plasmid_counters_next(NULL, &counter));
  INVALID(plasmid_counters_next(counters, NULL));
  plasmid_counters_free(counters);
  plasmid_counters_free(NULL);
}

static void check_alive(void) {
  plasmid_host *host = host_of(node);
  FAILS(values, plasmid_host_get_from_alive(NULL, BYTES("k"), &created));
  FAILS(values, plasmid_host_get_from_alive(host, NULL, 1, &created));
  INVALID(plasmid_host_get_from_alive(host, BYTES("k"), NULL));
  plasmid_host_free(host);
}

static void check_bindings(void) {
  plasmid_host *host = host_of(node);
  FAILS(host, plasmid_node_owning_host(NULL, &created));
  INVALID(plasmid_node_owning_host(node, NULL));
  FAILS(bytes, plasmid_error_text(NULL, PLASMID_LIMIT, &created));
  INVALID(plasmid_error_text(node, PLASMID_LIMIT, NULL));
  INVALID(plasmid_error_limit(NULL, NULL, NULL, NULL));
  FAILS(changes, plasmid_host_changes_with(NULL, NULL, 0, NULL, 0, NULL, 0, 0, &created));
  FAILS(changes, plasmid_host_changes_with(host, NULL, 1, NULL, 0, NULL, 0, 0, &created));
  FAILS(changes, plasmid_host_changes_with(host, NULL, 0, NULL, 1, NULL, 0, 0, &created));
  FAILS(changes, plasmid_host_changes_with(host, NULL, 0, NULL, 0, NULL, 1, 0, &created));
  INVALID(plasmid_host_changes_with(host, NULL, 0, NULL, 0, NULL, 0, 0, NULL));
  INVALID(plasmid_host_set_secrets_text(NULL, BYTES("a")));
  INVALID(plasmid_host_set_secrets_text(host, NULL, 1));
  INVALID(plasmid_host_set_secrets_text(host, NULL, 0));
  INVALID(plasmid_host_set_secrets_text(host, BYTES(" , ")));
  INVALID(plasmid_host_set_secrets_text(host, BYTES("\xff")));
  INVALID(plasmid_news_wait_uninterrupted(NULL, 0));
  FAILS(receipt, plasmid_receipt_new(NULL, 0, 0, &created));
  INVALID(plasmid_receipt_new(host, 0, 0, NULL));
  FAILS(receipt, plasmid_receipt_new_by(NULL, 0, 0, 0, &created));
  INVALID(plasmid_receipt_new_by(host, 0, 0, 0, NULL));
  INVALID(plasmid_node_close_at_exit(NULL));
  INVALID(plasmid_receipt_wait(NULL, 0));
  plasmid_receipt_free(NULL);

  FAILS(bytes, plasmid_host_get_bytes(NULL, BYTES("k"), &created));
  FAILS(bytes, plasmid_host_get_bytes(host, NULL, 1, &created));
  INVALID(plasmid_host_get_bytes(host, BYTES("k"), NULL));
  FAILS(bytes, plasmid_shared_get_bytes(NULL, BYTES("k"), &created));
  FAILS(bytes, plasmid_shared_get_bytes(host, NULL, 1, &created));
  INVALID(plasmid_shared_get_bytes(host, BYTES("k"), NULL));
  FAILS(bytes, plasmid_shared_last_refusal_bytes(NULL, &created));
  INVALID(plasmid_shared_last_refusal_bytes(host, NULL));
  FAILS(bytes, plasmid_node_event_bytes(NULL, 0, 0, &created, &number));
  FAILS(bytes, plasmid_node_event_bytes(node, 0, 0, &created, NULL));
  INVALID(plasmid_node_event_bytes(node, 0, 0, NULL, &number));
  FAILS(bytes, plasmid_node_problems_bytes(NULL, &created));
  INVALID(plasmid_node_problems_bytes(node, NULL));
  FAILS(bytes, plasmid_node_report_bytes(NULL, &created));
  INVALID(plasmid_node_report_bytes(node, NULL));
  FAILS(bytes, plasmid_node_metrics_bytes(NULL, &created));
  INVALID(plasmid_node_metrics_bytes(node, NULL));
  plasmid_host_free(host);
}

int main(void) {
  node = start("a", cluster_config());
  memset(out, 'x', sizeof out);
  check_configs();
  check_nodes();
  check_monitoring();
  check_counters();
  check_alive();
  check_bindings();

  // No output was written, and the node still works.
  CHECK(len == 77 && number == 77);
  for (size_t i = 0; i < sizeof out; i++) CHECK(out[i] == 'x');
  OK(plasmid_node_address(node, out, sizeof out, &len));
  plasmid_node_free(node);
  return 0;
}
