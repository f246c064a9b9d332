// Each worker preloads this library. It gives the node a wrong clock or a slow disk, and changes
// nothing outside the process. shim.py sets the variables.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Only the code between these addresses gets the wrong time, so the history keeps the right one.
_Atomic long shim_code_start, shim_code_end;
_Atomic long shim_clock_seconds, shim_sync_ms;

static int (*real_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void find_real_clock(void) {
  real_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  long caller = (long)__builtin_return_address(0);
  int status = real_clock ? real_clock(clock, time) : syscall(SYS_clock_gettime, clock, time);
  if (clock == CLOCK_REALTIME && shim_code_start <= caller && caller < shim_code_end) {
    time->tv_sec += shim_clock_seconds;
  }
  return status;
}

static int sync_slowly(long call, int file) {
  if (shim_sync_ms) usleep(shim_sync_ms * 1000);
  return syscall(call, file);
}

int fsync(int file) { return sync_slowly(SYS_fsync, file); }
int fdatasync(int file) { return sync_slowly(SYS_fdatasync, file); }
