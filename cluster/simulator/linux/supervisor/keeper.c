// A process with nothing in it. The tracer clones a sandbox's first process from it, and then lets it go.
// From then on it stops any thread that does not come back, since the tracer waits without a timeout.
#include <linux/mman.h>
#include <linux/ptrace.h>
#include <linux/signal.h>
#include "shared.h"

#define SPINNING_SECONDS 10
#define SLEEPING_SECONDS 120
// The pauses between two looks. They are short after a cycle, since more will follow.
#define MIN_PAUSE (SECOND / 1000)
#define MAX_PAUSE (SECOND / 10)

static long processor_time(int pid) {
  struct time used = {0, 0};
  CALL(clock_gettime, ~pid * 8 | 2, &used);
  return used.seconds * SECOND + used.fraction;
}

__attribute__((force_align_arg_pointer)) void _start(void) {
  // Ctrl-Z stops the keeper along with the tracer, and Ctrl-C is left to the tracer.
  static const long by_default[4], blocked = ~(1L << (SIGTSTP - 1));
  for (int signal = 1; signal <= 64; signal++) CALL(rt_sigaction, signal, by_default, 0, 8);
  CALL(rt_sigprocmask, SIG_SETMASK, &blocked, 0, 8);
  CALL(mmap, SHARED_ADDRESS, SHARED_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_SHARED | MAP_FIXED, SHARED_FD);
  volatile struct watch *watch = (void *)CALL(mmap, 0, sizeof *watch, PROT_READ | PROT_WRITE, MAP_SHARED, WATCH_FD);
  long error = CALL(close_range, 0, SHARED_FD - 1) ?: CALL(close_range, WATCH_FD, ~0U) ?: CALL(ptrace, PTRACE_TRACEME);
  if (error) CALL(exit, -error);
  CALL(kill, CALL(getpid, 0), SIGSTOP);

  struct time pause = {0, MAX_PAUSE};
  for (long moves = 0, cycles = watch->cycles, began = 0, last = 0, slept = 0;; CALL(nanosleep, &pause)) {
    int pid = watch->pid, tid = watch->tid;
    long used = processor_time(pid);
    if (pid == 0 || moves != watch->moves) moves = watch->moves, began = last = -1;
    else if (began < 0) began = used;
    slept = used == last ? slept + pause.fraction : 0;
    last = used;
    if (cycles != watch->cycles) cycles = watch->cycles, pause.fraction = MIN_PAUSE;
    else if (pause.fraction < MAX_PAUSE) pause.fraction += pause.fraction / 8;
    int verdict = began < 0                                        ? FINE
                  : slept >= SLEEPING_SECONDS * SECOND             ? SLEEPS
                  : used - began >= SPINNING_SECONDS * SECOND      ? SPINS
                  : watch->is_preemptible && used > began && !slept ? EXAMINE
                                                                   : FINE;
    if (verdict == FINE || moves != watch->moves) continue;
    // Each sandbox has a keeper, and one examination is enough.
    if (verdict != EXAMINE) watch->verdict = verdict;
    else if (!__sync_bool_compare_and_swap(&watch->verdict, FINE, EXAMINE)) continue;
    CALL(tgkill, pid, tid, SIGSTOP);
  }
}
