// A library for LD_PRELOAD. It adds SHIFT_MS to the time of day, so that frozen files never expire.

#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long long shift_ns;

__attribute__((constructor)) static void read_shift(void) {
  shift_ns = atoll(getenv("SHIFT_MS")) * 1000000;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  const int status = syscall(SYS_clock_gettime, clock, time);
  if (status == 0 && clock == CLOCK_REALTIME) {
    const long long now_ns = time->tv_sec * 1000000000LL + time->tv_nsec + shift_ns;
    time->tv_sec = now_ns / 1000000000;
    time->tv_nsec = now_ns % 1000000000;
  }
  return status;
}
