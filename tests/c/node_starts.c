// Starting and freeing many nodes leaks no threads, file descriptors or memory.

#define _POSIX_C_SOURCE 200809L

#include <dirent.h>

#include "nodes.h"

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
  if (access("/proc/self/task", F_OK) != 0) {
    fputs("SKIPPED: a test that needs /proc\n", stderr);
    return 0;
  }
  start_and_free(100);
  const int threads = entries_of("/proc/self/task"), files = entries_of("/proc/self/fd");
  const long bytes = resident_bytes();
  start_and_free(1000);
  CHECK(entries_of("/proc/self/task") == threads);
  CHECK(entries_of("/proc/self/fd") == files);
  // A host uses over 1,000 bytes, so leaking 1,000 hosts would exceed this bound. The bound is not
  // 0 because the allocator may cache freed memory.
  CHECK(resident_bytes() - bytes < 1000000);
  return 0;
}
