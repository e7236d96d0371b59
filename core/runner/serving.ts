/**
 * Repeats operations until each node serves them. Unlike the last probes, these calls are in the history, since final
 * reads follow them.
 */

import type { History } from "../history/history.ts";
import { CONTROL_STREAK, lateLimit, type Minority } from "../history/minority.ts";
import type { Call, Nanos, NodeId, Op } from "../history/op.ts";
import { isServed } from "../result/error-kinds.ts";
import { PATIENCE, Poll } from "../runtime/poll.ts";
import { type Runtime, SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { withAbsentErrors } from "../timeline/absences.ts";
import type { Probe } from "../workload.ts";

export interface Caller {
  readonly runtime: Runtime;
  readonly nodes: readonly NodeId[];
  /** The time of the history. */
  now(): Nanos;
  /** Resolves to the completion. */
  invoke(node: NodeId, call: Call): Promise<Op>;
  /** The same by a new client, while other calls may be pending. */
  invokeAside(node: NodeId, call: Call): Promise<Op>;
}

export interface Pair {
  readonly probe: Probe;
  readonly node: NodeId;
}

/** Calls in a row on one node, of all operations together: a driver may use the members by turns. */
const CALLS = 12;
const LONGEST_STREAK = 6;
const STREAK_AFTER_FAILURE = 20;
/** Fewer failures do not show that a node never serves an operation. */
const FEW = 3;
const RETRYING: Nanos = 15 * SECOND;
/** Above the serials of a load, and of a script that was made from one. */
const FIRST_SERIAL = 1_000_000;

export class Serving {
  readonly #caller: Caller;
  readonly #isPointless: () => Promise<boolean>;
  readonly #pairs: readonly Pair[];
  readonly #streak: number;
  #serial = FIRST_SERIAL;

  /**
   * It leaves out what a node has never served before the `fault`th event, though it was asked to. After each failure,
   * `isPointless` says whether to give up.
   */
  constructor(
    caller: Caller,
    probes: readonly Probe[],
    history: History,
    fault: number,
    isPointless: () => Promise<boolean>,
  ) {
    this.#isPointless = isPointless;
    this.#caller = caller;
    this.#streak = Math.min(LONGEST_STREAK, Math.ceil(CALLS / probes.length));
    this.#pairs = probes.flatMap((probe) =>
      caller.nodes.flatMap((node) => {
        const earlier = withAbsentErrors(history.byFunction(probe.f), history).filter(
          (each) => each.askedNode === node && each.completeIndex < fault,
        );
        return earlier.length >= FEW && !earlier.some(isServed) ? [] : [{ probe, node }];
      }),
    );
  }

  /** The first operation that a node does not serve by the deadline, if there is one. */
  async firstUnserved(minority: Minority, deadline: Nanos): Promise<Pair | undefined> {
    const limit = lateLimit(minority);
    for (const pair of this.#pairs) {
      if (await (minority.isReachable ? this.#servesSome(pair, deadline) : this.#servesAll(pair, deadline)))
        continue;
      if (await this.#isPointless()) return pair;
      let failures = 0;
      for (let i = 0; i < limit.calls && failures < limit.failures; i++)
        if (!(await this.#succeeds(pair, 1))) failures++;
      if (failures === limit.failures) return pair;
    }
    return undefined;
  }

  async #servesAll(pair: Pair, deadline: Nanos): Promise<boolean> {
    return (
      (await this.#succeeds(pair, this.#streak)) || this.#succeedsBy(pair, STREAK_AFTER_FAILURE, deadline)
    );
  }

  /** It takes more than one write for a replica to miss one. */
  async #servesSome(pair: Pair, deadline: Nanos): Promise<boolean> {
    return (await this.#succeedsBy(pair, 1, deadline)) && this.#succeedsBy(pair, 1, deadline);
  }

  /** Leaves a change for the replicas to follow. Writes may undo each other, so it takes the one with the most to say. */
  async change(deadline: Nanos): Promise<void> {
    const random = this.#caller.runtime.random.fork("change");
    const sizeOf = ({ probe }: Pair): number =>
      JSON.stringify(probe.draw?.(0, random.fork(0)) ?? null).length;
    const [write] = this.#pairs.filter(({ probe }) => !probe.isRead).sort((a, b) => sizeOf(b) - sizeOf(a));
    if (write !== undefined)
      await this.#succeedsBy(write, 1, Math.max(deadline, this.#caller.now() + RETRYING));
  }

  /** Shows whether the operation works without the fault, and on every node, as it does not where some are standbys. */
  async control(pair: Pair, deadline: Nanos): Promise<void> {
    if (!(await this.#succeedsBy(pair, CONTROL_STREAK, deadline))) return;
    for (const node of this.#caller.nodes)
      if (node !== pair.node) await this.#succeedsBy({ ...pair, node }, 1, deadline);
  }

  /** Tries again after growing pauses. */
  async #succeedsBy(pair: Pair, streak: number, deadline: Nanos): Promise<boolean> {
    const { runtime, now } = this.#caller;
    for (let pause = SECOND; !(await this.#succeeds(pair, streak)); pause *= 2) {
      if (now() >= deadline || (await this.#isPointless())) return false;
      await wait(runtime, Math.min(pause, deadline - now()));
    }
    return true;
  }

  async #succeeds({ probe, node }: Pair, streak: number): Promise<boolean> {
    const { runtime, invoke } = this.#caller;
    for (let i = 0; i < streak; i++) {
      const serial = this.#serial++;
      const drawn = probe.draw?.(serial, runtime.random.fork("serving").fork(serial));
      if (!isServed(await invoke(node, { f: probe.f, value: null, ...drawn }))) return false;
    }
    return true;
  }
}

/** Repeats an operation on the nodes of a store in turn, since only one of them may serve it. */
export class AnyNode {
  /** The node that has served last. It is asked first. */
  server: NodeId | undefined;
  readonly #caller: Caller;
  #serial = FIRST_SERIAL;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Resolves to whether one of `nodes` has served it. Calls that hang may still be pending then. */
  serves({ f, draw, spareKey }: Probe, nodes: readonly NodeId[], deadline: Nanos): Promise<boolean> {
    const { runtime, now, invokeAside } = this.#caller;
    const probe = async (asked: NodeId): Promise<boolean> => {
      const serial = this.#serial++;
      const drawn = draw?.(serial, runtime.random.fork("serving").fork(serial));
      const call = { f, value: null, ...drawn, ...(spareKey && { key: spareKey }) };
      const { type, node = asked } = await invokeAside(asked, call);
      if (type !== "ok" || !nodes.includes(node)) return false;
      this.server = node;
      return true;
    };
    return new Poll({
      deadline,
      patience: 2 * PATIENCE.least,
      nodes: () => new Set([...nodes.filter((node) => node === this.server), ...nodes]),
      probe,
      now,
      sleep: (time) => wait(runtime, time),
    }).run();
  }
}
