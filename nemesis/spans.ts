/**
 * Most faults are spans: something breaks, stays broken for a while, and is healed. A span fault says only what it
 * draws and how it breaks and heals; bookkeeping, evidence and the guaranteed heal are here.
 */

import { linksOf } from "../core/cluster/abilities.ts";
import type { Ability, Cluster, LinkFault } from "../core/cluster.ts";
import {
  allUnfinished,
  BrokenFaultError,
  type Calls,
  type Fault,
  type Injector,
  type Moment,
  NotInjectedError,
  type Unfinished,
} from "../core/fault.ts";
import type { Fields } from "../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../core/history/op.ts";
import { withoutObserver } from "../core/plan/services.ts";
import { beginUse, type Use } from "../core/runner/faults/unused.ts";
import { describeError } from "../core/runner/worker.ts";
import type { Random } from "../core/runtime/random.ts";
import { type Runtime, SECOND } from "../core/runtime/runtime.ts";
import { UsageError } from "../core/usage-error.ts";
import { type Spans, spanSchedule } from "./span-schedule.ts";

/** An injected fault that is not healed yet. */
export interface Damage {
  /** What was done to which nodes. It becomes the value of the start's completion in the history. */
  readonly evidence: { readonly [field: string]: Json };
  /** Returns the visible effects so far, if they are known before the heal, which a script may omit. */
  hits?(): number;
  /**
   * For a fault without `hits`: whether it is known to have had no effect so far.
   *
   * @hidden
   */
  isIneffective?(): boolean;
  /**
   * For a fault with several stages: how far it has come, unless it has finished.
   *
   * @hidden
   */
  progress?(): string | undefined;
  /** Heals the fault. If it rejects, it is called again later, until it succeeds. */
  heal(): Promise<Healed>;
}
/** What an injection did, known when it is healed. */
export interface Healed {
  readonly evidence: { readonly [field: string]: Json };
  /** The number of visible effects since the start; 0 if the fault broke nothing. */
  readonly hits: number;
  /** True if the fault waited for an event that never occurred, and did nothing. */
  readonly idle?: boolean;
}

/** How long a start waits for its event. */
const PATIENCE: Nanos = 60 * SECOND;

/** The argument of {@link spanFault}. */
export interface SpanFault
  extends Spans,
    Pick<Fault, "destructive" | "effect" | "isGraceful" | "provokedBy" | "awaits"> {
  readonly summary: string;
  readonly needs: readonly Ability[];
  readonly colour: string;
  /** The fewest nodes with which the fault can take effect; 1 by default. */
  readonly leastNodes?: number;
  /**
   * Injects the fault. If it rejects, the nemesis records an `info`, and the run continues. For a wrong `value`, it
   * rejects with `UsageError`, which ends the run with that message.
   */
  begin(
    cluster: Cluster<unknown>,
    value: { readonly [field: string]: Json },
    random: Random,
    runtime: Runtime,
    calls: Calls | undefined,
  ): Promise<Damage>;
  /** Runs after the load and the last heal. Recovery is checked once it has resolved. */
  settle?(cluster: Cluster<unknown>, runtime: Runtime): Promise<void>;
}

/**
 * Makes a {@link Fault} that breaks something, leaves it broken for a while, and heals it. The schedule, the record in
 * the history and the final heal come with it.
 *
 * @example
 * const freeze = spanFault({
 *   name: "freeze",
 *   summary: "Pauses some nodes.",
 *   needs: ["processes"],
 *   effect: "paused",
 *   colour: "#6a9fb5",
 *   draw: (random, options) => ({ target: drawTarget(random, options, ["one", "leaders"]) }),
 *   async begin(cluster, { target }, random) {
 *     const nodes = await resolveTarget(String(target), cluster, random);
 *     for (const node of nodes) await cluster.can.processes?.pause(node);
 *     const heal = async () => {
 *       for (const node of nodes) await cluster.can.processes?.resume(node);
 *       return { evidence: {}, hits: nodes.length };
 *     };
 *     return { evidence: { nodes }, heal };
 *   },
 * });
 */
export function spanFault(spec: SpanFault): Fault {
  return {
    name: spec.name,
    summary: spec.summary,
    needs: spec.needs,
    colour: spec.colour,
    leastNodes: spec.leastNodes ?? 1,
    destructive: spec.destructive ?? false,
    effect: spec.effect,
    isGraceful: spec.isGraceful,
    provokedBy: spec.provokedBy,
    awaits: spec.awaits,
    schedule: (options) => spanSchedule(spec, withoutObserver(options, options.target)),
    open: (cluster, runtime, calls) => new SpanInjector(spec, cluster, runtime, calls),
  };
}

class SpanInjector implements Injector {
  readonly #spec: SpanFault;
  readonly #cluster: Cluster<unknown>;
  readonly #runtime: Runtime;
  readonly #calls: Calls | undefined;
  #damage: Damage | undefined;
  #use: Use | undefined;
  #hits = 0;
  #idle = 0;
  /** Of the injections that were healed. */
  #unfinished: Unfinished | undefined;

  constructor(spec: SpanFault, cluster: Cluster<unknown>, runtime: Runtime, calls: Calls | undefined) {
    this.#calls = calls;
    this.#spec = spec;
    this.#cluster = cluster;
    this.#runtime = runtime;
  }

