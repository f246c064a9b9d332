// Helpers that check a wait while a signal handler keeps running in the waiting thread.

#pragma once

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "check.h"

enum { WAIT_MS = 30 };

static void handle(int signal) { (void)signal; }

static void *send_signals(void *thread) {
  for (;; poll(NULL, 0, 1)) CHECK(pthread_kill(*(const pthread_t *)thread, SIGUSR1) == 0);
  return NULL;
}

// Signal this thread every millisecond, until stop_signals. A wait that starts anew after each
// signal therefore never ends, and the alarm kills the program.
static pthread_t start_signals(void) {
  static pthread_t self;
  static struct sigaction action;
  pthread_t sender;
  self = pthread_self();
  action.sa_handler = handle;
  alarm(600);
  CHECK(sigaction(SIGUSR1, &action, NULL) == 0);
  CHECK(pthread_create(&sender, NULL, send_signals, &self) == 0);
  return sender;
}

static void stop_signals(pthread_t sender) {
  CHECK(pthread_cancel(sender) == 0 && pthread_join(sender, NULL) == 0);
}

static inline double now_ms(void) {
  struct timespec now;
  CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
  return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

// Run `statement`, and check that it has taken at least WAIT_MS.
#define WAITS(statement)                         \
  do {                                           \
    const double start_ = now_ms();              \
    statement;                                   \
    CHECK(now_ms() - start_ >= (double)WAIT_MS); \
  } while (0)
