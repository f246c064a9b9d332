/* Fault injection for fsync and fdatasync, loaded with LD_PRELOAD. Tests control it through files
 * in the directory $DISK. While "stopped" exists, every call creates the file "waiting" and blocks.
 * While "broken" exists, every call fails with EIO. */

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int exists(const char *directory, const char *name) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%s", directory, name);
  return access(path, F_OK) == 0;
}

static void touch(const char *directory, const char *name) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%s", directory, name);
  int file = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (file >= 0) close(file);
}

static int faulty_sync(long call, int file) {
  const char *directory = getenv("DISK");
  if (directory && exists(directory, "stopped")) {
    touch(directory, "waiting");
    while (exists(directory, "stopped")) usleep(500);
  }
  if (directory && exists(directory, "broken")) {
    errno = EIO;
    return -1;
  }
  return (int)syscall(call, file);
}

int fdatasync(int file) { return faulty_sync(SYS_fdatasync, file); }

int fsync(int file) { return faulty_sync(SYS_fsync, file); }
