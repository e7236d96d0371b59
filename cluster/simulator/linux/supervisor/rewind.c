// Saves the process that it is loaded into, with all its threads, and puts it back in place. See `Addon` in snapshot/rewind.ts.
//   store     a frozen fork, which shares every page that has not been written since
//   tracking  userfaultfd's asynchronous write protection and PAGEMAP_SCAN (Linux 6.7), neither of which needs root
//   threads   wait in a signal handler, on stacks outside the snapshot
// Whatever fails ends the process, since half of a restore cannot be undone.
#include <linux/fcntl.h>
#include <linux/futex.h>
#include <linux/mman.h>
#include <linux/prctl.h>
#include <linux/signal.h>
#include <stddef.h>
#include "shared.h"

typedef unsigned long word;
#define MUST(what, result) ({ long must = (result); if (must < 0) die(what); must; })
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define EACH(each, list, count) for (__typeof__(&(list)[0]) each = (list); each < (list) + (count); each++)

enum { MOST_AREAS = 1 << 18, MOST_THREADS = 256, MOST_FDS = 256, VECTORS = 1024 };
enum { PARK = 32 };  // glibc lets no thread block this signal
// The headers of older systems lack these.
enum { TRACKED = 1, WRITTEN = 2, IS_FILE = 4, PRESENT = 8, SWAPPED = 16, ZERO = 32 };
#define PAGEMAP_SCAN 0xc0606610
#define UFFDIO_API 0xc018aa3f
#define UFFDIO_REGISTER 0xc020aa00
enum { UFFD_VERSION = 0xaa, USER_MODE_ONLY = 1, WP_UNPOPULATED = 1 << 13, WP_ASYNC = 1 << 15, MODE_WP = 2 };

// `shift` is the offset in the file minus the address. `special` is h, s or v for the heap, the stack, and the vDSO or the like.
struct area { word start, end, prot, inode, shift; char is_shared, special; };
// `kind` is the protection of saved pages, and the categories of scanned ones.
struct run { word start, end, kind; };
struct thread { int tid; volatile int state; void *sp, *junk; _Alignas(16) char stack[16384]; };
enum { SIGNALLED = -1, RUNNING, PARKED };
struct descriptor { int copy; char is_open, is_closed_on_exec, is_event; };

static struct state {  // a shared mapping, and so no part of the snapshot
  volatile int generation, is_restoring;
  long pagemap, brk, threads, areas, runs, vectors;
  word mask, actions[65][4];
  struct descriptor fd[MOST_FDS];
  struct thread main, holder, thread[MOST_THREADS];
  struct area area[MOST_AREAS], now[MOST_AREAS];
  struct run had[MOST_AREAS], seen[MOST_AREAS];
  word vector[VECTORS][2];
  char text[1 << 25];
} *S;

static void die(const char *why) {
  long length = 0;
  while (why[length]) length++;
  CALL(write, 2, why, length);
  CALL(exit_group, 70);
}

// leave() keeps the registers on the present stack, and calls `then` on another one. enter() returns from that leave().
__attribute__((visibility("hidden"))) void leave(struct thread *, void **sp, void *stack, void (*then)(struct thread *)),
    enter(void *sp), sigreturn(void);
__asm__(".text\n"
        "leave: push %rbp; push %rbx; push %r12; push %r13; push %r14; push %r15; mov %rsp, (%rsi); mov %rdx, %rsp; call *%rcx\n"
        "enter: mov %rdi, %rsp; pop %r15; pop %r14; pop %r13; pop %r12; pop %rbx; pop %rbp; ret\n"
        "sigreturn: mov $15, %eax; syscall\n");
#define LEAVE(t, slot, then) leave(t, &(t)->slot, (t)->stack + sizeof (t)->stack, then)

