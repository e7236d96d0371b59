// What the three binaries share with each other and with host.ts. None of them uses a C library, so they run on any
// distribution.
#include <asm/unistd.h>

#define SECOND 1000000000L
// Every supervised process has this mapping: the clock, the image of clock.c, and room for arguments.
#define SHARED_ADDRESS 0x700000000000L
#define SHARED_BYTES (1L << 20)
// The keeper's descriptors of that memory, and of `struct watch`.
#define SHARED_FD 3
#define WATCH_FD 4

// Doubles, because JavaScript reads them fastest.
struct clock {
  double now, wall_offset;
  int free_reads;  // when these are used up, a read is a system call, and other threads get a turn
  int socket, epoll, length;  // see `Foresight` in kernel/machine.ts
  char bytes[];
};

// A call that was made without a stop. The bytes at `source` have a copy among the arguments, at `offset`.
struct early_call {
  double number, arguments[5], result, position, now, unread, source, offset;
};

// See kernel/sure.ts.
enum { UNSURE, TCP_SOCKET, ROOMY_SOCKET, PLAIN_FILE };
#define SLEEPERS 16
struct sure {
  unsigned char kinds[256];
  double sleepers[SLEEPERS];
};

// See ahead.ts. It lies behind the clock's bytes.
#define AHEAD_ADDRESS (SHARED_ADDRESS + 2048 + 64)
#define EARLY_BYTES (32 * 1024)
#define ARGUMENTS_ADDRESS (SHARED_ADDRESS + 5 * 4096)
struct ahead {
  double until, cost, most, count, used;
  struct sure sure;
  struct early_call calls[8];
};

// See parking.ts.
#define PARKING_ADDRESS 0x700000000d00L
struct parking {
  long registers[27];
  int is_parked, length;
  char bytes[512];
};
_Static_assert(AHEAD_ADDRESS + sizeof(struct ahead) <= PARKING_ADDRESS, "they overlap");

// See channels.ts. The vDSO follows this int.
#define OPERATIONS_ADDRESS (SHARED_ADDRESS + 4096 - 4)
_Static_assert(PARKING_ADDRESS + sizeof(struct parking) <= OPERATIONS_ADDRESS, "they overlap");

struct watch {
  int moves, pid, tid;  // pid is 0 while no thread runs
  enum { FINE, SPINS, SLEEPS, EXAMINE } verdict;
  int is_preemptible, cycles;  // whether the thread is to be examined, and how often that has found a cycle: see cycles.ts
};

// One move of a stopped thread: see `move` in addon.c.
struct move {
  double result;
  int skips, request, tid, signal, whom, flags;
  int found, status;  // from wait4
  long registers[27];
};

struct time { long seconds, fraction; };

static inline __attribute__((always_inline)) long call6(long number, long a, long b, long c, long d, long e, long f) {
  register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
  __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9) : "rcx", "r11", "memory");
  return number;
}
#define PADDED(number, a, b, c, d, e, f, ...) call6(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define CALL(name, ...) PADDED(__NR_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)
