/* Workers that add to totals, with plasmid or Redis. See ../../README.md.
 *
 * Usage: totals plasmid|redis WORKERS TOTALS RATE
 * RATE is that of all workers together, and 0 is full speed. It prints the median and the mean time
 * of an add in microseconds, and the adds in a second. */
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

enum { MAX_ADDS = 1 << 23, SECONDS = 1 };

static struct {
  atomic_int arrived, count;
  float times[MAX_ADDS];
} *results;

static plasmid_host *host;
static int redis;

static void check(int is_fine, const char *what) {
  if (is_fine) return;
  fprintf(stderr, "totals: %s has failed\n", what);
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
  check(!plasmid_config_set_cluster(config, PLASMID_TEXT("totals")), "an option");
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

/* Returns the time of the call alone. */
static double add(int number) {
  char text[64];
  size_t len = (size_t)sprintf(text, host ? "user%d" : "INCR hits/user%d\r\n", number);
  double began = now();
  if (host) {
    check(!plasmid_total_add(host, PLASMID_TEXT("hits/"), text, len, 1, 3600000, NULL), "an add");
  } else {
    check(write(redis, text, len) > 0 && read(redis, text, sizeof text) > 0, "a command");
  }
  return now() - began;
}

static void wait_for(int arrivals) {
  while (results->arrived < arrivals) usleep(10000);
}

static void work(int worker, int workers, int totals, int rate) {
  results->arrived++;
  wait_for(workers);
  for (int number = worker; number < totals; number += workers) add(number);
  results->arrived++;
  wait_for(2 * workers);
  usleep(host ? 1500000 : 0);
  srand((unsigned)worker);
  for (double end = now() + SECONDS; now() < end && results->count < MAX_ADDS - workers;) {
    if (rate) usleep((useconds_t)(2e6 * workers / rate * rand() / RAND_MAX));
    float time = (float)add(rand() % totals);
    results->times[results->count++] = time * 1e6f;
  }
  results->arrived++;
}

static int compare(const void *a, const void *b) {
  return (*(const float *)a > *(const float *)b) - (*(const float *)a < *(const float *)b);
}

int main(int argc, char **argv) {
  check(argc == 5, "reading the arguments");
  int workers = atoi(argv[2]);
  results = mmap(NULL, sizeof *results, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (int worker = 0; worker < workers; worker++) {
    if (fork()) continue;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    (strcmp(argv[1], "plasmid") ? connect_to_redis : start_node)();
    work(worker, workers, atoi(argv[3]), atoi(argv[4]));
    pause();
  }
  alarm(300);
  wait_for(3 * workers);
  double sum = 0;
  int count = results->count;
  for (int at = 0; at < count; at++) sum += results->times[at];
  qsort(results->times, (size_t)count, sizeof(float), compare);
  printf("%g %g %d\n", results->times[count / 2], sum / count, count / SECONDS);
  return 0;
}
