/* The workers of a server, which read keys and never wait for changes. See ../../README.md.
 *
 * Usage: workers own|shared|ring|redis PROCESSES SECRET DIRECTORY CASE...
 * SECRET and DIRECTORY can be empty. It prints one JSON object with the figures of the cases. */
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
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { MAX_WORKERS = 128, KEYS = 1000, VALUE = 100, SLOTS = 1 << 16, SECONDS = 2, READS = 2000 };

typedef enum { REST, WRITE, READ, SET, GET, LOOP_SET, LOOP_GET } Kind;

/* An order to a worker. `number` is a rate or a value. */
typedef struct {
  Kind kind;
  int number;
} Order;

/* The answer to an order. `figure` is a time of the calls, or the value that was read. */
typedef struct {
  double figure, cpu, wakeups;
} Answer;

/* The bare ring has one writer, and wakes nobody. A worker copies it into its table. */
static struct {
  atomic_uint end;
  struct {
    int key;
    char value[VALUE];
  } slots[SLOTS];
} *ring;
static char table[KEYS][VALUE];

static plasmid_host *host;
static int is_shared, redis;
static int orders[MAX_WORKERS][2], answers[MAX_WORKERS][2];

static void check(int is_fine, const char *what) {
  if (is_fine) return;
  fprintf(stderr, "workers: %s has failed\n", what);
  exit(1);
}

