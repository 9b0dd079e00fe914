// A library for LD_PRELOAD that delays a process's name lookups, and its writes to the files whose paths begin with
// $DEGRADED_PATH. degradable-hardware.ts changes the faults in the file $DEGRADED_FAULTS while the process runs.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#define POLL_US 10000

struct faults {
  int is_hung;
  int sync_ms;
  int lookup_ms;
};

static struct faults healthy;
static volatile struct faults *faults = &healthy;
static char *prefix;

__attribute__((constructor)) static void map_faults(void) {
  const char *file = getenv("DEGRADED_FAULTS");
  const char *path = getenv("DEGRADED_PATH");
  int descriptor = file == NULL || path == NULL ? -1 : open(file, O_RDONLY);
  if (descriptor < 0) return;
  prefix = strdup(path);
  void *mapped = mmap(NULL, sizeof healthy, PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapped == MAP_FAILED) abort();
  faults = mapped;
  close(descriptor);
}

static int is_on_disk(int descriptor) {
  char link[32];
  char path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return readlink(link, path, sizeof path - 1) > 0 && strncmp(path, prefix, strlen(prefix)) == 0;
}

static void await_disk(int descriptor, int is_sync) {
  if (!faults->is_hung && faults->sync_ms <= 0) return;
  // Looking up the path costs as much as a small write, so a slow disk does it only for syncs, and not for sockets.
  int is_synced = is_sync || (fcntl(descriptor, F_GETFL) & O_DSYNC);
  if (!(faults->is_hung || is_synced) || !is_on_disk(descriptor)) return;
  while (faults->is_hung) usleep(POLL_US);
  if (is_synced) usleep(1000 * faults->sync_ms);
}

static void await_resolver(const char *host) {
  struct in_addr address;
  if (host == NULL || strchr(host, ':') != NULL || inet_aton(host, &address)) return;
  if (faults->lookup_ms > 0) usleep(1000 * faults->lookup_ms);
}

#define DELAY(type, name, parameters, arguments, wait)       \
  type name parameters {                                     \
    static type(*original) parameters;                       \
    if (original == NULL) original = dlsym(RTLD_NEXT, #name); \
    wait;                                                    \
    return original arguments;                               \
  }

DELAY(int, fsync, (int fd), (fd), await_disk(fd, 1))
DELAY(int, fdatasync, (int fd), (fd), await_disk(fd, 1))
DELAY(ssize_t, write, (int fd, const void *data, size_t n), (fd, data, n), await_disk(fd, 0))
DELAY(ssize_t, writev, (int fd, const struct iovec *data, int n), (fd, data, n), await_disk(fd, 0))
DELAY(ssize_t, pwrite, (int fd, const void *data, size_t n, off_t at), (fd, data, n, at), await_disk(fd, 0))
DELAY(ssize_t, pwrite64, (int fd, const void *data, size_t n, off64_t at), (fd, data, n, at), await_disk(fd, 0))
DELAY(ssize_t, pwritev, (int fd, const struct iovec *data, int n, off_t at), (fd, data, n, at), await_disk(fd, 0))
DELAY(ssize_t, pwritev64, (int fd, const struct iovec *data, int n, off64_t at), (fd, data, n, at), await_disk(fd, 0))
DELAY(struct hostent *, gethostbyname, (const char *host), (host), await_resolver(host))
DELAY(int, getaddrinfo, (const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **found),
      (host, port, hints, found), await_resolver(host))