// Reads digits, and the character after them.
static word number(char **at, int base) {
  word n = 0;
  for (char c; c = *(*at)++, (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');) n = n * base + (c <= '9' ? c - '0' : c - 'a' + 10);
  return n;
}

// Threads

static void report_parked(struct thread *t) {
  t->state = PARKED;
  CALL(futex, &t->state, FUTEX_WAKE, 1);
}

static void wait_parked(struct thread *t) {
  int generation = S->generation;
  report_parked(t);
  while (S->generation == generation) CALL(futex, &S->generation, FUTEX_WAIT, generation);
  enter(t->sp);
}

static struct thread *thread_of(long tid) {
  EACH(t, S->thread, S->threads) if (t->tid == tid) return t;
  return NULL;
}

static void on_park(void) {
  struct thread *t = thread_of(CALL(gettid, 0));
  if (!t) CALL(exit, 0);  // it was born after the snapshot
  if (S->is_restoring) LEAVE(t, junk, wait_parked);
  else LEAVE(t, sp, wait_parked);
}

// Signals each thread that still runs, and returns whether there was any.
static int signal_others(void) {
  static const struct time nap = {0, 1000000};
  long self = CALL(gettid, 0), pid = CALL(getpid, 0), fd = MUST("/proc is missing", CALL(open, "/proc/self/task", O_RDONLY));
  long length = CALL(getdents64, fd, S->text, 1 << 16), moves = 0;
  struct thread *awaited = NULL;
  CALL(close, fd);
  for (char *entry = S->text; entry < S->text + length; entry += *(short *)(entry + 16)) {
    char *name = entry + 19;
    long tid = number(&name, 10);
    if (!tid || tid == self) continue;
    struct thread *t = thread_of(tid);
    if (!t && !S->is_restoring) {
      if (S->threads == MOST_THREADS) die("it has too many threads");
      (t = &S->thread[S->threads])->tid = tid;
      __atomic_add_fetch(&S->threads, 1, __ATOMIC_SEQ_CST);
    }
    if (t && t->state == PARKED) continue;
    if (!t || t->state == RUNNING) {
      if (t) t->state = SIGNALLED;
      CALL(tgkill, pid, tid, PARK);
    }
    moves = 1, awaited = t;
  }
  if (awaited) CALL(futex, &awaited->state, FUTEX_WAIT, SIGNALLED, &nap);
  else if (moves) CALL(nanosleep, &nap);
  // A listing may skip a thread while another ends.
  EACH(t, S->thread, S->threads) moves |= t->state != PARKED && CALL(tgkill, pid, t->tid, 0) == 0;
  return moves;
}

static void park_others(void) {
  word action[] = {(word)on_park, SA_RESTART | SA_RESTORER, (word)sigreturn, -1}, all = -1;
  CALL(rt_sigprocmask, SIG_SETMASK, &all, S->is_restoring ? NULL : &S->mask, 8);
  CALL(rt_sigaction, PARK, action, 0, 8);
  EACH(t, S->thread, S->threads) t->state = RUNNING;
  while (signal_others()) {}
  EACH(t, S->thread, S->threads) if (t->sp && t->state != PARKED) die("a thread of the snapshot has ended");
}

// All threads go on from where they were saved.
static void release(void) {
  S->generation++;
  CALL(futex, &S->generation, FUTEX_WAKE, MOST_THREADS);
  CALL(rt_sigprocmask, SIG_SETMASK, &S->mask, 0, 8);
  enter(S->main.sp);
}

// Memory

static long read_areas(struct area *out) {
  long fd = MUST("/proc is missing", CALL(open, "/proc/self/maps", O_RDONLY)), length = 0, count = 0;
  for (long n; (n = CALL(read, fd, S->text + length, sizeof S->text - length)) > 0;) length += n;
  CALL(close, fd);
  for (char *at = S->text; at < S->text + length; at++) {
    if (count == MOST_AREAS || length == sizeof S->text) die("it has too many mappings");
    struct area *a = &out[count++];
    a->start = number(&at, 16), a->end = number(&at, 16);
    a->prot = (at[0] == 'r') * PROT_READ | (at[1] == 'w') * PROT_WRITE | (at[2] == 'x') * PROT_EXEC;
    a->is_shared = at[3] == 's', at += 5;
    a->shift = number(&at, 16) - a->start;
    number(&at, 16), number(&at, 16);
    a->inode = number(&at, 10);
    while (*at == ' ') at++;
    a->special = *at == '[' ? at[1] : 0;
    while (*at != '\n') at++;
  }
  return count;
}

// Lists the pages whose contents only this process has, with those of the categories `kinds` that they are in.
static long scan(word start, word end, int protects, word kinds, struct run *out, long room) {
  word query[] = {96, protects, start, end, 0, (word)out, room, 0, IS_FILE | ZERO, IS_FILE | ZERO, PRESENT | SWAPPED, kinds};
  long count = MUST("PAGEMAP_SCAN failed", CALL(ioctl, S->pagemap, PAGEMAP_SCAN, query));
  if (count >= room - 1) die("its pages are too scattered");
  return count;
}

static long open_tracker(void) {
  word api[] = {UFFD_VERSION, WP_ASYNC | WP_UNPOPULATED, 0};
  long fd = CALL(userfaultfd, O_CLOEXEC | USER_MODE_ONLY), error = fd < 0 ? 0 : CALL(ioctl, fd, UFFDIO_API, api);
  if (error) CALL(close, fd);
  return error ?: fd;
}

static void track_pages(void) {
  long tracker = MUST("userfaultfd is not allowed", open_tracker());
  S->pagemap = MUST("/proc is missing", CALL(open, "/proc/self/pagemap", O_CLOEXEC));
  S->brk = CALL(brk, 0);
  S->areas = read_areas(S->area);
  EACH(a, S->area, S->areas) {
    if (a->is_shared || a->special == 'v') continue;
    word range[] = {a->start, a->end - a->start, MODE_WP, 0};
    CALL(madvise, range[0], range[1], MADV_DOFORK);  // V8 keeps its heap out of forks
    if (a->prot == PROT_NONE && !scan(a->start, a->end, 0, 0, S->seen, MOST_AREAS)) continue;
    MUST("its writes cannot be tracked", CALL(ioctl, tracker, UFFDIO_REGISTER, range));
    for (long n = scan(a->start, a->end, 1, 0, S->had + S->runs, MOST_AREAS - S->runs); n > 0; n--) S->had[S->runs++].kind = a->prot;
  }
}

// The life of the frozen fork.
static void hold(struct thread *t) {
  CALL(prctl, PR_SET_PDEATHSIG, SIGKILL);
  if (CALL(getppid, 0) != S->main.tid) CALL(exit, 0);
  CALL(close_range, 0, ~0U);
  EACH(r, S->had, S->runs) if (r->kind == PROT_NONE) CALL(mprotect, r->start, r->end - r->start, PROT_READ);
  report_parked(t);
  for (;;) CALL(pause, 0);
}

static void reset_areas(void) {
  CALL(brk, S->brk);
  struct area *a = S->area, *b = S->now, *as = a + S->areas, *bs = b + read_areas(S->now);
  for (word at = 0, end; a < as && b < bs; at = end) {  // both lists end with the same area
    int was = a->start <= at, is = b->start <= at;
    end = MIN(was ? a->end : a->start, is ? b->end : b->start);
    int is_same = was && is && a->inode == b->inode && a->is_shared == b->is_shared && (!a->inode || a->shift == b->shift);
    if (is_same && a->prot != b->prot) MUST("mprotect failed", CALL(mprotect, at, end - at, a->prot));
    else if (was && !is_same && a->inode) die("a mapped file of the snapshot was unmapped");
    else if (was && !is_same) MUST("mmap failed", CALL(mmap, at, end - at, a->prot, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE, -1));
    else if (!was && is && b->special != 's') MUST("munmap failed", CALL(munmap, at, end - at));
    a += a->end == end, b += b->end == end;
  }
}

static void copy_back(void) {
  long bytes = 0;
  EACH(vector, S->vector, S->vectors) bytes += (*vector)[1];
  if (bytes > 0 && CALL(process_vm_readv, S->holder.tid, S->vector, S->vectors, S->vector, S->vectors) != bytes)
    die("the saved pages cannot be read");
  S->vectors = 0;
}

// A page that was copied back stays marked as written. The next branch is likely to write it again, and saves the fault.
static void reset_pages(void) {
  struct run *a = S->had, *b = S->seen, *as = a + S->runs, *bs = b + scan(0, 0x7ffffffff000, 0, TRACKED | WRITTEN, b, MOST_AREAS);
  as->start = as->end = bs->start = bs->end = -1;
  for (word at = 0, end; a < as || b < bs; at = end) {
    int was = a->start <= at, is = b->start <= at;
    end = MIN(was ? a->end : a->start, is ? b->end : b->start);
    if (!was && is) MUST("madvise failed", CALL(madvise, at, end - at, MADV_DONTNEED));
    else if (was && !(is && b->kind == TRACKED)) {
      S->vector[S->vectors][0] = at, S->vector[S->vectors++][1] = end - at;
      if (!(a->kind & PROT_WRITE)) {
        MUST("mprotect failed", CALL(mprotect, at, end - at, PROT_READ | PROT_WRITE));
        copy_back();
        MUST("mprotect failed", CALL(mprotect, at, end - at, a->kind));
      }
      if (S->vectors == VECTORS) copy_back();
    }
    a += a->end == end, b += b->end == end;
  }
  copy_back();
}

// Sets the rights of this thread's protection keys, with which newer V8 guards its code. Returns the earlier ones.
static unsigned swap_keys(unsigned keys) {
  unsigned leaf = 7, b, features = 0, d, before;
  __asm__ volatile("cpuid" : "+a"(leaf), "=b"(b), "+c"(features), "=d"(d));
  if (!(features & 16)) return 0;
  __asm__ volatile("rdpkru" : "=a"(before) : "c"(0) : "rdx");
  __asm__ volatile("wrpkru" ::"a"(keys), "c"(0), "d"(0) : "memory");
  return before;
}

// Descriptors. Each has a copy at its number plus MOST_FDS.

static int is_eventfd(long fd) {
  char path[] = "/proc/self/fd/000", *at = path + 14;
  for (long unit = 100; unit; unit /= 10) if (fd >= unit || unit == 1) *at++ = '0' + fd / unit % 10;
  *at = 0;
  return CALL(readlink, path, S->text, 32) == sizeof "anon_inode:[eventfd]" - 1 && S->text[12] == 'e' && S->text[17] == 'f';
}

static void save_fds(void) {
  for (long fd = MOST_FDS; fd < 4 * MOST_FDS; fd++) if (CALL(fcntl, fd, F_GETFD) >= 0) die("it has too many open files");
  for (long fd = 0, flags; fd < MOST_FDS; fd++) {
    if ((flags = CALL(fcntl, fd, F_GETFD)) < 0) continue;
    S->fd[fd] = (struct descriptor){MUST("dup failed", CALL(dup3, fd, MOST_FDS + fd, O_CLOEXEC)), 1, flags & FD_CLOEXEC, is_eventfd(fd)};
  }
}

static void reset_fds(void) {
  static const word one = 1;
  CALL(close_range, 2 * MOST_FDS, ~0U);
  for (long fd = 0; fd < MOST_FDS; fd++) {
    struct descriptor *saved = &S->fd[fd];
    if (!saved->is_open) CALL(close, fd), CALL(close, MOST_FDS + fd);
    else MUST("dup failed", CALL(dup3, saved->copy, fd, saved->is_closed_on_exec ? O_CLOEXEC : 0));
    if (saved->is_event) CALL(write, fd, &one, 8);  // a wake-up of libuv's that was pending may have been consumed
  }
}

// The whole

static void take(struct thread *t) {
  track_pages();
  for (long signal = 1; signal <= 64; signal++) CALL(rt_sigaction, signal, 0, S->actions[signal], 8);
  save_fds();
  t->tid = CALL(getpid, 0);
  // Both processes are on the same shared stack, so this one keeps still until the fork has left it.
  long holder = CALL(fork, 0);
  if (holder == 0) LEAVE(&S->holder, junk, hold);
  if (holder < 0) die("fork failed");
  while (S->holder.state != PARKED) CALL(futex, &S->holder.state, FUTEX_WAIT, RUNNING);
  S->holder.tid = holder;
  release();
}

static void put_back(struct thread *t) {
  unsigned keys = swap_keys(0);
  park_others();
  reset_areas();
  reset_pages();
  reset_fds();
  for (long signal = 1; signal <= 64; signal++) CALL(rt_sigaction, signal, S->actions[signal], 0, 8);
  swap_keys(keys);
  release();
}

typedef void *env, *value, *info;
int napi_create_int64(env, long, value *);
int napi_create_function(env, const char *name, size_t length, value (*)(env, info), void *data, value *);
int napi_set_named_property(env, value object, const char *name, value);

static value integer(env e, long n) {
  value result;
  napi_create_int64(e, n, &result);
  return result;
}

static value probe(env e, info i) {
  long fd = open_tracker();
  return integer(e, fd < 0 ? fd : CALL(close, fd));
}

static value save(env e, info i) {
  S = (void *)MUST("mmap failed", CALL(mmap, 0, sizeof *S, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1));
  park_others();
  LEAVE(&S->main, sp, take);
  return integer(e, S->is_restoring);
}

static value restore(env e, info i) {
  S->is_restoring = 1;
  LEAVE(&S->main, junk, put_back);
  return NULL;
}

value napi_register_module_v1(env e, value exports) {
  value function;
#define EXPORT(name) napi_create_function(e, #name, -1, name, NULL, &function), napi_set_named_property(e, exports, #name, function)
  EXPORT(probe), EXPORT(save), EXPORT(restore);
  return exports;
}
