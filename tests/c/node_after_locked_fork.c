// A child can start a node, although a thread of its parent held the loader's lock during the fork.

#define _GNU_SOURCE

#include <link.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/wait.h>

#include "nodes.h"

static sem_t is_locked, has_forked;

static int hold_lock(struct dl_phdr_info *info, size_t size, void *data) {
  (void)info, (void)size, (void)data;
  CHECK(sem_post(&is_locked) == 0 && sem_wait(&has_forked) == 0);
  return 1;
}

static void *walk_libraries(void *unused) {
  dl_iterate_phdr(hold_lock, NULL);
  return unused;
}

int main(void) {
  pthread_t walker;
  CHECK(sem_init(&is_locked, 0, 0) == 0 && sem_init(&has_forked, 0, 0) == 0);
  CHECK(pthread_create(&walker, NULL, walk_libraries, NULL) == 0);
  CHECK(sem_wait(&is_locked) == 0);
  const pid_t child = fork();
  if (child == 0) {
    alarm(TIMEOUT_MS / 1000);
    plasmid_node_free(start("child", cluster_config()));
    _exit(0);
  }
  int status = -1;
  CHECK(sem_post(&has_forked) == 0 && pthread_join(walker, NULL) == 0);
  CHECK(waitpid(child, &status, 0) == child && status == 0);
  return 0;
}
