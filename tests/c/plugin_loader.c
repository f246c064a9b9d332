// Runs the plugin in its argument, unloads it, and prints what is still in memory.

#define _GNU_SOURCE

#include <dlfcn.h>
#include <pthread.h>

#include "check.h"

static void *work(void *symbol) {
  const void *(*run)(void);
  memcpy(&run, &symbol, sizeof run);
  return (void *)run();
}

static const char *state_of(const void *address) {
  Dl_info info;
  return dladdr(address, &info) ? "loaded" : "gone";
}

int main(int argc, char **argv) {
  CHECK(argc == 2);
  void *plugin = dlopen(argv[1], RTLD_NOW), *library;
  CHECK(plugin != NULL);
  void *run = dlsym(plugin, "run");
  // A thread that has called the library would keep it loaded, so this one ends first.
  pthread_t thread;
  CHECK(pthread_create(&thread, NULL, work, run) == 0 && pthread_join(thread, &library) == 0);
  CHECK(dlclose(plugin) == 0);
  printf("plugin: %s, library: %s\n", state_of(run), state_of(library));
  return 0;
}
