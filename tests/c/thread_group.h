// Starts and stops a group of threads.

#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "check.h"

static pthread_t threads[16];
static intptr_t thread_count;
static atomic_int should_stop;

// Add `count` threads to the group. The argument of `work` is the thread's number, from 0.
static void start_threads(int count, void *(*work)(void *)) {
  for (int i = 0; i < count; i++, thread_count++)
    CHECK(pthread_create(&threads[thread_count], NULL, work, (void *)thread_count) == 0);
}

// Set `should_stop` until all threads have ended.
static void join_threads(void) {
  atomic_store(&should_stop, 1);
  while (thread_count > 0) CHECK(pthread_join(threads[--thread_count], NULL) == 0);
  atomic_store(&should_stop, 0);
}
