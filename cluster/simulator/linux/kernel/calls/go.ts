/**
 * Go's monitor thread naps for 20 µs at a time, which would be most of a program's stops. A sleep may always take
 * longer, so a nap lasts until the monitor has work: to preempt a goroutine, or to let others run while one is blocked.
 */
import type { Nanos } from "../../../../../core/history/op.ts";
import { MICROSECOND, MILLISECOND } from "../../../../../core/runtime/runtime.ts";
import { E } from "../abi.ts";
import type { Kernel } from "../kernel.ts";
import { SYS } from "../numbers.ts";
import type { Process } from "../process.ts";
import { type Blocked, type Blocking, type Handlers, PASS, type Thread } from "../thread.ts";

const FIRST_NAP: Nanos = 20 * MICROSECOND;
const LONGEST_NAP: Nanos = 200 * MILLISECOND;
const TIME_SLICE: Nanos = 5 * MILLISECOND;
/** The monitor sees every longer call, and this share of the others, such as a quick fsync. */
const [SHORT_CALL, SEEN] = [2 * MILLISECOND, 0.25];
/** It acts when it sees a call for the second time. */
const LOOKS = 2;
const FUTEX_WAIT_PRIVATE = 128;

const monitors = new WeakSet<Thread>();
const monitored = new WeakSet<Process>();

/**
 * The milliseconds for which `epoll_pwait` waits. Go rounds the time until its next timer down, wakes too early, and then
 * waits for one more millisecond. One wait in place of those two spares a stop, and the timer fires at the same time.
 */
export function pollTimeoutOf({ process }: Thread, timeout: number): number {
  return timeout > 1 && monitored.has(process) ? timeout + 1 : timeout;
}

/** Whether it waits in Go's scheduler, and so keeps no goroutine from running. */
function isIdle({ task }: Thread): boolean {
  if (task.number === SYS.futex) return task.argument(1) === FUTEX_WAIT_PRIVATE && task.argument(2) === 0;
  return task.number === SYS.epoll_pwait;
}

function isSeen(kernel: Kernel, wait: Blocked): boolean {
  return kernel.timeOf(wait) - kernel.now > SHORT_CALL || kernel.choices.chance(SEEN);
}

function callToSee(monitor: Thread): Blocked | undefined {
  const { kernel, process } = monitor;
  for (const thread of process.threads) {
    const { wait } = thread;
    if (wait === undefined || thread === monitor) continue;
    wait.looks ??= isIdle(thread) || !isSeen(kernel, wait) ? 0 : LOOKS;
    if (wait.looks > 0) return wait;
  }
  return undefined;
}

function* nap(monitor: Thread, length: Nanos): Blocking {
  const { kernel, process } = monitor;
  const [began, sliceEnd] = [kernel.now, process.processorTime + TIME_SLICE];
  const until = (): boolean => process.processorTime >= sliceEnd || callToSee(monitor) !== undefined;
  yield { until, deadline: began + LONGEST_NAP, interrupt: E.EINTR };
  const seen = callToSee(monitor);
  if (seen?.looks) seen.looks--;
  if (kernel.now < began + length) yield { deadline: began + length, interrupt: E.EINTR };
  return 0;
}

export const go: Handlers = {
  nanosleep(thread, address, remainder) {
    const length = thread.time(address);
    // glibc sleeps by another call, and musl's usleep asks for the remainder.
    if (length === FIRST_NAP && remainder === 0 && thread !== thread.process.first) {
      monitors.add(thread);
      monitored.add(thread.process);
    }
    return monitors.has(thread) ? nap(thread, length) : PASS;
  },
};
