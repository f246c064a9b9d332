// A library for LD_PRELOAD. It makes a signal handler run in the program every millisecond, and
// prints the line "signals" when that has happened 20 times.

#define _XOPEN_SOURCE 700

#include <signal.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

static void handle(int signal) {
  static volatile sig_atomic_t count;
  (void)signal;
  if (++count == 20 && write(STDOUT_FILENO, "signals\n", 8) != 8) abort();
}

__attribute__((constructor)) static void start_signals(void) {
  struct sigaction action = {0};
  action.sa_handler = handle;
  const struct itimerval timer = {{0, 1000}, {0, 1000}};
  if (sigaction(SIGALRM, &action, NULL) != 0 || setitimer(ITIMER_REAL, &timer, NULL) != 0) abort();
}
