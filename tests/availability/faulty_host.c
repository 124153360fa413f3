/* A host that misbehaves while its process runs, for a process that is started with this preloaded.
 * The file that FAULTY_HOST names holds two numbers, read anew at every call: by how many seconds
 * the wall clock is wrong (the other clocks are right, as after a step of the time of day), and how
 * many microseconds each sync of a file takes beyond its own time. Each sync adds the inode and
 * the length of its file to the file that FAULTY_HOST_SYNCED names, so that a test can take the rest away.
 * The file that FAULTY_HOST_BOOT_ID names replaces the boot ID of the kernel. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t right[2];
static const volatile int64_t *host = right;
static int synced = -1;

__attribute__((constructor)) static void find_host(void) {
  const char *notes = getenv("FAULTY_HOST_SYNCED");
  if (notes) synced = open(notes, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  const char *path = getenv("FAULTY_HOST");
  int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return;
  void *page = mmap(NULL, sizeof right, PROT_READ, MAP_SHARED, file, 0);
  if (page != MAP_FAILED) host = page;
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  long failed = syscall(SYS_clock_gettime, clock, now);
  if (failed == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
    now->tv_sec += host[0];
  return (int)failed;
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int has_mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
  mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  int is_boot_id = strcmp(path, "/proc/sys/kernel/random/boot_id") == 0;
  const char *other = is_boot_id ? getenv("FAULTY_HOST_BOOT_ID") : NULL;
  return openat64(AT_FDCWD, other ? other : path, flags, mode);
}

/* Sleeps in steps of 100 ms, so that a sync in progress ends when the disk is healed. */
static void delay_sync(void) {
  const int64_t step = 100000;
  for (int64_t slept = 0, left; (left = host[1] - slept) > 0; slept += step) {
    usleep((useconds_t)(left < step ? left : step));
  }
}

static int sync_slowly(long call, int file) {
  struct stat before;
  int is_noted = synced >= 0 && fstat(file, &before) == 0;
  long failed = syscall(call, file);
  delay_sync();
  if (is_noted && failed == 0) {
    uint64_t note[2] = {before.st_ino, (uint64_t)before.st_size};
    if (write(synced, note, sizeof note) != sizeof note) abort();
  }
  return (int)failed;
}

int fsync(int file) { return sync_slowly(SYS_fsync, file); }
int fdatasync(int file) { return sync_slowly(SYS_fdatasync, file); }
