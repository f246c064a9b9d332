// A sensor that would like to write 100 readings a second, and gossips in one small round a second.
// Flow control finds the rate that these datagrams can carry. The program runs until SIGTERM.
// Usage: paced PORT PEER_PORT... All ports are on 127.0.0.1.

#define _POSIX_C_SOURCE 200809L

#include <arpa/inet.h>
#include <plasmid.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static volatile sig_atomic_t must_stop;

static void stop(int number) { must_stop = number; }

static uint64_t now_ms(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static struct sockaddr_in loopback(const char *port) {
  struct sockaddr_in address = {0};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = inet_addr("127.0.0.1");
  address.sin_port = htons((uint16_t)atoi(port));
  return address;
}

static plasmid_status write_reading(plasmid_host *host, unsigned number) {
  char key[16], value[16];
  snprintf(key, sizeof key, "channel/%u", number % 500);
  snprintf(value, sizeof value, "%u", number);
  return plasmid_host_set(host, PLASMID_TEXT(key), PLASMID_TEXT(value), NULL);
}

// Prints the number of own readings, and the version of the copy of one peer's map.
static void report(plasmid_host *host, unsigned written, const char *peer) {
  uint64_t held = 0;
  if (plasmid_host_max_version(host, PLASMID_TEXT(peer), &held) == PLASMID_OK)
    printf("has readings of %s\n  %u written, %u received\n", peer, written, (unsigned)held);
  fflush(stdout);
}

int main(int argc, char **argv) {
  if (argc < 3) return fprintf(stderr, "usage: paced PORT PEER_PORT...\n"), 2;
  // Any other address needs the option `secrets`, as in udp.c.
  struct sockaddr_in own = loopback(argv[1]), peer;
  struct pollfd udp = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN, 0};
  if (bind(udp.fd, (struct sockaddr *)&own, sizeof own)) return perror("paced"), 1;
  signal(SIGTERM, stop);
  srand((unsigned)getpid());

  plasmid_config *config;
  plasmid_host *host;
  plasmid_config_new(&config);
  plasmid_config_set(config, PLASMID_TEXT("writes_per_minute"), 6000);
  plasmid_config_set(config, PLASMID_TEXT("history"), 0);
  plasmid_status status = plasmid_host_new(PLASMID_TEXT(argv[1]), config, &host);
  plasmid_config_free(config);

  unsigned written = 0;
  for (uint64_t next_round = 0; !status && !must_stop;) {
    char message[600];  // the budget
    size_t len = 0;
    socklen_t peer_len = sizeof peer;
    uint64_t delay = 0, now = now_ms(CLOCK_MONOTONIC);
    status = plasmid_host_tick(host, now_ms(CLOCK_REALTIME));  // the delay counts from here
    if (!status) status = plasmid_host_write_delay(host, &delay);
    if (status) break;

    if (now >= next_round) {
      next_round = now + 1000;
      peer = loopback(argv[2 + rand() % (argc - 2)]);
      status = plasmid_host_initiate(host, message, sizeof message, &len);
      report(host, written, argv[2]);
    } else if (delay == 0) {
      status = write_reading(host, written++);
    } else if (poll(&udp, 1, (int)(delay < next_round - now ? delay : next_round - now)) > 0) {
      ssize_t got = recvfrom(udp.fd, message, sizeof message, 0, (void *)&peer, &peer_len);
      // The link has no room for more rounds, so this program ignores `again`.
      if (got > 0)
        plasmid_host_receive(host, message, (size_t)got, message, sizeof message, &len, NULL);
    }
    if (len > 0) sendto(udp.fd, message, len, 0, (struct sockaddr *)&peer, sizeof peer);
  }
  plasmid_perror("paced", host, status);

  plasmid_host_free(host);
  close(udp.fd);
  return status != PLASMID_OK;
}
