// Takes the place of the vDSO, so that programs read virtual time without a stop, and has Go's shortcuts.
// Runtimes make a system call for each function that they do not find here.
#include <linux/fs.h>
#include <linux/futex.h>
#include "shared.h"

#define WALL_EPOCH (1700000000L * SECOND)
// Reading the clock takes time, so a loop that waits for it ends.
#define READ_COST 200
#define READS_PER_STOP 200
#define OPERATIONS_PER_STOP 20000
// Sets of clock ids.
#define WALL (1 << 0 | 1 << 5)
#define MONOTONIC (1 << 1 | 1 << 4 | 1 << 6 | 1 << 7)

static long read_clock(int id, struct time *out) {
  struct clock *clock = (void *)SHARED_ADDRESS;
  if (id < 0 || id > 7 || !(1 << id & (WALL | MONOTONIC)) || clock->free_reads-- <= 0) return CALL(clock_gettime, id, out);
  long time = clock->now += READ_COST;
  if (1 << id & WALL) time += WALL_EPOCH + (long)clock->wall_offset;
  *out = (struct time){time / SECOND, time % SECOND};
  return 0;
}

long __vdso_clock_gettime(int id, struct time *out) { return read_clock(id, out); }

long __vdso_gettimeofday(struct time *out, long *zone) {
  struct time now;
  read_clock(0, &now);
  if (out) *out = (struct time){now.seconds, now.fraction / 1000};
  if (zone) *zone = 0;
  return 0;
}

long __vdso_time(long *out) {
  struct time now;
  read_clock(0, &now);
  if (out) *out = now.seconds;
  return now.seconds;
}

long __vdso_getcpu(unsigned *processor, unsigned *node) {
  if (processor) *processor = 0;
  if (node) *node = 0;
  return 0;
}

static struct ahead *const ahead = (void *)AHEAD_ADDRESS;

static int kind_of(unsigned long fd) { return fd < sizeof ahead->sure.kinds ? ahead->sure.kinds[fd] : UNSURE; }

// Copies the bytes that a call reads, if it can.
static _Bool keep(long from, unsigned long length, struct early_call *note) {
  long used = ahead->used, to = ARGUMENTS_ADDRESS + used, left = length;
  if (length > EARLY_BYTES - used) return 0;
  note->source = from;
  note->offset = used;
  ahead->used = used + left;
  // At a bad address the tracer ends this instruction, and bytes are left.
  __asm__ volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(left) : : "memory");
  return left == 0;
}

// These three return false, and leave the call undone, unless its result is sure.

static _Bool early_write(long number, long fd, long from, long length, long at, struct early_call *note) {
  int kind = kind_of(fd);
  if (!(kind == PLAIN_FILE || (kind == ROOMY_SOCKET && number == __NR_write)) || !keep(from, length, note)) return 0;
  if (kind == PLAIN_FILE && number == __NR_write) note->position = CALL(lseek, fd, 0, SEEK_CUR);
  // The filter passes the writes that are made from here.
  note->result = kind == PLAIN_FILE ? call6(number, fd, from, length, at, 0, 0) : length;
  return 1;
}

// See `isUsual` in kernel/calls/network.ts.
static _Bool early_option(long fd, long level, long name, const int *value, long length, struct early_call *note) {
  enum { SOCKET = 1, TCP = 6, KEEP_ALIVE = 9, NO_DELAY = 1, KEEP_IDLE = 4, KEEP_INTERVAL = 5, LONGEST = 32767 };
  if ((kind_of(fd) != TCP_SOCKET && kind_of(fd) != ROOMY_SOCKET) || length != 4 || !keep((long)value, 4, note)) return 0;
  note->result = 0;
  if (level == TCP && (name == KEEP_IDLE || name == KEEP_INTERVAL)) return *value >= 1 && *value <= LONGEST;
  return (level == SOCKET && name == KEEP_ALIVE) || (level == TCP && name == NO_DELAY);
}

static _Bool early_wake(long address, int operation, int count, struct early_call *note) {
  if (address == 0 || operation != FUTEX_WAKE_PRIVATE || count != 1) return 0;
  for (double *sleeper = ahead->sure.sleepers; sleeper < ahead->sure.sleepers + SLEEPERS; sleeper++)
    if (*sleeper == address) {
      *sleeper = 0;
      note->result = 1;
      return 1;
    }
  return 0;
}

