/**
 * Wall clocks of nodes: jumps and drift, which reach all processes of a node and outlive them. Node programs follow a
 * file, and any process has its vDSO patched where that is possible. A fork inherits a patch, and a new program loses
 * it, so a node whose clock is wrong is searched for new processes all the while.
 */
import fs from "node:fs";
import { basename } from "node:path";
import { UNMOVED } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND, type Runtime, type Timer } from "../../../core/runtime/runtime.ts";
import { type InTurn, turns } from "../../turns.ts";
import type { NodeClocks } from "../machines.ts";
import type { PreloadedClock } from "./preloaded.ts";
import { ClockReaders } from "./readers.ts";
import { ProcessClock, vdsoOf, waitsByWallClock } from "./vdso.ts";

/** The interval between the small jumps that make up a drift. */
const STEP: Nanos = 20 * MILLISECOND;
const SEARCH_EVERY: Nanos = 100 * MILLISECOND;

interface Skew {
  /** Ahead of true time at `since`, by the tester's clock, and how much more with each nanosecond after it. */
  offset: Nanos;
  since: Nanos;
  growth: number;
  /** By process. */
  readonly clocks: Map<number, ProcessClock>;
  /** When the next search is due; never while one is in progress. */
  search: Nanos;
  /** Whether a Node program has been seen to follow its file. */
  isConfirmed?: boolean;
  /** Whether any process has been patched. */
  wasPatched?: boolean;
  readonly readers: ClockReaders;
  /** Why a process could not be patched. */
  failure?: string | undefined;
}

/** How clocks are moved, if not only by patching. */
interface Means {
  readonly preloaded?: ReadonlyMap<NodeId, PreloadedClock> | undefined;
  /** Why no process is to be patched. */
  readonly whyUnpatched?: string | undefined;
  /** A node that is dead or paused cannot report its time. */
  isRunning?(node: NodeId): boolean;
}

/** Moves the wall clocks of processes. Their monotonic clocks cannot be changed, and stay correct. */
export class ProcessClocks implements NodeClocks {
  readonly #runtime: Runtime;
  readonly #pids: (node: NodeId) => readonly number[];
  readonly #skews = new Map<NodeId, Skew>();
  readonly #turns = new Map<NodeId, InTurn>();
  readonly #means: Means;
  readonly #remarks = new Set<string>();
  #timer: Timer | undefined;
  #closed = false;

  constructor(runtime: Runtime, pids: (node: NodeId) => readonly number[], means: Means = {}) {
    this.#runtime = runtime;
    this.#pids = means.whyUnpatched === undefined ? pids : () => [];
    this.#means = means;
  }

