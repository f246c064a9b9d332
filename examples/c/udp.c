// A host without a node: it gossips with one peer over UDP, and prints all writes until SIGTERM.
// Usage: udp PORT PEER_PORT [FILE]. Both ports are on 127.0.0.1. FILE becomes the key "file".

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
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons((uint16_t)atoi(port));
  return address;
}

static void print(plasmid_slice bytes, const char *end) {
  fwrite(bytes.data, 1, bytes.len, stdout);
  fputs(end, stdout);
}

int main(int argc, char **argv) {
  if (argc != 3 && argc != 4) return fprintf(stderr, "usage: udp PORT PEER_PORT [FILE]\n"), 2;
  static char value[(1 << 20) + 1];  // the host refuses more than 1 MiB
  FILE *file = argc == 4 ? fopen(argv[3], "rb") : NULL;
  if (argc == 4 && !file) return perror(argv[3]), 1;
  size_t value_len = file ? fread(value, 1, sizeof value, file) : 0;
  if (file) fclose(file);

  struct sockaddr_in own = loopback(argv[1]), peer = loopback(argv[2]);
  struct pollfd udp = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN, 0};
  if (bind(udp.fd, (struct sockaddr *)&own, sizeof own) ||
      connect(udp.fd, (struct sockaddr *)&peer, sizeof peer))
    return perror("udp"), 1;
  signal(SIGTERM, stop);

  plasmid_host *host;
  plasmid_changes *changes;
  plasmid_host_new(PLASMID_TEXT(argv[1]), NULL, &host);
  plasmid_host_changes(host, NULL, &changes);
  plasmid_status status = plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL);
  if (!status && argc == 4)
    status = plasmid_host_set(host, PLASMID_TEXT("file"), value, value_len, NULL);

  for (uint64_t next_round = 0; !status && !must_stop;) {
    char message[PLASMID_DATAGRAM_BYTES];  // its size is the budget of this host
    static char received[1 << 16];         // it holds any datagram, whatever the peer's budget is
    size_t len = 0;
    uint32_t again = 0;
    uint64_t now = now_ms(CLOCK_MONOTONIC);
    if (now >= next_round) {
      next_round = now + 1000;
      status = plasmid_host_tick(host, now_ms(CLOCK_REALTIME));
      if (!status) status = plasmid_host_initiate(host, message, sizeof message, &len);
    } else if (poll(&udp, 1, (int)(next_round - now)) > 0) {
      ssize_t got = recv(udp.fd, received, sizeof received, 0);
      if (got <= 0) continue;  // the peer does not run yet
      // A datagram that the host refuses changes nothing, and has no answer.
      plasmid_status refusal =
          plasmid_host_receive(host, received, (size_t)got, message, sizeof message, &len, &again);
      plasmid_perror("udp", host, refusal);
      if (again) next_round = now;  // the peer has more to send
    }
    if (len > 0) send(udp.fd, message, len, 0);  // a later round repairs any loss

    plasmid_change change;
    while (plasmid_changes_next(changes, &change) == PLASMID_OK)
      if (change.kind == PLASMID_CHANGE_SET) {
        print(change.participant, ": ");
        print(change.key, " is ");
        print(change.value, "\n");
      }
    fflush(stdout);
  }
  plasmid_perror("udp", host, status);

  plasmid_changes_free(changes);
  plasmid_host_free(host);
  close(udp.fd);
  return status != PLASMID_OK;
}
