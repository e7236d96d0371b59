/**
 * Real time, less the stretches in which the tester stood still: it was suspended, or the machine gave it no CPU. Every
 * message passes through the tester, so nodes cannot be blamed for that time, by a timeout or in a latency.
 */
import { hrtime } from "node:process";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { type Clock, MILLISECOND, type Runtime, type Timer } from "../../../core/runtime/runtime.ts";

/** The clock is read at least this often, unless the tester stands still. */
const HEARTBEAT_MS = 10;
/** At most this much of a gap between two readings counts. */
const GAP: Nanos = 40 * MILLISECOND;
/** After a gap so long, timeouts inside nodes may have expired. */
const STALL: Nanos = 250 * MILLISECOND;
/** Node's timers overflow beyond. */
const LONGEST_MS = 0x7fff_ffff;

export class StallFreeRuntime implements Runtime {
  readonly clock: Clock;
  readonly random: Random;
  readonly events: ClusterEvent[] = [];
  lastStall: Nanos = Number.NEGATIVE_INFINITY;
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #heartbeat = setInterval(() => this.#advance(), HEARTBEAT_MS);
  #real = hrtime.bigint();
  #elapsed: Nanos = 0;
  #shown: Nanos = 0;
  /** While a timer's body runs, the clock shows its deadline: Node's timers are late, which would lower the rate. */
  #isHeld = false;
  #isStopped = false;

  constructor(seed: number) {
    const began = Date.now();
    const monotonic = (): Nanos => {
      if (!this.#isHeld) this.#shown = this.#advance();
      return this.#shown;
    };
    this.clock = { monotonic, wall: () => began * MILLISECOND + monotonic() };
    this.random = seededRandom(seed);
    this.traceAt("tester", "began", { wall: began });
  }

  timer(delay: Nanos, body: () => void): Timer {
    const deadline = this.clock.monotonic() + delay;
    let handle: NodeJS.Timeout | undefined;
    const cancel = (): void => {
      clearTimeout(handle);
      if (handle !== undefined) this.#timers.delete(handle);
    };
    const arm = (): void => {
      if (this.#isStopped) return;
      handle = setTimeout(
        fire,
        Math.min(LONGEST_MS, Math.max(0, Math.ceil((deadline - this.#advance()) / MILLISECOND))),
      );
      this.#timers.add(handle);
    };
    const fire = (): void => {
      cancel();
      if (this.#advance() < deadline) arm();
      else this.#runAt(deadline, body);
    };
    arm();
    return { cancel };
  }

  defer(body: () => void): void {
    queueMicrotask(body);
  }

  trace(kind: string, detail: { readonly [field: string]: Json } = {}): void {
    this.traceAt("tester", kind, detail);
  }

  traceAt(node: string, kind: string, detail: { readonly [field: string]: Json } = {}): void {
    this.events.push({ time: this.clock.monotonic(), node, kind, detail });
  }

  /** No timer fires from now on. */
  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#heartbeat);
    for (const handle of this.#timers) clearTimeout(handle);
  }

  #runAt(deadline: Nanos, body: () => void): void {
    this.#shown = Math.max(this.#shown, Math.round(deadline));
    this.#isHeld = true;
    try {
      body();
    } finally {
      this.#isHeld = false;
    }
  }

  #advance(): Nanos {
    const real = hrtime.bigint();
    const gap = Number(real - this.#real);
    this.#real = real;
    this.#elapsed += Math.min(gap, GAP);
    if (gap >= STALL) {
      this.lastStall = this.#elapsed;
      this.events.push({
        time: this.#elapsed,
        node: "tester",
        kind: "stalled",
        detail: { ms: Math.round(gap / MILLISECOND) },
      });
    }
    return this.#elapsed;
  }
}