static double seconds(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static double now(void) { return seconds(CLOCK_MONOTONIC); }

static void sleep_until(double time) {
  double left = time - now();
  if (left > 0) usleep((useconds_t)(left * 1e6));
}

static void drain_ring(void) {
  static unsigned seen;
  for (unsigned end = ring->end; seen != end; seen++)
    memcpy(table[ring->slots[seen % SLOTS].key], ring->slots[seen % SLOTS].value, VALUE);
}

/* Sends a command in one line, and returns the last line of the short reply. */
static const char *ask_redis(const char *command, int key, const char *value) {
  static char text[2 * VALUE];
  int len = snprintf(text, sizeof text, "%s %d %s\r\n", command, key, value);
  check(write(redis, text, (size_t)len) == len, "a command");
  len = (int)read(redis, text, sizeof text - 1);
  check(len > 0, "a reply");
  text[len] = 0;
  return strchr(text, '\n') + 1;
}

static void set(int key, int number) {
  static char value[VALUE + 1];
  if (!*value) memset(value, '0', VALUE);
  for (int at = 9; at >= 0; at--, number /= 10) value[at] = (char)('0' + number % 10);
  value[10] = '.';
  if (host) {
    check(!(is_shared ? plasmid_shared_set : plasmid_host_set)(host, &key, 4, value, VALUE, NULL),
          "a write");
  } else if (redis) {
    ask_redis("SET", key, value);
  } else {
    ring->slots[ring->end % SLOTS].key = key;
    memcpy(ring->slots[ring->end % SLOTS].value, value, VALUE);
    ring->end++;
  }
}

/* Returns the text of the value that the worker 1 has written. */
static const char *get(int key) {
  static uint8_t value[VALUE];
  size_t len;
  if (redis) return ask_redis("GET", key, "");
  if (!host) return drain_ring(), table[key];
  *value = 0;
  if (is_shared) plasmid_shared_get(host, &key, 4, value, VALUE, &len);
  else plasmid_host_get_from(host, "1", 1, &key, 4, value, VALUE, &len);
  return (const char *)value;
}

static void tell(int index, Kind kind, int number) {
  check(write(orders[index][1], &(Order){kind, number}, sizeof(Order)) > 0, "an order");
}

static int ascending(const void *a, const void *b) {
  return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static double obey(Order order) {
  static double times[READS];
  double start = now(), sum = 0;
  int count = 0;
  switch (order.kind) {
  case REST:
    for (; !host && !redis && count < 20 * SECONDS; drain_ring())
      sleep_until(start + ++count / 20.);
    sleep_until(start + SECONDS);
    return 0;
  case WRITE:
    for (; count < order.number * SECONDS; count++) {
      sleep_until(start + (double)count / order.number);
      sum -= now(), set(count % KEYS, count), sum += now();
    }
    return sum / count;
  case READ:
    for (; count < READS; count++) {
      sleep_until(start + (double)count * SECONDS / READS);
      times[count] = -now(), get(count % KEYS), times[count] += now();
    }
    qsort(times, READS, sizeof *times, ascending);
    return times[READS * 99 / 100];
  case SET: return usleep(300), set(0, order.number), tell(0, GET, 0), 0;
  case GET: return atoi(get(0));
  default:
    while (count % 100 || now() < start + 0.3)
      order.kind == LOOP_SET ? set(count % KEYS, count) : (void)get(0), count++;
    return (now() - start) / count;
  }
}

static Answer usage(void) {
  struct rusage used;
  getrusage(RUSAGE_SELF, &used);
  return (Answer){0, seconds(CLOCK_PROCESS_CPUTIME_ID), (double)used.ru_nvcsw};
}

static void open_store(int index, char **args) {
  if (!strcmp(args[1], "redis")) {
    struct sockaddr_in address = {AF_INET, htons(6379), {htonl(INADDR_LOOPBACK)}, {0}};
    redis = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(redis, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    check(!connect(redis, (struct sockaddr *)&address, sizeof address), "connecting to Redis");
  } else if (strcmp(args[1], "ring")) {
    plasmid_config *config;
    plasmid_node *node;
    char id[16];
    snprintf(id, sizeof id, "%d", index);
    is_shared = !strcmp(args[1], "shared");
    check(!plasmid_config_new(&config) && !plasmid_config_set_cluster(config, "workers", 7) &&
              !(*args[3] && plasmid_config_add_secret(config, PLASMID_TEXT(args[3]))) &&
              !(*args[4] && plasmid_config_set_data_dir(config, PLASMID_TEXT(args[4]))) &&
              !plasmid_node_new(PLASMID_TEXT(id), config, &node) &&
              !plasmid_node_wait_ready(node, 30000, NULL) && !plasmid_node_host(node, &host),
          "starting a node");
  }
}

/* Answers once when it is ready, and then each order. */
static void work(int index, char **args) {
  Answer answer = {0};
  Order order;
  open_store(index, args);
  while (write(answers[index][1], &answer, sizeof answer) > 0 &&
         read(orders[index][0], &order, sizeof order) > 0) {
    Answer before = usage();
    double figure = obey(order);
    answer = usage();
    answer = (Answer){figure, answer.cpu - before.cpu, answer.wakeups - before.wakeups};
  }
  _exit(0);
}

static Answer hear(int index) {
  Answer answer;
  check(read(answers[index][0], &answer, sizeof answer) > 0, "a worker");
  return answer;
}

static Answer ask(int index, Kind kind) { return tell(index, kind, 0), hear(index); }

/* One worker writes at a rate, while the others do `kind`. Prints their means. */
static void measure(const char *name, int count, int writer, int rate, Kind kind) {
  Answer sum = {0}, own = {0};
  for (int index = 0; index < count; index++)
    tell(index, index != writer ? kind : rate ? WRITE : REST, rate);
  for (int index = 0; index < count; index++) {
    Answer one = hear(index);
    if (index == writer) own = one;
    else sum = (Answer){sum.figure + one.figure, sum.cpu + one.cpu, sum.wakeups + one.wakeups};
  }
  double others = count > 1 ? count - 1 : 1;
  printf("\"%s cpu\": %g, \"%s wakeups\": %g, \"%s read\": %g, \"%s set\": %g, ",
         name, 100 * sum.cpu / others / SECONDS, name, sum.wakeups / others / SECONDS, name,
         1e6 * sum.figure / others, name, 1e6 * own.figure);
}

int main(int argc, char **args) {
  int count = argc > 5 ? atoi(args[2]) : 0, writer = count > 1;
  check(count > 0 && count <= MAX_WORKERS, "reading the arguments");
  ring = mmap(NULL, sizeof *ring, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (int index = 0; index < count; index++) {
    check(!pipe(orders[index]) && !pipe(answers[index]), "a pipe");
    if (!fork()) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      work(index, args);
    }
    close(answers[index][1]);
    hear(index);
  }
  printf("{");
  for (char **name = args + 5; *name; name++) {
    if (!strcmp(*name, "stale")) {
      int stale = 0;
      for (int number = 1; number <= READS; number++) {
        tell(writer, SET, number);
        hear(writer);
        stale += hear(0).figure != number;
      }
      printf("\"stale\": %g, ", 100. * stale / READS);
    } else if (!strcmp(*name, "hot")) {
      printf("\"hot\": %g, ", 1e6 * ask(0, LOOP_GET).figure);
    } else if (!strcmp(*name, "loop")) {
      printf("\"loop\": %g, ", 1e6 * ask(writer, LOOP_SET).figure);
    } else if (!strcmp(*name, "reading")) {
      measure(*name, count, writer, 10000, READ);
    } else {
      measure(*name, count, writer, atoi(*name), REST);
    }
  }
  printf("\"processes\": %d}\n", count);
  return 0;
}
