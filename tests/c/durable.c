// Hosts with a file. The only argument is an empty directory in which to create the files.

#define _POSIX_C_SOURCE 200809L

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "hosts.h"
#include "thread_group.h"

enum { WRITERS = 16, WRITES = 20 };

// Open the host `id` from the file `name`. On failure, `*host` is NULL.
static plasmid_status open_host(const char *id, const char *name, int relaxed,
                                plasmid_host **host) {
  plasmid_config *config = new_config();
  OK(plasmid_config_set_path(config, PLASMID_TEXT(name)));
  OK(plasmid_config_set_relaxed(config, (uint32_t)relaxed));
  const plasmid_status status = plasmid_host_new(id, strlen(id), config, host);
  if (status != PLASMID_OK) {
    OK(plasmid_host_error(*host, status, out, sizeof out, &len));
    CHECK(len > 0);
    plasmid_host_free(*host);
    *host = NULL;
  }
  plasmid_config_free(config);
  return status;
}

static plasmid_host *opened(const char *name) {
  plasmid_host *host = NULL;
  OK(open_host("a", name, 0, &host));
  return host;
}

static uint64_t generation_of(const plasmid_host *host) {
  uint64_t generation = 0;
  OK(plasmid_host_generation(host, &generation));
  return generation;
}

static void flip_bits(const char *name, long at, int bits) {
  FILE *file = fopen(name, "r+b");
  CHECK(file && fseek(file, at, SEEK_SET) == 0);
  const int byte = fgetc(file);
  CHECK(byte != EOF && fseek(file, at, SEEK_SET) == 0);
  CHECK(fputc(byte ^ bits, file) != EOF && fclose(file) == 0);
}

static void a_closed_host_releases_its_file_before_it_is_freed(void) {
  plasmid_host *a = opened("again");
  OK(plasmid_host_close(a));
  OK(plasmid_host_close(a));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_set(a, BYTES("k"), BYTES("w"), NULL));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_initiate(a, out, sizeof out, &len));
  CHECK_STATUS(PLASMID_CLOSED, plasmid_host_tick(a, 1));
  plasmid_host_free(opened("again"));
  plasmid_host_free(a);
}

static void files_are_refused(void) {
  plasmid_host *host = opened("refused"), *other = NULL;
  OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
  CHECK_STATUS(PLASMID_IN_USE, open_host("a", "refused", 0, &other));
  OK(plasmid_host_close(host));
  plasmid_host_free(host);
  CHECK_STATUS(PLASMID_FOREIGN, open_host("b", "refused", 0, &other));
  CHECK_STATUS(PLASMID_STORE, open_host("a", "no such dir/file", 0, &other));
  // Byte 16 of the file is the format version, which this changes from 2 to 3 and back.
  flip_bits("refused", 16, 1);
  CHECK_STATUS(PLASMID_MALFORMED, open_host("a", "refused", 0, &other));
  flip_bits("refused", 16, 1);
  flip_bits("refused", 90, 0xff);
  CHECK_STATUS(PLASMID_MALFORMED, open_host("a", "refused", 0, &other));
  CHECK(other == NULL);
}

static plasmid_host *shared;

// The highest version with which any thread has written the shared key "flag".
static _Atomic uint64_t newest;

static void *write_some(void *number) {
  const char key = (char)('A' + (intptr_t)number);
  uint64_t version = 0;
  for (int i = 0; i < WRITES; i++) {
    OK(plasmid_host_set(shared, &key, 1, BYTES("v"), NULL));
    OK(plasmid_shared_set(shared, BYTES("flag"), &key, 1, &version));
    uint64_t before = atomic_load(&newest);
    while (before < version && !atomic_compare_exchange_weak(&newest, &before, version)) continue;
    CHECK(before != version);
  }
  return NULL;
}

// Check that the shared map contains only "flag", at the version `newest`.
static void check_newest(void) {
  plasmid_entries *entries = NULL;
  plasmid_entry entry;
  OK(plasmid_shared_entries(shared, &entries));
  OK(plasmid_entries_next(entries, &entry));
  CHECK(SLICE_IS("flag", entry.key) && entry.version == atomic_load(&newest));
  CHECK_STATUS(PLASMID_NOT_FOUND, plasmid_entries_next(entries, &entry));
  plasmid_entries_free(entries);
}

static void threads_share_a_file(void) {
  shared = opened("threads");
  start_threads(WRITERS, write_some);
  join_threads();
  check_newest();
  plasmid_host_free(shared);
  shared = opened("threads");
  check_newest();
  CHECK(version_of(shared, "a") >= WRITERS * WRITES);
  plasmid_host_free(shared);
}

// A completed write survives SIGKILL. A relaxed host may lose the write, so it starts a new
// generation instead.
static void killed_processes_lose_nothing(void) {
  for (int relaxed = 0; relaxed < 2; relaxed++) {
    const char *name = relaxed ? "relaxed" : "killed";
    plasmid_host *host = NULL;
    OK(open_host("a", name, relaxed, &host));
    const uint64_t before = generation_of(host);
    plasmid_host_free(host);
    const pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
      OK(open_host("a", name, relaxed, &host));
      OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
      kill(getpid(), SIGKILL);
    }
    int status = 0;
    CHECK(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status));
    OK(open_host("a", name, relaxed, &host));
    if (!relaxed) {
      OK(plasmid_host_get(host, BYTES("k"), out, sizeof out, &len));
      CHECK(IS("v", out, len));
    }
    CHECK((generation_of(host) == before) == !relaxed);
    plasmid_host_free(host);
  }
}

static void *write_until_stopped(void *argument) {
  (void)argument;
  while (!atomic_load(&should_stop)) OK(plasmid_host_set(shared, BYTES("k"), BYTES("v"), NULL));
  return NULL;
}

// Other threads hold the host's locks during the fork, so the child inherits them locked. Its calls
// must fail instead of deadlocking.
static void a_forked_child_does_not_wait_for_locks(void) {
  enum { FORKS = 40 };
  shared = opened("waits");
  start_threads(4, write_until_stopped);
  for (int i = 0; i < FORKS; i++) {
    const pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
      alarm(600);
      CHECK_STATUS(PLASMID_CONFLICT, plasmid_host_close(shared));
      CHECK_STATUS(PLASMID_CONFLICT, plasmid_host_set(shared, BYTES("k"), BYTES("w"), NULL));
      CHECK_STATUS(PLASMID_CONFLICT, plasmid_host_tick(shared, 1));
      CHECK_STATUS(PLASMID_CONFLICT, plasmid_host_initiate(shared, out, sizeof out, &len));
      // The child cannot free the other threads' memory. SIGKILL prevents valgrind's leak check.
      kill(getpid(), SIGKILL);
    }
    int status = 0;
    CHECK(waitpid(pid, &status, 0) == pid);
    CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
  }
  join_threads();
  OK(plasmid_host_close(shared));
  plasmid_host_free(shared);
}

int main(int argc, char **argv) {
  CHECK(argc == 2 && chdir(argv[1]) == 0);
  a_closed_host_releases_its_file_before_it_is_freed();
  files_are_refused();
  threads_share_a_file();
  killed_processes_lose_nothing();
  a_forked_child_does_not_wait_for_locks();
  return 0;
}
