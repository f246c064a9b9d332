/* One sender of messages and its readers, with plasmid or Redis. See ../../README.md.
 *
 * Usage: messages plasmid|redis|pipeline READERS BYTES RATE COUNT
 * A RATE of 0 is a burst. It prints the median delay, the whole time and the missing messages. */
#include "common.h"

enum { MAX_BYTES = 1 << 20, PIPELINE = 1000 };

/* The start of each value. */
typedef struct {
  double sent;
  int is_last;
} Head;

static struct {
  atomic_int ready, count;
  _Atomic double end;
  double delays[1 << 22];
} *results;

static plasmid_messages *messages;
static FILE *from_redis, *to_redis;
static char value[MAX_BYTES];

static void open_redis(void) {
  static char buffers[2][1 << 18];
  connect_to_redis();
  setvbuf(from_redis = fdopen(redis, "r"), buffers[0], _IOFBF, sizeof *buffers);
  setvbuf(to_redis = fdopen(dup(redis), "w"), buffers[1], _IOFBF, sizeof *buffers);
}

/* Returns 0 if Redis has closed the connection, which it does to a slow reader. */
static int skip_lines(int count) {
  char line[64];
  while (count--)
    if (!fgets(line, sizeof line, from_redis)) return 0;
  return 1;
}

static const char *next_value(size_t bytes) {
  plasmid_message message;
  if (!host) return skip_lines(6) && fread(value, bytes + 2, 1, from_redis) ? value : NULL;
  do check(!plasmid_messages_next(messages, 60000, &message), "a read");
  while (message.kind == PLASMID_GAP);
  return message.value.data;
}

static void read_all(size_t bytes) {
  if (host) {
    check(!plasmid_host_messages(host, PLASMID_TEXT("t"), &messages), "a reader");
  } else {
    fputs("SUBSCRIBE t\r\n", to_redis);
    check(!fflush(to_redis) && skip_lines(6), "a subscription");
  }
  results->ready++;
  Head head = {0};
  for (const char *next; !head.is_last && (next = next_value(bytes));) {
    memcpy(&head, next, sizeof head);
    results->delays[results->count++] = now() - head.sent;
  }
  results->end = now();
}

/* Redis gets `batch` messages before the sender reads their replies. */
static void send_all(size_t bytes, int rate, int count, int batch) {
  for (int sent = 1; sent <= count; sent++) {
    if (rate) usleep((useconds_t)(1000000 / rate));
    Head head = {now(), sent == count};
    memcpy(value, &head, sizeof head);
    if (host) {
      check(!plasmid_host_broadcast(host, PLASMID_TEXT("t"), value, bytes), "a broadcast");
      continue;
    }
    fprintf(to_redis, "*3\r\n$7\r\nPUBLISH\r\n$1\r\nt\r\n$%zu\r\n", bytes);
    fwrite(value, bytes, 1, to_redis);
    fputs("\r\n", to_redis);
    if (sent % batch == 0) check(!fflush(to_redis) && skip_lines(batch), "a command");
  }
}

int main(int argc, char **argv) {
  check(argc == 6, "reading the arguments");
  int readers = atoi(argv[2]), rate = atoi(argv[4]), count = atoi(argv[5]);
  size_t bytes = (size_t)atoi(argv[3]);
  void (*start)(void) = strcmp(argv[1], "plasmid") ? open_redis : start_node;
  results = mmap(NULL, sizeof *results, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (size_t at = 0; at < bytes; at++) value[at] = (char)rand();
  for (int at = 0; at < readers; at++) {
    if (fork()) continue;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    start();
    read_all(bytes);
    results->ready--;
    pause();
  }
  start();
  while (results->ready < readers) usleep(10000);
  usleep(host ? 1000000 : 0);
  double began = now();
  send_all(bytes, rate, count, strcmp(argv[1], "pipeline") ? 1 : PIPELINE);
  while (results->ready > 0) usleep(10000);
  printf("%g %g %d\n", median(results->delays, results->count) * 1e3, results->end - began,
         readers * count - results->count);
  return 0;
}
