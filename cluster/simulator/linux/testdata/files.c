// files calls | files errors | files generated [SEED] | files WAY. After printing "off" it waits for a power loss.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) show(#call, (long)(call))
#define IS(name) (strcmp(way, name) == 0)
#define PICK(...) ((int[]){__VA_ARGS__})[rand() % (sizeof (int[]){__VA_ARGS__} / sizeof(int))]
#define MAP(fd, length, access) ((char *)mmap(0, length, access, MAP_SHARED, fd, 0))
static unsigned char bytes[1 << 20], found[1 << 20];

static long show(const char *call, long result) {
  result == -1 ? printf("%s: %s\n", call, strerrorname_np(errno)) : printf("%s: %ld\n", call, result);
  return result;
}
static struct stat at(const char *path) { struct stat s = {}; lstat(path, &s); return s; }
static long nanos(struct timespec time) { return time.tv_sec * 1000000000 + time.tv_nsec; }
static int load(const char *path) { int fd = open(path, O_RDONLY), size = read(fd, found, sizeof found); close(fd); return size; }

// Prints which times of a path a call moves.
#define MOVES(path, call) { struct stat a = at(path); usleep(30000); call; struct stat b = at(path); \
  printf("%s %s: %d %d\n", path, #call, nanos(b.st_mtim) > nanos(a.st_mtim), nanos(b.st_ctim) > nanos(a.st_ctim)); }

static void calls(void) {
  int fd;
  MOVES(".", fd = open("a", O_RDWR | O_CREAT, 0644));
  MOVES(".", open("a", O_RDWR | O_CREAT, 0644));
  MOVES("a", write(fd, "abc", 3));
  MOVES("a", write(fd, "", 0));
  MOVES("a", pwrite(fd, "abc", 3, 9));
  MOVES("a", fsync(fd));
  MOVES("a", truncate("a", 2));
  MOVES("a", fchmod(fd, 0600));
  MOVES("a", link("a", "b"));
  MOVES("a", creat("b", 0));
  MOVES(".", rename("b", "c"));
  MOVES(".", unlink("c"));
  MOVES("a", futimens(fd, 0));
  utimensat(AT_FDCWD, "a", (struct timespec[]){{5, 6}, {7, 8}}, 0);
  futimens(fd, (struct timespec[]){{9, 1}, {0, UTIME_OMIT}});
  SHOW(nanos(at("a").st_atim)), SHOW(nanos(at("a").st_mtim));
  syscall(SYS_utime, "a", (long[]){3, 4}), SHOW(nanos(at("a").st_mtim));
  syscall(SYS_utimes, "a", (long[]){3, 4, 5, 6}), SHOW(nanos(at("a").st_mtim));
  SHOW(fsync(99)), SHOW(write(fd, 0, 1)), SHOW(pwrite(fd, "a", 1, -1)), SHOW(fallocate(fd, 0, 0, 0));
  SHOW(ftruncate(fd, -1)), SHOW(msync((void *)4096, 1, MS_SYNC)), SHOW(mkdir("", 0)), SHOW(rmdir("."));
  for (int kind = 0; kind < 2; kind++) {
    struct flock lock = {F_WRLCK};
    fd = open("a", O_RDWR);
    kind ? flock(fd, LOCK_EX) : fcntl(fd, F_SETLK, &lock);
    if (fork() == 0) {
      close(fd), fd = open("a", O_RDWR);
      _exit(SHOW(kind ? flock(fd, LOCK_EX) : fcntl(fd, F_SETLKW, &lock)));
    }
    usleep(50000), puts("unlocking"), close(fd), wait(0);
  }
}

static void list(const char *directory) {
  struct dirent **entries;
  for (int i = 2, count = scandir(directory, &entries, 0, alphasort); i < count; i++) {
    char *path;
    asprintf(&path, "%s/%s", directory, entries[i]->d_name);
    unsigned size = S_ISREG(at(path).st_mode) ? load(path) : 0, hash = 0;
    for (int j = 0; j < size; j++) hash = 31 * hash + found[j];
    printf("%s %u %u\n", path, size, hash);
    if (S_ISDIR(at(path).st_mode)) list(path);
  }
}

static void generated(unsigned seed) {
  const char *names[] = {"a", "b", "c", "d", "e", "d/a", "d/e", "e/b", "d/e/../c", "./d/e/a"};
  int fds[] = {-1, -1, -1};
  srand(seed);
  for (int i = 0; i < 150; i++) {
    const char *a = names[rand() % 10], *b = names[rand() % 10];
    int *fd = &fds[rand() % 3], length = 1 + rand() % 9000, offset = rand() % 9000;
    struct iovec parts[] = {{bytes, length}, {"end", 3}};
    struct stat s;
    memset(bytes, rand(), length);
    switch (rand() % 20) {
      case 0 ... 2: close(*fd); SHOW((*fd = open(a, O_RDWR | O_CREAT | PICK(0, 0, O_TRUNC, O_APPEND, O_DSYNC, O_EXCL), 0644)) < 0 ? -1 : 0); break;
      case 3: SHOW(write(*fd, bytes, length)); break;
      case 4: SHOW(pwrite(*fd, bytes, length, offset)); break;
      case 5: SHOW(i % 2 ? writev(*fd, parts, 2) : pwritev(*fd, parts, 2, offset)); break;
      case 6: SHOW(i % 2 ? lseek(*fd, offset, SEEK_SET) : read(*fd, found, length)); break;
      case 7: SHOW(i % 2 ? ftruncate(*fd, offset) : truncate(a, offset)); break;
      case 8: SHOW(fallocate(*fd, PICK(0, 1, 3), offset, length)); break;
      case 9: SHOW(i % 2 ? fsync(*fd) : fcntl(*fd, F_SETFL, PICK(0, O_APPEND))); break;
      case 10 ... 12: SHOW(rename(a, b)); break;
      case 13 ... 14: SHOW(remove(a)); break;
      case 15 ... 16: SHOW(mkdir(a, 0755)); break;
      case 17: SHOW(i % 3 ? link(a, b) : symlink(names[offset % 5], b)); break;
      case 18: { int other = open(i % 3 ? a : ".", O_RDONLY); SHOW(fsync(other)); close(other); break; }
      case 19: if (fstat(*fd, &s) == 0 && s.st_size > offset) MAP(*fd, s.st_size, PROT_WRITE)[offset] = i;
    }
  }
}

// Returns the result of one request of native AIO.
static long request(int opcode, int fd, int length, int flags) {
  static aio_context_t context;
  struct iocb block = {.aio_lio_opcode = opcode, .aio_fildes = fd, .aio_buf = length ? (long)bytes : 0, .aio_nbytes = length, .aio_rw_flags = flags};
  struct io_event event;
  if (!context) syscall(SYS_io_setup, 1, &context);
  syscall(SYS_io_submit, context, 1, &(struct iocb *){&block}), syscall(SYS_io_getevents, context, 1, 1, &event, 0);
  return errno = -event.res, event.res;
}

// Stores two pages under the name "data". Returns whether every call has succeeded.
static int store(const char *way) {
  int flags = O_RDWR | (strstr(way, "O_SYNC") ? O_SYNC : 0), here = open(".", O_RDONLY), fd;
  if (strstr(way, "rename")) {
    write(fd = creat("new", 0444), bytes, 8192);
    return (IS("early rename") || !fsync(fd)) && !rename("new", "data") && (IS("unsynced rename") || !fsync(here));
  }
  if (IS("O_TMPFILE")) {
    write(dup2(open(".", O_TMPFILE | flags, 0644), 9), bytes, 8192);
    return !fsync(9) && !linkat(here, "/proc/self/fd/9", here, "data", AT_SYMLINK_FOLLOW) && !fsync(here);
  }
  fd = open("data", O_CREAT | flags, 0644);
  if (IS("fallocate") || strstr(way, "map")) fallocate(fd, 0, 0, 8192);
  sync();
  puts("ready");
  if (strstr(way, "map")) {
    char *memory = MAP(fd, 8192, IS("map, mprotect") ? PROT_READ : PROT_WRITE);
    mprotect(memory, 8192, PROT_WRITE), memcpy(memory, bytes, 8192);
    if (strstr(way, "msync")) return !msync(memory, IS("map, half msync") ? 4096 : 8192, MS_SYNC);
    return IS("map") || (!munmap(memory, 8192) && !fsync(fd));
  }
  if (strstr(way, "AIO")) {
    if (request(IOCB_CMD_PWRITE, fd, 8192, IS("AIO, RWF_DSYNC") ? RWF_DSYNC : 0) < 0) return 0;
    return !IS("AIO, fsync") || !request(IOCB_CMD_FSYNC, fd, 0, 0);
  }
  int written = write(fd, bytes, 8192);
  if (written > 0 && written < 8192 && !IS("unchecked count")) written = write(fd, bytes + written, 8192 - written);
  if (written < 0 && !IS("unchecked write")) return 0;
  if (IS("retried fsync")) fsync(fd);
  if (IS("sync_file_range")) return !sync_file_range(fd, 0, 0, 7);
  if (IS("syncfs")) return !syncfs(here);
  return IS("write") || IS("O_SYNC") || !fsync(open("data", O_RDONLY));
}

// A sync fails after "ready".
static void errors(void) {
  int writer = creat("a", 0644), other = open("a", O_WRONLY), reader = open("a", O_RDONLY);
  write(writer, "x", 1), puts("ready"), usleep(1000);
  SHOW(fsync(writer)), SHOW(fsync(dup(writer))), SHOW(fsync(open("a", O_RDONLY)));
  SHOW(fdatasync(other)), SHOW(fsync(other)), SHOW(fsync(reader)), SHOW(fsync(reader));
  SHOW(syncfs(reader)), SHOW(syncfs(reader));
}

int main(int count, char **words) {
  const char *way = words[1];
  setlinebuf(stdout);
  if (IS("calls")) return calls(), 0;
  if (IS("errors")) return errors(), 0;
  if (IS("generated")) {
    unsigned seed;
    getrandom(&seed, sizeof seed, 0);
    if (count > 2) return generated(atoi(words[2])), list("."), 0;
    list("."), puts("listed"), generated(seed);
    if (seed % 4 == 0) sync(), list("."), puts("listed");
  } else {
    memset(bytes, 'x', 8192);
    puts(load("data") == 8192 && memcmp(found, bytes, 8192) == 0 ? "kept" : "lost");
    unlink("data"), unlink("new"), sync();
    puts(store(way) ? "stored" : strerrorname_np(errno));
  }
  puts("off");
  pause();
}
