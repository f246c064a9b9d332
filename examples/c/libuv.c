// Keeps a routing table of the live members that publish the key "address", until SIGTERM.
// Usage: PLASMID_CLUSTER=shop ./libuv

#define _GNU_SOURCE

#include <plasmid.h>
#include <stdio.h>
#include <uv.h>

static plasmid_node *node;
static plasmid_host *host;
static plasmid_news *news;
static plasmid_live *routes;
static plasmid_diffs *diffs;
static plasmid_status status;
static uv_poll_t watcher;

static void on_news(uv_poll_t *handle, int error, int events) {
  (void)error, (void)events;
  plasmid_news_wait(news, 0);  // drains the descriptor
  status = plasmid_node_wait_closed(node, 0);
  if (status != PLASMID_TIMED_OUT) {
    plasmid_perror("closing", node, status);
    uv_close((uv_handle_t *)handle, NULL);
    return;
  }
  plasmid_items *items;
  int has_changed = plasmid_diffs_next(diffs, 0, &items) == PLASMID_OK;
  plasmid_items_free(items);
  if (!has_changed) return;

  plasmid_live_entries(routes, &items);
  printf("routes:");
  for (plasmid_item route; plasmid_items_next(items, &route) == PLASMID_OK;)
    printf(" %.*s", (int)route.value.len, route.value.data);
  printf("\n");
  fflush(stdout);
  plasmid_items_free(items);  // the slices of a route are valid until here
}

static void on_sigterm(uv_signal_t *handle, int number) {
  (void)number;
  plasmid_node_begin_close(node);
  uv_close((uv_handle_t *)handle, NULL);
}

int main(void) {
  int32_t fd = -1;
  plasmid_node_from_env(NULL, &node);
  plasmid_node_host(node, &host);
  plasmid_host_live(host, PLASMID_TEXT("address"), &routes);
  plasmid_live_diffs(routes, &diffs);
  plasmid_news_new(host, &news);
  status = plasmid_news_fd(news, &fd);
  plasmid_perror("starting", news, status);

  if (!status) {
    uv_loop_t *loop = uv_default_loop();
    uv_signal_t sigterm;
    uv_poll_init(loop, &watcher, fd);
    uv_poll_start(&watcher, UV_READABLE, on_news);
    uv_signal_init(loop, &sigterm);
    uv_signal_start(&sigterm, on_sigterm, SIGTERM);
    uv_run(loop, UV_RUN_DEFAULT);
    uv_loop_close(loop);
  }
  plasmid_news_free(news);  // only after the loop has stopped polling its descriptor
  plasmid_diffs_free(diffs);
  plasmid_live_free(routes);
  plasmid_host_free(host);
  plasmid_node_free(node);
  return status != PLASMID_OK;
}
