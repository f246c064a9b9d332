/* Workers that add to totals, with plasmid or Redis. See ../../README.md.
 *
 * Usage: totals plasmid|redis WORKERS TOTALS RATE
 * RATE is that of all workers together, and 0 is full speed. It prints the median and the mean time
 * of an add in microseconds, and the adds in a second. */
#include "common.h"

enum { MAX_ADDS = 1 << 23, SECONDS = 1 };

static struct {
  atomic_int arrived, count;
  double times[MAX_ADDS];
} *results;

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
    double time = add(rand() % totals);
    results->times[results->count++] = time * 1e6;
  }
  results->arrived++;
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
  printf("%g %g %d\n", median(results->times, count), sum / count, count / SECONDS);
  return 0;
}
