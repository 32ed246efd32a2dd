// Preloaded into Node.js: fails the C library's file operations below a directory named "faulty".
// access("/faults/FIRST/LAST/FLAGS") selects the calls that fail, and restarts their count. It succeeds if the
// previous selection was reached.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { NO_LINKS = 1, UNREADABLE_LOG = 2 };
static _Atomic int calls, first, last, flags;

static int fails(const char *path) {
  if (!strstr(path, "/faulty")) return 0;
  int call = ++calls;
  return call >= first && call <= last;
}

static int fails_at(int descriptor) {
  char name[32], path[4096] = "";
  snprintf(name, sizeof name, "/proc/self/fd/%d", descriptor);
  return readlink(name, path, sizeof path - 1) > 0 && fails(path);
}

// Applies to the first log that LevelDB reads.
static int is_unreadable(const char *path, const char *mode) {
  if (!(flags & UNREADABLE_LOG) || *mode != 'r' || !strstr(path, ".log")) return 0;
  flags &= ~UNREADABLE_LOG;
  return 1;
}

#define WRAP(type, name, parameters, arguments, condition, failure) \
  type name parameters {                                            \
    static type(*real) parameters;                                  \
    if (!real) real = dlsym(RTLD_NEXT, #name);                      \
    if (!(condition)) return real arguments;                        \
    errno = EIO;                                                    \
    return failure;                                                 \
  }

typedef const char *Path;
WRAP(int, open, (Path p, int f, int m), (p, f, m), fails(p), -1)
WRAP(int, open64, (Path p, int f, int m), (p, f, m), fails(p), -1)
WRAP(FILE *, fopen, (Path p, Path m), (p, m), fails(p) || is_unreadable(p, m), NULL)
WRAP(FILE *, fopen64, (Path p, Path m), (p, m), fails(p) || is_unreadable(p, m), NULL)
WRAP(DIR *, opendir, (Path p), (p), fails(p), NULL)
WRAP(int, rename, (Path p, Path q), (p, q), fails(p), -1)
WRAP(int, link, (Path p, Path q), (p, q), fails(p) || flags & NO_LINKS, -1)
WRAP(int, unlink, (Path p), (p), fails(p), -1)
WRAP(ssize_t, read, (int d, void *b, size_t n), (d, b, n), fails_at(d), -1)
WRAP(ssize_t, pread, (int d, void *b, size_t n, off_t o), (d, b, n, o), fails_at(d), -1)
WRAP(ssize_t, write, (int d, const void *b, size_t n), (d, b, n), fails_at(d), -1)
WRAP(size_t, fread_unlocked, (void *b, size_t s, size_t n, FILE *f), (b, s, n, f), fails_at(fileno(f)), 0)
WRAP(size_t, fwrite_unlocked, (const void *b, size_t s, size_t n, FILE *f), (b, s, n, f), fails_at(fileno(f)), 0)
WRAP(int, fflush_unlocked, (FILE *f), (f), fails_at(fileno(f)), EOF)

// No power failure is simulated, so a real sync would only take time.
int fsync(int descriptor) { return fails_at(descriptor) ? (errno = EIO, -1) : 0; }
int fdatasync(int descriptor) { return fsync(descriptor); }

int access(Path path, int mode) {
  int from, to, selected;
  if (sscanf(path, "/faults/%d/%d/%d", &from, &to, &selected) == 3) {
    int was_reached = calls >= first;
    calls = 0, first = from, last = to, flags = selected;
    return was_reached ? 0 : (errno = ENOENT, -1);
  }
  if (fails(path)) return errno = EIO, -1;
  return ((int (*)(Path, int))dlsym(RTLD_NEXT, "access"))(path, mode);
}
