/** Wall clocks of members that are processes: jumps and drift, which outlive the process that they were done to. */
import fs from "node:fs";
import { basename } from "node:path";
import type { Clocks } from "../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime, type Timer } from "../../core/runtime/runtime.ts";
import { ProcessClock, vdsoOf } from "./vdso.ts";

/** A drift is many small jumps. */
const STEP: Nanos = 20 * MILLISECOND;

interface Skew {
  /** Ahead of true time at `since`, by the tester's clock, and how much more with each nanosecond after it. */
  offset: Nanos;
  since: Nanos;
  growth: number;
  /** Of the process that runs now, if any does. */
  clock: ProcessClock | undefined;
  /** The last attempt to take hold of one. */
  attached: Promise<void>;
}

/** Why clocks of processes cannot be moved on this machine; undefined if they can. */
export function lacksClocks(): string | undefined {
  if (process.platform !== "linux" || process.arch !== "x64")
    return "the clock of a process can be moved on Linux with x86-64 only";
  return vdsoOf(process.pid) === undefined ? "this kernel gives processes no vDSO (vdso=0)" : undefined;
}

/** The monotonic clocks stay true, whatever is asked for: what cannot be done to a process is not pretended. */
export class ProcessClocks implements Clocks {
  readonly #runtime: Runtime;
  readonly #pid: (node: NodeId) => number | undefined;
  readonly #skews = new Map<NodeId, Skew>();
  #timer: Timer | undefined;

  /** `pid` gives the process of a member, undefined while there is none. */
  constructor(runtime: Runtime, pid: (node: NodeId) => number | undefined) {
    this.#runtime = runtime;
    this.#pid = pid;
  }

  async jump(node: NodeId, by: Nanos): Promise<Json> {
    const skew = await this.#skewOf(node);
    this.#settle(skew);
    skew.offset += by;
    skew.clock?.set(skew.offset);
    return { offset: skew.clock?.offset() ?? skew.offset };
  }

  async drift(node: NodeId, rate: number): Promise<Json> {
    const skew = await this.#skewOf(node);
    this.#settle(skew);
    skew.growth = rate - 1;
    this.#timer ??= this.#runtime.timer(STEP, () => this.#step());
    return { rate, clocks: "wall" };
  }

  async reset(node: NodeId): Promise<Json> {
    const skew = this.#skews.get(node);
    if (skew === undefined) return { offset: 0 };
    this.#settle(skew);
    const was = skew.offset;
    skew.offset = 0;
    skew.growth = 0;
    skew.clock?.set(0);
    return { was };
  }

  async offset(node: NodeId): Promise<Nanos> {
    const skew = this.#skews.get(node);
    return skew?.clock?.offset() ?? skew?.offset ?? 0;
  }

  /** A member runs as a new process. Resolves when its clock goes as that of the one before it did. */
  async started(node: NodeId): Promise<void> {
    const skew = this.#skews.get(node);
    if (skew === undefined) return;
    release(skew);
    if (skew.offset !== 0 || skew.growth !== 0) await this.#attach(node, skew);
  }

  close(): void {
    this.#timer?.cancel();
    for (const skew of this.#skews.values()) release(skew);
  }

  async #skewOf(node: NodeId): Promise<Skew> {
    let skew = this.#skews.get(node);
    if (skew === undefined) {
      skew = {
        offset: 0,
        since: this.#runtime.clock.monotonic(),
        growth: 0,
        clock: undefined,
        attached: Promise.resolve(),
      };
      this.#skews.set(node, skew);
    }
    await this.#attach(node, skew);
    return skew;
  }

  /**
   * Takes hold of the clock of the process that runs now, unless it ends meanwhile. One attempt after the other: each
   * stops the process and lets it go, and has to know whether it was stopped before.
   */
  #attach(node: NodeId, skew: Skew): Promise<void> {
    const attached = skew.attached.then(() => this.#take(node, skew));
    skew.attached = attached.catch(() => undefined);
    return attached;
  }

  async #take(node: NodeId, skew: Skew): Promise<void> {
    const pid = this.#pid(node);
    while (pid !== undefined && skew.clock === undefined && this.#pid(node) === pid) {
      if (isMember(pid))
        try {
          const clock = await ProcessClock.attach(pid);
          if (this.#pid(node) !== pid) return clock.close();
          skew.clock = clock;
          this.#settle(skew);
          return clock.set(skew.offset);
        } catch (error) {
          if (isMember(pid)) throw error;
        }
      await new Promise<void>((resolve) => this.#runtime.timer(MILLISECOND, resolve));
    }
  }

  /** Brings the offset to the present. */
  #settle(skew: Skew): void {
    const now = this.#runtime.clock.monotonic();
    skew.offset += Math.round((now - skew.since) * skew.growth);
    skew.since = now;
  }

  #step(): void {
    let drifting = false;
    for (const skew of this.#skews.values()) {
      if (skew.growth === 0) continue;
      drifting = true;
      this.#settle(skew);
      skew.clock?.set(skew.offset);
    }
    this.#timer = drifting ? this.#runtime.timer(STEP, () => this.#step()) : undefined;
  }
}

function release(skew: Skew): void {
  skew.clock?.close();
  skew.clock = undefined;
}

/** Programs that become the member, whose page of code is another. */
const FORERUNNERS = /^(?:(?:env|nsenter)$|runc)/;

/** Whether a process runs its own program: not yet while another becomes it, and not any more when it has ended. */
function isMember(pid: number): boolean {
  try {
    const program = basename(fs.readlinkSync(`/proc/${pid}/exe`));
    return !FORERUNNERS.test(program) && vdsoOf(pid) !== undefined;
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}
