// Starting and freeing many nodes leaks no threads, file descriptors or memory.

#define _POSIX_C_SOURCE 200809L

#include <dirent.h>
#include <malloc.h>
#include <poll.h>

#include "nodes.h"

enum { STARTS = 50 };

#if __GLIBC_MINOR__ >= 33
static long allocated_bytes(void) { return (long)(mallinfo2().uordblks + mallinfo2().hblkhd); }
#else
static long allocated_bytes(void) { return (long)mallinfo().uordblks + mallinfo().hblkhd; }
#endif

static int entries_of(const char *path) {
  int count = 0;
  DIR *dir = opendir(path);
  CHECK(dir != NULL);
  while (readdir(dir) != NULL) count++;
  closedir(dir);
  return count;
}

static long resident_bytes(void) {
  long all = 0, resident = 0;
  FILE *file = fopen("/proc/self/statm", "r");
  CHECK(file != NULL && fscanf(file, "%ld %ld", &all, &resident) == 2);
  fclose(file);
  return resident * sysconf(_SC_PAGESIZE);
}

static void start_and_free(int count) {
  for (int i = 0; i < count; i++) {
    plasmid_node *node = start("a", cluster_config());
    plasmid_host *host = host_of(node);
    OK(plasmid_host_set(host, BYTES("k"), BYTES("v"), NULL));
    plasmid_host_free(host);
    plasmid_node_free(node);
  }
}

int main(void) {
  const int threads = entries_of("/proc/self/task");
  start_and_free(10);
  const int files = entries_of("/proc/self/fd");
  const long resident = resident_bytes(), allocated = allocated_bytes();
  start_and_free(STARTS);
  // The kernel can still list a thread after it has been joined.
  for (uint64_t ms = 0; entries_of("/proc/self/task") != threads; ms++)
    CHECK(ms < TIMEOUT_MS && poll(NULL, 0, 1) == 0);
  CHECK(entries_of("/proc/self/fd") == files);
  // A host uses over 1,000 bytes. The bounds are not 0 because the allocator caches freed memory.
  CHECK(allocated_bytes() - allocated < STARTS * 1000);
  CHECK(resident_bytes() - resident < 1000000);
  return 0;
}
