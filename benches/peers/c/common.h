/* What the benchmarks in C have in common. Include this file first. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <plasmid.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

/* This stays null in a process that uses Redis. */
static plasmid_host *host;
static int redis;

static void check(int is_fine, const char *what) {
  if (is_fine) return;
  fprintf(stderr, "%s has failed\n", what);
  exit(1);
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void start_node(void) {
  plasmid_config *config;
  plasmid_node *node;
  plasmid_config_new(&config);
  check(!plasmid_config_set_cluster(config, PLASMID_TEXT("bench")), "an option");
  check(!plasmid_node_new(NULL, 0, config, &node) && !plasmid_node_host(node, &host), "a start");
  check(!plasmid_node_wait_ready(node, 60000, NULL), "the search");
}

static void connect_to_redis(void) {
  struct sockaddr_in address = {AF_INET, htons(6379), {htonl(INADDR_LOOPBACK)}, {0}};
  int on = 1;
  redis = socket(AF_INET, SOCK_STREAM, 0);
  check(!connect(redis, (struct sockaddr *)&address, sizeof address), "a connection");
  setsockopt(redis, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

static int compare(const void *a, const void *b) {
  return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static double median(double *values, int count) {
  qsort(values, (size_t)count, sizeof *values, compare);
  return values[count / 2];
}