  async invoke(f: string, value: Json): Promise<Json> {
    if (f === `heal-${this.#spec.name}`) return this.heal();
    await this.heal();
    const { after, ...fields } = (value ?? {}) as Fields;
    if (after !== undefined)
      await awaitMoment(after as unknown as Moment, this.#cluster, this.#runtime, this.#calls);
    const random = this.#runtime.random.fork(this.#spec.name).fork(Number(fields.round ?? 0));
    const cluster = withoutObserver(this.#cluster, JSON.stringify(Object.values(fields)));
    this.#use = beginUse(this.#runtime, this.#spec.name, fields);
    // The service that a target names has been chosen before the fault sees its value.
    if (cluster.services?.some(({ name }) => name === fields.target)) this.#use.read.add("target");
    this.#damage = await this.#spec.begin(cluster, this.#use.value, random, this.#runtime, this.#calls);
    this.#runtime.trace("fault-start", { fault: this.#spec.name, ...this.#damage.evidence });
    return this.#damage.evidence;
  }

  settle(): Promise<void> | undefined {
    return this.#spec.settle?.(this.#cluster, this.#runtime);
  }

  async heal(): Promise<Json> {
    const damage = this.#damage;
    if (damage === undefined) return null;
    const healed = await damage.heal();
    const { hits } = healed;
    this.#damage = undefined;
    if (typeof hits !== "number")
      throw new UsageError(`fault ${this.#spec.name}: its heal returned no hits; return { evidence, hits }`);
    this.#hits += hits;
    if (this.#use) this.#use.isEffective = hits > 0;
    const progress = damage.progress?.();
    if (progress !== undefined)
      this.#unfinished = allUnfinished([this.#unfinished, { hits, progress, isOneSpan: true }]);
    if (healed.idle) this.#idle++;
    this.#runtime.trace("fault-heal", { fault: this.#spec.name });
    return { ...healed.evidence, ...(progress !== undefined && { unfinished: progress }), hits };
  }

  hits(): number {
    return this.#hits + (this.#damage?.hits?.() ?? 0);
  }

  unfinished(): Unfinished | undefined {
    const progress = this.#damage?.progress?.();
    if (progress === undefined) return this.#unfinished;
    return allUnfinished([this.#unfinished, { hits: this.hits() - this.#hits, progress, isOneSpan: true }]);
  }

  isIneffective(): boolean {
    if (this.#damage?.progress?.() !== undefined) return true;
    return this.#damage?.isIneffective?.() ?? this.#damage?.hits?.() === 0;
  }

  idle(): number {
    return this.#idle;
  }
}

/** Resolves when the event occurs. If the nodes do not report such events, it resolves at once. */
export function awaitMoment(
  { event, node, f }: Moment,
  cluster: Cluster<unknown>,
  runtime: Runtime,
  calls: Calls | undefined,
): Promise<void> {
  const events = calls?.kinds?.includes(event) ? calls : cluster.can.events;
  if (events === undefined || events.kinds?.includes(event) === false) return Promise.resolve();
  return new Promise((resolve, reject) => {
    const unsubscribe = events.subscribe([event], (heard) => {
      if (node !== undefined && heard.node !== node) return;
      if (f !== undefined && heard.detail.f !== f) return;
      unsubscribe();
      timer.cancel();
      resolve();
    });
    const timer = runtime.timer(PATIENCE, () => {
      unsubscribe();
      reject(
        new Error(
          `${node === undefined ? "no node reported" : `${node} did not report`} ${event} within ${PATIENCE / SECOND} seconds`,
        ),
      );
    });
  });
}

/**
 * Starts the background work of an active fault. The returned function stops it, resolves when it has ended, and
 * rejects if it has failed at any time.
 */
export function goOn(work: (over: () => boolean) => Promise<void>): () => Promise<void> {
  let over = false;
  const done = work(() => over).catch((error: unknown) => {
    // What could not be injected needs no heal.
    if (error instanceof NotInjectedError) return;
    throw error instanceof UsageError ? error : new BrokenFaultError(describeError(error), { cause: error });
  });
  done.catch(() => undefined);
  return () => {
    over = true;
    return done;
  };
}

/** The positions of the counted events that a fault hits. A script may give one number, or none for the first event. */
export function nthOf({ nth = 1 }: Fields): number[] {
  return [nth].flat().map(Number);
}

/** Sum of all counters. */
export function total(counters: { readonly [effect: string]: number }): number {
  let sum = 0;
  for (const count of Object.values(counters)) sum += count;
  return sum;
}

/** Whether the counters are known, and have counted nothing. */
export function isNone(counters: { readonly [effect: string]: number } | undefined): boolean {
  return counters !== undefined && total(counters) === 0;
}

/** Injects `fault` into the links between `pairs`. Its effects are those that the links have counted. */
export async function damageLinks(
  cluster: Cluster<unknown>,
  pairs: readonly (readonly [NodeId, NodeId])[],
  fault: LinkFault,
  evidence: Fields,
): Promise<Damage> {
  const handle = await linksOf(cluster).inject(pairs, fault);
  const heal = async (): Promise<Healed> => {
    const effects = await handle.heal();
    return { evidence: effects, hits: total(effects) };
  };
  return { evidence, heal, isIneffective: () => isNone(handle.effects?.()) };
}