  async jump(node: NodeId, by: Nanos): Promise<Json> {
    const skew = this.#skewOf(node);
    skew.offset += by;
    await this.#change(node, skew);
    return (await this.#follows(node, skew)) ? { offset: skew.offset } : UNMOVED;
  }

  async drift(node: NodeId, rate: number): Promise<Json> {
    const skew = this.#skewOf(node);
    skew.growth = rate - 1;
    await this.#change(node, skew);
    return (await this.#follows(node, skew)) ? { rate, clocks: "wall" } : UNMOVED;
  }

  async reset(node: NodeId): Promise<Json> {
    if (!this.#skews.has(node)) return { offset: 0 };
    const skew = this.#skewOf(node);
    const was = skew.offset;
    const wrong = isWrong(skew);
    const isMistimed = [...skew.clocks.keys()].some(waitsByWallClock);
    const isPreloaded = skew.isConfirmed === true || this.#means.preloaded?.get(node)?.isLoaded === true;
    const { missed, isUnread } = skew.readers.reach(isPreloaded);
    skew.offset = 0;
    skew.growth = 0;
    if (wrong) await this.#change(node, skew);
    return {
      was,
      ...(isMistimed && { isMistimed }),
      ...(missed.length > 0 && { missed: [...missed], isUnread }),
    };
  }

  /** As a Node program of the node reads it, or else as a process has it. A node that is down will start with it. */
  async offset(node: NodeId): Promise<Nanos> {
    const skew = this.#skewOf(node);
    if (!isWrong(skew)) return 0;
    const read = await this.#read(node, skew);
    if (read !== undefined) return read;
    if (!(await this.#follows(node, skew))) return 0;
    return [...skew.clocks.values()].flatMap((clock) => clock.offset() ?? [])[0] ?? skew.offset;
  }

  remarks(): readonly string[] {
    return [...this.#remarks];
  }

  async started(node: NodeId): Promise<void> {
    const skew = this.#skews.get(node);
    if (skew !== undefined && isWrong(skew)) await this.#apply(node, skew);
  }

  exclusively<T>(node: NodeId, work: () => Promise<T>): Promise<T> {
    const inTurn = this.#turns.get(node) ?? turns();
    this.#turns.set(node, inTurn);
    return inTurn(work);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    for (const skew of this.#skews.values()) for (const pid of skew.clocks.keys()) release(skew, pid);
  }

  #skewOf(node: NodeId): Skew {
    const skew: Skew = this.#skews.get(node) ?? {
      offset: 0,
      since: 0,
      growth: 0,
      clocks: new Map(),
      search: 0,
      readers: new ClockReaders(),
    };
    this.#skews.set(node, skew);
    this.#settle(skew);
    return skew;
  }

  async #change(node: NodeId, skew: Skew): Promise<void> {
    await Promise.all([
      this.#means.preloaded?.get(node)?.set(skew.offset, 1 + skew.growth),
      this.#apply(node, skew),
    ]);
  }

  async #read(node: NodeId, skew: Skew): Promise<Nanos | undefined> {
    const preloaded = this.#means.preloaded?.get(node);
    if (this.#closed || !preloaded?.isLoaded || this.#means.isRunning?.(node) === false) return undefined;
    const offset = await preloaded.read();
    skew.isConfirmed ||= offset !== undefined && offset !== 0;
    return offset;
  }

  /** Whether the node's clock follows. What does not follow goes into the remarks. */
  async #follows(node: NodeId, skew: Skew): Promise<boolean> {
    const isUnseen = !skew.wasPatched && this.#means.isRunning?.(node) === true;
    const reason =
      this.#means.whyUnpatched ?? skew.failure ?? (isUnseen ? "none of its processes was found" : undefined);
    if (reason === undefined) return true;
    if (skew.isConfirmed || (await this.#read(node, skew)) !== undefined) {
      this.#remarks.add(
        "clocks were moved for JavaScript, but not for TLS, addons or programs other than Node",
      );
      return true;
    }
    if (this.#means.isRunning?.(node) !== false)
      this.#remarks.add(
        `the clock of ${node} was not moved, since it runs no Node program that has kept NODE_OPTIONS; ${reason}`,
      );
    return false;
  }

  /** Known processes first: what they fork from then on is right, and what they forked before is found. */
  async #apply(node: NodeId, skew: Skew): Promise<void> {
    this.#set(skew);
    skew.search = Number.POSITIVE_INFINITY;
    this.#timer ??= this.#runtime.timer(STEP, () => this.#step());
    try {
      await this.exclusively(node, async () => {
        // One may fork while another is being stopped.
        for (let round = 0; round < 3 && (await this.#attachNew(node, skew)); round++);
      });
      skew.failure = undefined;
    } catch (error) {
      skew.failure = (error as Error).message;
      if (!this.#means.preloaded?.get(node)?.isLoaded) throw error;
    } finally {
      skew.search = this.#runtime.clock.monotonic() + SEARCH_EVERY;
    }
  }

  /** Returns whether there were any. */
  async #attachNew(node: NodeId, skew: Skew): Promise<boolean> {
    skew.readers.observe();
    for (const [pid, clock] of skew.clocks) if (clock.offset() === undefined) release(skew, pid);
    const unknown = this.#pids(node).filter((pid) => !skew.clocks.has(pid) && hasClock(pid));
    for (const pid of unknown) {
      const clock = await attach(pid, skew.offset);
      if (this.#closed) clock?.close();
      else if (clock !== undefined) {
        skew.clocks.set(pid, clock);
        skew.readers.add(pid, clock);
      }
      skew.wasPatched ||= clock !== undefined;
      this.#set(skew);
    }
    return unknown.length > 0;
  }

  /** Brings the offset to the present. */
  #settle(skew: Skew): void {
    const now = this.#runtime.clock.monotonic();
    skew.offset += Math.round((now - skew.since) * skew.growth);
    skew.since = now;
  }

  #set(skew: Skew): void {
    this.#settle(skew);
    for (const clock of skew.clocks.values()) clock.set(skew.offset);
  }

  #step(): void {
    const wrong = [...this.#skews].filter(([, skew]) => isWrong(skew));
    for (const [node, skew] of wrong) {
      // What a search misses, the next one finds.
      if (this.#runtime.clock.monotonic() >= skew.search) this.#apply(node, skew).catch(() => undefined);
      else if (skew.growth !== 0) this.#set(skew);
    }
    this.#timer = wrong.length > 0 ? this.#runtime.timer(STEP, () => this.#step()) : undefined;
  }
}

function isWrong({ offset, growth }: Skew): boolean {
  return offset !== 0 || growth !== 0;
}

function release({ clocks, readers }: Skew, pid: number): void {
  clocks.get(pid)?.close();
  clocks.delete(pid);
  readers.remove(pid);
}

/** Undefined if the process ends meanwhile. It may also lose a thread or become another program, once or twice. */
async function attach(pid: number, offset: Nanos): Promise<ProcessClock | undefined> {
  for (let attempt = 1; hasClock(pid); attempt++) {
    try {
      return await ProcessClock.attach(pid, offset);
    } catch (error) {
      if (attempt === 3 && hasClock(pid)) throw error;
    }
  }
  return undefined;
}

/** Not while a container's runtime is about to become the program, and not when the process has ended. */
function hasClock(pid: number): boolean {
  try {
    return !basename(fs.readlinkSync(`/proc/${pid}/exe`)).startsWith("runc") && vdsoOf(pid) !== undefined;
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}
