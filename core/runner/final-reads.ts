/** Makes the final reads of a run, and again while a wrong state may yet become right. */
import type { Verdict } from "../checker.ts";
import { clients } from "../generator/threads.ts";
import { History } from "../history/history.ts";
import type { Nanos, NodeId, Op } from "../history/op.ts";
import type { Stage } from "../place.ts";
import { wait } from "../runtime/wait.ts";
import type { Driver } from "./driver.ts";
import type { Test } from "./interfaces.ts";
import { whyFinalIsLast } from "./load.ts";
import { redeliveryTime } from "./patience.ts";
import type { Healer } from "./recovery.ts";
import type { Store } from "./store/store.ts";

/** The share of a recovery's bound for which the final reads of a store wait. They need the rest for themselves. */
const AWAITING_LEADER = 3 / 4;
/** How often they are made at most. */
const MOST_PASSES = 3;

interface Setting {
  readonly stage: Pick<Stage<unknown>, "runtime" | "clocks">;
  readonly driver: Driver;
  readonly healer: Healer;
  readonly nodes: readonly NodeId[];
  /** The history so far. */
  readonly events: readonly Op[];
  now(): Nanos;
  check(history: History): readonly Verdict[];
  /** Lets thread 0 talk to the node at this position. */
  moveClientsTo(firstNode: number): void;
  isClosed(): boolean;
}

export class FinalReads {
  readonly #test: Test<unknown>;
  readonly #setting: Setting;

  constructor(test: Test<unknown>, setting: Setting) {
    this.#test = test;
    this.#setting = setting;
  }

  /** Nodes that are up may still lack a leader, or lose it again. So a key that no node has served is read anew. */
  async ofStore(store: Store): Promise<void> {
    const { events, healer, driver, now } = this.#setting;
    const deadline = now() + AWAITING_LEADER * healer.bound;
    if (store.readsNeedLeader) await store.awaitService(deadline);
    for (let pass = 1; ; pass++) {
      await driver.drain();
      const from = events.length;
      await this.ofAny(0);
      const outcomes = events.slice(from);
      if (pass === MOST_PASSES || !outcomes.some(isUnread(outcomes))) return;
      if (!(await store.awaitService(deadline))) return driver.drain();
    }
  }

  /** A wrong state is read again while callers may still be backing off, or a queue may still redeliver. */
  async ofAny(backoff: Nanos): Promise<void> {
    const { check, healer, now, stage } = this.#setting;
    const { workload } = this.#test;
    const began = now();
    const isResumable = whyFinalIsLast(workload) === undefined;
    if (backoff > 0 && !isResumable) await wait(stage.runtime, backoff);
    const isUnsettled = (some: readonly Op[]): boolean =>
      check(new History(some)).some(({ validity }) => validity !== "valid");
    await this.until(backoff > 0 && isResumable ? began + healer.bound : 0, isUnsettled);
    const redelivery = redeliveryTime(workload.redeliversAfter, stage.clocks?.());
    const isMissing = (some: readonly Op[]): boolean => {
      const anomalies = check(new History(some)).flatMap((verdict) => verdict.anomalies);
      return anomalies.length > 0 && anomalies.every(({ facts }) => facts?.quietNs !== undefined);
    };
    if (redelivery > 0) await this.#readAgain(began + redelivery, isMissing, now() - began);
  }

  async until(deadline: Nanos, isWrong: (events: readonly Op[]) => boolean): Promise<void> {
    const { now } = this.#setting;
    const began = now();
    await this.#readAll();
    await this.#readAgain(deadline, isWrong, now() - began);
  }

  /** While the state is wrong, it is read again, until a read begins after the deadline. The last reads `took` so long. */
  async #readAgain(deadline: Nanos, isWrong: (events: readonly Op[]) => boolean, took: Nanos): Promise<void> {
    const { events, isClosed, now, stage } = this.#setting;
    const isLate = (): boolean => (events.findLast(({ type }) => type === "invoke")?.time ?? 0) >= deadline;
    for (let lead = Math.round(0.9 * took); !isClosed() && !isLate() && isWrong(events.slice()); lead = 0) {
      await wait(stage.runtime, Math.max(0, deadline - lead - now()));
      await this.#readAll();
    }
  }

  /** With fewer threads than nodes, the threads move on to the next nodes and read again. */
  async #readAll(): Promise<void> {
    const { plan, workload } = this.#test;
    const { nodes, moveClientsTo } = this.#setting;
    const last = workload.probes === undefined ? 0 : nodes.length - 1;
    for (let first = 0; first <= last; first += plan.concurrency) {
      moveClientsTo(first);
      await this.#read();
    }
  }

  /** A case has reads of its own. */
  async #read(): Promise<void> {
    const { driver, events, isClosed } = this.#setting;
    const { plan, workload } = this.#test;
    if (workload.final !== undefined) await driver.phase(clients(workload.final));
    for (let pass = 0; workload.readBack && plan.exploredCase === undefined && !isClosed(); pass++) {
      const reads = workload.readBack(new History(events.slice()), pass);
      if (reads === undefined) return;
      await driver.phase(clients(reads));
    }
  }
}

/** Whether no operation on the key of an event has succeeded. */
function isUnread(outcomes: readonly Op[]): (event: Op) => boolean {
  const read = new Set(outcomes.filter(({ type }) => type === "ok").map(({ key }) => key));
  return ({ key }) => !read.has(key);
}
