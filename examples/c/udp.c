// A member of a cluster over UDP. It prints writes, failures and departures until a signal comes.
//
// Usage: PLASMID_SECRETS=... [PLASMID_ID=...] udp ADDRESS SEED[,SEED...] [FILE]
//
// ADDRESS is where the others reach this member, such as 10.0.0.7:9001, [fd00::7]:9001 or db1:9001.
// Give all members the same seeds: the addresses of two or three of them.
// FILE becomes the key "file". Without PLASMID_ID, the member gets a new id at each start.

#define _POSIX_C_SOURCE 200809L

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <plasmid.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

enum { ADDRESS_SIZE = PLASMID_MAX_ADDRESS_BYTES + 1 };

static volatile sig_atomic_t must_stop;

static void stop(int number) { must_stop = number; }

static void fail(const char *problem, const char *subject) {
  fprintf(stderr, "udp: %s: %s\n", problem, subject);
  exit(1);
}

// Exits with the text of the error if a call on `handle` has failed.
static void check(const void *handle, plasmid_status status) {
  plasmid_perror("udp", handle, status);
  if (status != PLASMID_OK) exit(1);
}

static uint64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

// Returns the socket addresses for "NAME:PORT" or "[IPV6]:PORT", or NULL.
static struct addrinfo *resolve(const char *text, int family, int flags) {
  char name[256], port[16];
  const char *format = text[0] == '[' ? "[%255[^]]]:%15s" : "%255[^:]:%15s";
  if (sscanf(text, format, name, port) != 2) return NULL;
  struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM, .ai_flags = flags};
  struct addrinfo *found;
  return getaddrinfo(name, port, &hints, &found) == 0 ? found : NULL;
}

// The gossiper compares addresses as bytes, so it gets all of them in this one spelling.
static void spell(const struct sockaddr *address, socklen_t len, char text[ADDRESS_SIZE]) {
  char ip[64] = "", port[8] = "";
  getnameinfo(address, len, ip, sizeof ip, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV);
  snprintf(text, ADDRESS_SIZE, address->sa_family == AF_INET6 ? "[%s]:%s" : "%s:%s", ip, port);
}

// Returns a socket that listens at `name`, and writes the numeric form of `name` to `address`.
static int open_socket(const char *name, char address[ADDRESS_SIZE]) {
  struct addrinfo *own = resolve(name, AF_UNSPEC, 0);
  if (!own) fail("cannot resolve NAME:PORT", name);
  spell(own->ai_addr, own->ai_addrlen, address);
  // Debian resolves the machine's own name to 127.0.1.1, which other machines cannot reach.
  if (strstr(address, "127.0.1.1:") == address && strcmp(name, address) != 0) {
    ((struct sockaddr_in *)own->ai_addr)->sin_addr.s_addr = htonl(INADDR_ANY);
  }
  const int udp = socket(own->ai_family, SOCK_DGRAM, 0);
  if (udp < 0) fail(address, strerror(errno));
  if (bind(udp, own->ai_addr, own->ai_addrlen) != 0) fail(address, strerror(errno));
  if (fcntl(udp, F_SETFL, O_NONBLOCK) != 0) fail(address, strerror(errno));
  freeaddrinfo(own);
  return udp;
}

// The address alone is no unique id, because two sites can have the same private address.
static const char *choose_id(const char *name) {
  const char *given = getenv("PLASMID_ID");
  if (given && *given) return given;
  char digits[PLASMID_SECRET_CHARS];
  size_t len;
  check(NULL, plasmid_new_secret(digits, sizeof digits, &len));  // a portable source of randomness
  static char id[PLASMID_MAX_ID_BYTES + 1];
  snprintf(id, sizeof id, "%.8s@%s", digits, name);
  return id;
}

static void add_seed(plasmid_gossiper *gossiper, const char *name, int family) {
  struct addrinfo *found = resolve(name, family, 0);
  if (!found) fail("cannot resolve the seed in this member's version of IP", name);
  for (const struct addrinfo *one = found; one; one = one->ai_next) {
    char seed[ADDRESS_SIZE];
    spell(one->ai_addr, one->ai_addrlen, seed);
    check(gossiper, plasmid_gossiper_add_seed(gossiper, PLASMID_TEXT(seed)));
  }
  freeaddrinfo(found);
}

// Prints at most one line a minute, because a member keeps trying addresses that it cannot reach.
static void report_unsent(const char *address, const char *reason) {
  static uint64_t quiet_until;
  if (now_ms() < quiet_until) return;
  quiet_until = now_ms() + 60000;
  fprintf(stderr, "udp: cannot send to %s: %s\n", address, reason);
}

// A datagram that cannot be sent is like one that is lost, so the member goes on.
static void send_to(int udp, const char *address, const char *datagram, size_t len) {
  struct addrinfo *to = resolve(address, AF_UNSPEC, AI_NUMERICHOST);  // a lookup could block
  if (!to) {
    report_unsent(address, "the address is not numeric");
    return;
  }
  const ssize_t sent = sendto(udp, datagram, len, 0, to->ai_addr, to->ai_addrlen);
  if (sent < 0) report_unsent(address, strerror(errno));
  freeaddrinfo(to);
}

static void transmit(plasmid_gossiper *gossiper, int udp) {
  for (;;) {
    char datagram[PLASMID_DATAGRAM_BYTES], address[ADDRESS_SIZE];
    size_t len, address_len;
    check(gossiper, plasmid_gossiper_transmit(gossiper, datagram, sizeof datagram, &len, address,
                                              sizeof address - 1, &address_len, now_ms()));
    if (len == 0) return;
    address[address_len] = '\0';
    send_to(udp, address, datagram, len);
  }
}

