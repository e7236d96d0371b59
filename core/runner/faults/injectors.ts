/** The injectors of a run's faults. Spans of one fault that overlap have an injector each. */

import { allUnfinished, type Fault, type Injector, NotInjectedError, type Unfinished } from "../../fault.ts";
import { declaring } from "../../history/declared.ts";
import { faultCall, spanNumberOf } from "../../history/fault-call.ts";
import { announcingCompaction } from "../../history/fault-compactions.ts";
import { type Call, type Json, NEMESIS, type Op } from "../../history/op.ts";
import type { FaultSummary } from "../../result.ts";
import { sumOf } from "../../statistics.ts";

interface Opened {
  readonly fault: Fault;
  /** By the number of their span. */
  readonly injectors: Map<number, Injector>;
  starts: number;
  failures: number;
}

export class Injectors {
  readonly #opened = new Map<string, Opened>();
  readonly #open: (fault: Fault) => Injector;
  readonly #hasExactCalls: boolean;

  /**
   * A script that `hasExactCalls`, such as a shrunk script, says when each span ends. So the stages within that time count,
   * and a fix can be confirmed with the script. Its verdict still names what did not finish.
   */
  constructor(faults: readonly Fault[], open: (fault: Fault) => Injector, hasExactCalls = false) {
    this.#hasExactCalls = hasExactCalls;
    this.#open = open;
    for (const fault of faults) this.add(fault);
  }

  add(fault: Fault): void {
    const injectors = new Map([[0, this.#open(fault)]]);
    this.#opened.set(fault.name, { fault, injectors, starts: 0, failures: 0 });
  }

  get all(): Injector[] {
    return [...this.#opened.values()].flatMap(({ injectors }) => [...injectors.values()]);
  }

  /** The names of the faults that have been started. */
  get started(): string[] {
    return [...this.#opened].flatMap(([name, { starts }]) => (starts > 0 ? name : []));
  }

  /** With a `span`, only the hits of the spans that have had this number. */
  hitsOf(name: string, span?: number): number {
    const all = sumOf(this.#injectorsOf(name, span).map((each) => each.hits()));
    const { hits = 0, isOneSpan } = this.unfinishedOf(name, span) ?? {};
    return isOneSpan && this.#hasExactCalls ? all : Math.max(0, all - hits);
  }

  unfinishedOf(name: string, span?: number): Unfinished | undefined {
    return allUnfinished(this.#injectorsOf(name, span).map((each) => each.unfinished?.()));
  }

  #injectorsOf(name: string, span: number | undefined): Injector[] {
    const injectors = [...(this.#opened.get(name)?.injectors ?? [])];
    return injectors.flatMap(([number, each]) => (number === (span ?? number) ? each : []));
  }

  /** Whether the fault's active injection is known to have had no effect so far. */
  isIneffective(name: string): boolean {
    return this.#opened.get(name)?.injectors.get(0)?.isIneffective?.() === true;
  }

  /** A heal that names no span ends all. */
  async invoke({ f, value }: Call): Promise<Json> {
    const { verb, fault: name } = faultCall(f);
    const opened = this.#opened.get(name || verb);
    if (opened === undefined) throw new Error(`no fault has the function ${f}`);
    const { fault, injectors } = opened;
    const span = spanNumberOf(value);
    if (verb === "heal" && span === undefined)
      for (const [number, other] of injectors) if (number > 0) await other.heal();
    const injector = injectors.get(span ?? 0) ?? this.#open(fault);
    injectors.set(span ?? 0, injector);
    if (verb === "start") opened.starts++;
    try {
      return await injector.invoke(f, value);
    } catch (error) {
      if (verb === "start" && error instanceof NotInjectedError) opened.failures++;
      throw error;
    }
  }

  /**
   * Adds to an event what its fault has declared, since checkers have only the history. An invocation announces that the
   * fault may compact the store, and the completion of a start has the fault's effect.
   */
  announced(event: Op): Op {
    if (event.process !== NEMESIS) return event;
    const { verb, fault: name } = faultCall(event.f);
    const fault = this.#opened.get(name)?.fault;
    if (fault === undefined || verb === "heal") return event;
    if (event.type === "invoke" && fault.needs.includes("admin"))
      return { ...event, value: announcingCompaction(event.value) };
    if (event.type === "invoke" || verb !== "start") return event;
    return { ...event, value: declaring(fault, event.value) };
  }

  /** The errors come from the history's `events`, which are free of secrets. */
  summaries(events: readonly Op[]): FaultSummary[] {
    const errors = events.filter(({ process, type }) => process === NEMESIS && type === "info");
    return [...this.#opened].map(([name, { fault, injectors, starts, failures: failed }]) => {
      const idle = sumOf([...injectors.values()].map((each) => each.idle()));
      const hits = this.hitsOf(name);
      const summary = {
        fault: name,
        colour: fault.colour,
        starts: starts - idle - failed,
        hits,
      };
      const first = errors.find(({ f }) => f === `start-${name}` || (hits === 0 && f === `heal-${name}`));
      const [late] = [...injectors.values()].flatMap((each) => (hits === 0 && each.lateError?.()) || []);
      const [error] = (late ?? (first?.type === "info" ? first.error : "")).trim().split("\n", 1);
      const unfinished = this.unfinishedOf(name)?.progress;
      return {
        ...summary,
        ...(unfinished && { unfinished }),
        ...(idle > 0 && { idle }),
        ...(failed > 0 && { failed }),
        ...(error && { error }),
      };
    });
  }
}