// Makes a call without a stop if it may, and notes it for the kernel. `call` has the number and the arguments, and gets
// the result in the number's place.
__attribute__((used, force_align_arg_pointer)) static _Bool run_ahead(long call[6]) {
  struct clock *clock = (void *)SHARED_ADDRESS;
  if (ahead->count >= ahead->most || clock->now >= ahead->until) return 0;
  struct early_call *note = &ahead->calls[(long)ahead->count];
  _Bool is_sure = call[0] == __NR_futex        ? early_wake(call[1], call[2], call[3], note)
                  : call[0] == __NR_setsockopt ? early_option(call[1], call[2], call[3], (int *)call[4], call[5], note)
                                               : early_write(call[0], call[1], call[2], call[3], call[4], note);
  if (!is_sure) return 0;
  note->number = call[0];
  for (int i = 0; i < 5; i++) note->arguments[i] = call[1 + i];
  note->now = clock->now;
  note->unread = clock->length;
  ahead->count++;
  clock->now += ahead->cost;
  clock->free_reads = READS_PER_STOP;
  *(int *)OPERATIONS_ADDRESS = OPERATIONS_PER_STOP;
  call[0] = note->result;
  return 1;
}

// See shortcuts.ts. Each entry runs the instructions that it has replaced, and returns to the `syscall` or past it.
// Only rcx and r11 are free until it skips the call. The first offsets are those of `struct clock`.
__asm__(
    ".text; .globl shortcuts; .balign 16\n"
    "shortcuts: mov %rsi, %r10; mov %rdi, %rdx; mov %rcx, %rsi; mov %rbx, %rdi; jmp 0f; .balign 16\n"
    "   mov $0, %r8; mov $281, %eax; jmp 0f; .balign 16\n"
    "   mov 40(%rsp), %r8; mov 48(%rsp), %r9d; mov $202, %eax; jmp 5f\n"  // futex
    "0: movabs $0x700000000000, %r11; test %edi, %edi; js 3f\n"
    "   cmp $74, %rax; je 6f; cmp $75, %rax; je 6f; cmp $233, %rax; je 6f\n"  // fsync, fdatasync, epoll_ctl
    "   test %rdx, %rdx; jle 3f\n"
    "   test %rax, %rax; jnz 1f; cmp 20(%r11), %edi; jne 3f\n"  // read
    "   mov $-11, %rcx; cmpl $0, 28(%r11); je 2f; mov 28(%r11), %ecx; cmp %rcx, %rdx; jb 3f\n"  // EAGAIN
    "   push %rdi; push %rsi; mov %rsi, %rdi; lea 32(%r11), %rsi; rep movsb; pop %rsi; pop %rdi\n"  // the bytes
    "   test %ecx, %ecx; jnz 3f; mov 28(%r11), %eax; mov %ecx, 28(%r11); jmp 4f\n"
    "1: cmp $1, %rax; je 5f; cmp $18, %rax; je 5f; cmp $54, %rax; je 5f\n"  // write, pwrite64, setsockopt
    "   cmp $281, %rax; jne 3f; test %r10d, %r10d; jnz 6f; cmp 24(%r11), %edi; jne 6f; xor %ecx, %ecx\n"  // epoll_pwait: 0
    "2: decl 16(%r11); js 3f; mov %rcx, %rax\n"
    "4: addq $2, (%rsp)\n"
    "3: ret\n"
    "5: push %r9; push %r8; push %r10; push %rdx; push %rsi; push %rdi; push %rax; mov %rsp, %rdi; call run_ahead\n"
    "   test %al, %al; pop %rax; pop %rdi; pop %rsi; pop %rdx; pop %r10; pop %r8; pop %r9; jnz 4b\n"
    // See parking.ts. The offsets are those of `struct parking`.
    "6: movabs $0x700000000d00, %r11; pop %rcx; add $2, %rcx; mov %rcx, 128(%r11); mov %rsp, 152(%r11); mov %rax, 120(%r11)\n"
    "   mov %rdi, 112(%r11); mov %rsi, 104(%r11); mov %rdx, 96(%r11); mov %r10, 56(%r11); mov %r8, 72(%r11); mov %r9, 64(%r11)\n"
    "   movl $1, 216(%r11); mov $1000, %eax; syscall\n"
    "   movabs $0x700000000d00, %r11; mov 220(%r11), %ecx; jrcxz 7f\n"
    "   mov %rsi, %rdi; lea 224(%r11), %rsi; rep movsb; mov 112(%r11), %rdi; mov 104(%r11), %rsi\n"
    "7: mov 80(%r11), %rax; jmp *128(%r11)");
