/**
 * Keeps the tracer and the running thread on one processor, where a stop costs a fraction of what it costs across two.
 * Now and then the tracer is let go for one stop, so that Linux can move it to an idle processor.
 */
import { realNow } from "../../../cpu-time.ts";
import { SIG } from "../kernel/abi.ts";
import { SYS } from "../kernel/numbers.ts";
import { theHost } from "./host.ts";

/** In real time, since a tracer of low priority makes few stops on a processor that something else has taken. */
const PINNED_MS = 200;
const MOVES_PER_LOOK = 8;
const SA_NOCLDSTOP = 1n;

/** The processors that the tracer had before it was pinned. */
const allowed = new Uint8Array(1_024);
let processor: number | undefined;
let pinnedAt = 0;
let moves = 0;

/** To be called before a thread runs. Takes and returns the processor that the thread is pinned to. */
export function bringAlong(tid: number, at: number | undefined): number | undefined {
  if (processor === undefined) {
    const { call } = theHost();
    const found = new Int32Array(1);
    call(SYS.sched_getaffinity, 0, allowed.length, allowed);
    call(SYS.getcpu, found);
    processor = found[0] as number;
    pin(0, processor);
    pinnedAt = realNow();
    silenceStops();
  }
  const here = processor;
  if (at !== here) pin(tid, here);
  if (++moves % MOVES_PER_LOOK === 0 && realNow() - pinnedAt > PINNED_MS) unpin();
  return here;
}

export function unpin(): void {
  if (processor !== undefined) theHost().call(SYS.sched_setaffinity, 0, allowed.length, allowed);
  processor = undefined;
}

function pin(tid: number, to: number): void {
  const set = Buffer.alloc((to >> 3) + 1);
  set[to >> 3] = 1 << (to & 7);
  theHost().call(SYS.sched_setaffinity, tid, set.length, set);
}

/** Once Node has had a child it handles SIGCHLD, and would get one for each stop. */
function silenceStops(): void {
  const { call } = theHost();
  const action = new BigUint64Array(4);
  call(SYS.rt_sigaction, SIG.SIGCHLD, 0, action, 8);
  const [handler, flags = 0n] = action;
  if (handler === 0n || flags & SA_NOCLDSTOP) return;
  action[1] = flags | SA_NOCLDSTOP;
  call(SYS.rt_sigaction, SIG.SIGCHLD, action, 0, 8);
}
