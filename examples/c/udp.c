// A member of a cluster over UDP. It prints all writes and failures until SIGTERM.
// Usage: udp PORT SEED_PORT [FILE]. The seed is any member. FILE becomes the key "file".

#define _POSIX_C_SOURCE 200809L

#include <arpa/inet.h>
#include <plasmid.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>

static volatile sig_atomic_t must_stop;

static void stop(int number) { must_stop = number; }

static uint64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static int parse(const char *text, struct sockaddr_in *address) {  // such as "127.0.0.1:9001"
  char ip[16];
  unsigned short port;
  if (sscanf(text, "%15[^:]:%5hu", ip, &port) != 2) return 0;
  *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
  return inet_pton(AF_INET, ip, &address->sin_addr);
}

static void print(plasmid_change change) {
  if (change.kind != PLASMID_CHANGE_SET && change.kind != PLASMID_CHANGE_FAIL) return;
  printf("%.*s: ", (int)change.participant.len, change.participant.data);
  if (change.key.data) printf("%.*s is ", (int)change.key.len, change.key.data);
  if (change.value.data) fwrite(change.value.data, 1, change.value.len, stdout);
  puts(change.kind == PLASMID_CHANGE_FAIL ? "failed" : "");
  fflush(stdout);
}

int main(int argc, char **argv) {
  if (argc != 3 && argc != 4) return fprintf(stderr, "usage: udp PORT SEED_PORT [FILE]\n"), 2;
  static char data[(1 << 20) + 1];  // the host refuses a value of more than 1 MiB
  FILE *file = argc == 4 ? fopen(argv[3], "rb") : NULL;
  if (argc == 4 && !file) return perror(argv[3]), 1;
  size_t len = file ? fread(data, 1, sizeof data, file) : 0, to_len = 0;
  if (file) fclose(file);

  char own[32], seed[32], sender[32], to[PLASMID_MAX_ADDRESS_BYTES + 1];
  snprintf(own, sizeof own, "127.0.0.1:%s", argv[1]);
  snprintf(seed, sizeof seed, "127.0.0.1:%s", argv[2]);
  struct sockaddr_in at;
  struct pollfd udp = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN, 0};
  if (!parse(own, &at)) return fprintf(stderr, "udp: %s is not a port\n", argv[1]), 2;
  if (bind(udp.fd, (void *)&at, sizeof at)) return perror("udp"), 1;
  signal(SIGTERM, stop);

  plasmid_host *host;
  plasmid_changes *changes;
  plasmid_gossiper *gossiper;
  plasmid_host_new(PLASMID_TEXT(argv[1]), NULL, &host);
  plasmid_host_changes(host, NULL, &changes);
  plasmid_gossiper_new(host, PLASMID_TEXT(own), NULL, &gossiper);
  plasmid_gossiper_add_seed(gossiper, PLASMID_TEXT(seed));
  plasmid_status status = plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL);
  if (!status && argc == 4) status = plasmid_host_set(host, PLASMID_TEXT("file"), data, len, NULL);
  plasmid_perror("udp", host, status);

  for (uint64_t ms; !status && !must_stop; plasmid_perror("udp", gossiper, status)) {
    for (plasmid_change change; !plasmid_changes_next(changes, &change);) print(change);
    status = plasmid_gossiper_transmit(gossiper, data, sizeof data, &len, to, sizeof to - 1,
                                       &to_len, now_ms());
    to[to_len] = 0;
    if (!status && len > 0) {
      if (parse(to, &at)) sendto(udp.fd, data, len, 0, (void *)&at, sizeof at);
    } else if (!status && !plasmid_gossiper_timeout(gossiper, &ms) && poll(&udp, 1, (int)ms) > 0) {
      ssize_t got = recvfrom(udp.fd, data, sizeof data, 0, (void *)&at, &(socklen_t){sizeof at});
      if (got < 0) continue;
      snprintf(sender, sizeof sender, "%s:%d", inet_ntoa(at.sin_addr), ntohs(at.sin_port));
      status =
          plasmid_gossiper_receive(gossiper, data, (size_t)got, PLASMID_TEXT(sender), now_ms());
    }
  }

  plasmid_gossiper_free(gossiper);
  plasmid_changes_free(changes);
  plasmid_host_free(host);
  return status != PLASMID_OK;
}