static void receive(plasmid_gossiper *gossiper, int udp) {
  char datagram[PLASMID_DATAGRAM_BYTES], sender[ADDRESS_SIZE];
  struct sockaddr_storage from;
  socklen_t from_len = sizeof from;
  ssize_t len = recvfrom(udp, datagram, sizeof datagram, 0, (struct sockaddr *)&from, &from_len);
  if (len < 0) return;
  spell((struct sockaddr *)&from, from_len, sender);
  check(gossiper,
        plasmid_gossiper_receive(gossiper, datagram, (size_t)len, PLASMID_TEXT(sender), now_ms()));
}

// Sends what is due. Then waits for one datagram, the gossiper's timeout or a signal.
static void gossip(plasmid_gossiper *gossiper, int udp) {
  transmit(gossiper, udp);
  uint64_t timeout_ms;
  check(gossiper, plasmid_gossiper_timeout(gossiper, &timeout_ms));
  struct pollfd readable = {.fd = udp, .events = POLLIN};
  if (poll(&readable, 1, (int)timeout_ms) > 0) receive(gossiper, udp);
}

static void publish_file(plasmid_host *host, const char *path) {
  static char value[(1 << 20) + 1];  // the host refuses a value of more than 1 MiB
  FILE *file = fopen(path, "rb");
  size_t len = file ? fread(value, 1, sizeof value, file) : 0;
  if (!file || ferror(file)) fail("cannot read the file", path);
  fclose(file);
  check(host, plasmid_host_set(host, PLASMID_TEXT("file"), value, len, NULL));
}

static void print(plasmid_change change) {
  const plasmid_slice id = change.participant;
  if (change.kind == PLASMID_CHANGE_FAIL) printf("%.*s: failed\n", (int)id.len, id.data);
  if (change.kind == PLASMID_CHANGE_LEAVE) printf("%.*s: left\n", (int)id.len, id.data);
  if (change.kind == PLASMID_CHANGE_SET) {
    printf("%.*s: %.*s is ", (int)id.len, id.data, (int)change.key.len, change.key.data);
    fwrite(change.value.data, 1, change.value.len, stdout);
    putchar('\n');
  }
  fflush(stdout);
}

// Waits until the host has the state of its cluster. Then publishes and prints until a signal.
static void serve(plasmid_host *host, plasmid_gossiper *gossiper, int udp, const char *path) {
  for (uint32_t is_ready = 0; !is_ready;) {
    if (must_stop) return;
    gossip(gossiper, udp);
    check(gossiper, plasmid_gossiper_is_ready(gossiper, &is_ready));
  }
  check(host, plasmid_host_set(host, PLASMID_TEXT("load"), PLASMID_TEXT("17"), NULL));
  if (path) publish_file(host, path);

  plasmid_changes *changes;
  check(host, plasmid_host_changes(host, NULL, &changes));
  while (!must_stop) {
    plasmid_change change;
    while (plasmid_changes_next(changes, &change) == PLASMID_OK) print(change);
    gossip(gossiper, udp);
  }
  plasmid_changes_free(changes);
}

// Without this, the others would show the member as failed, and keep its keys.
static void leave(plasmid_host *host, plasmid_gossiper *gossiper, int udp) {
  check(host, plasmid_host_leave(host, NULL));
  const uint64_t deadline = now_ms() + 5000;
  uint32_t has_left = 0;
  while (!has_left && now_ms() < deadline) {
    gossip(gossiper, udp);
    check(gossiper, plasmid_gossiper_has_left(gossiper, &has_left));
  }
  if (!has_left) fputs("udp: no member has confirmed the departure\n", stderr);
}

int main(int argc, char **argv) {
  const char *secrets = getenv("PLASMID_SECRETS");
  if (argc < 3 || argc > 4 || !secrets || !*secrets) {
    fail("usage", "PLASMID_SECRETS=... [PLASMID_ID=...] udp ADDRESS SEED[,SEED...] [FILE]");
  }
  signal(SIGINT, stop);
  signal(SIGTERM, stop);

  char address[ADDRESS_SIZE];
  const int udp = open_socket(argv[1], address);
  const int family = address[0] == '[' ? AF_INET6 : AF_INET;
  const char *id = choose_id(argv[1]);

  plasmid_config *config;
  plasmid_host *host;
  plasmid_gossiper *gossiper;
  // If the creation of a handle fails, the next call on it returns that error.
  plasmid_config_new(&config);
  check(config, plasmid_config_set_cluster(config, PLASMID_TEXT("shop")));
  check(config, plasmid_config_set_text(config, PLASMID_TEXT("secrets"), PLASMID_TEXT(secrets)));
  plasmid_host_new(PLASMID_TEXT(id), config, &host);
  plasmid_gossiper_new(host, PLASMID_TEXT(address), NULL, &gossiper);
  const char *seed = strtok(argv[2], ",");
  if (!seed) fail("the list has no seed", argv[2]);
  for (; seed; seed = strtok(NULL, ",")) add_seed(gossiper, seed, family);

  serve(host, gossiper, udp, argc == 4 ? argv[3] : NULL);
  leave(host, gossiper, udp);

  plasmid_gossiper_free(gossiper);
  plasmid_host_free(host);
  plasmid_config_free(config);
  return 0;
}
