/**
 * How long a system served only some kinds of operation. A success proves little while another kind still fails: a
 * node without a leader may answer a stale read. The history alone shows which kinds those are, whatever their names.
 */
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { quantile } from "../../core/statistics.ts";
import { indexAt, isServed, Service, type Wait } from "./service.ts";

/** A request was held up if it took this many times the p90 latency of the `RECENT` successes of its kind. */
const HELD_UP = 3;
const RECENT = 100;
/** If this share of a kind's requests fails without a fault, those errors are answers, such as a failed comparison. */
const ORDINARY = 0.1;

interface Kind {
  readonly requests: readonly Operation[];
  readonly successes: readonly Operation[];
  readonly service: Service;
}

export interface Window {
  /** The usual latencies are those before this time. */
  readonly usual: Nanos;
  /** A kind is waited for if it is tried before this time, and ever succeeds. */
  readonly tried: Nanos;
}

export class Shortfall {
  readonly #operations: readonly Operation[];
  readonly #service: Service;
  readonly #kinds = new Map<string, Kind>();

  /** `operations` are in the order of their invocations. */
  constructor(operations: readonly Operation[]) {
    this.#operations = operations;
    this.#service = new Service({ client: operations });
    for (const [f, requests] of groupBy(operations, ({ f }) => f)) {
      const successes = requests.filter(({ type }) => type === "ok");
      this.#kinds.set(f, { requests, successes, service: new Service({ client: requests }) });
    }
  }

  /**
   * The time from `from` for which some kind was seen to be unserved. Only a request that failed or was held up shows
   * that, and only until it ended, so nobody waits for the next request of a rare kind.
   */
  since(from: Nanos, window: Window): Wait {
    const back = new Map([...this.#kinds].map(([f, { service }]) => [f, service.after(from)]));
    const backAt = (f: string): Nanos => back.get(f) as Nanos;
    const { unserved, ofLaggards } = this.#unserved(from, window, backAt);
    const interrupted = [...new Set(unserved.map(({ f }) => f))].map(backAt);
    let wait: Wait = { least: 0, most: 0 };
    for (const operation of unserved) {
      const { f, type, invokeTime, completeTime } = operation;
      // A lost request may time out long after the kinds that failed with it are back.
      const rivals = type === "ok" ? [backAt(f)] : interrupted.filter((time) => time > invokeTime);
      const end = Math.min(...rivals, this.#service.after(completeTime));
      // An error that may be an answer, such as "sold out", proves no outage.
      const shown = type === "ok" ? Math.min(end, completeTime) : isServed(operation) ? from : invokeTime;
      const seen = ofLaggards.has(operation) ? from : shown;
      const most = Math.max(wait.most, end - from);
      wait = seen - from > wait.least ? { least: seen - from, most, f } : { ...wait, most };
    }
    const { least = 0 } = this.#kinds.get(wait.f ?? "")?.service.waitFrom(from) ?? {};
    return { ...wait, least: Math.min(wait.least, least) };
  }

  /** How long it takes until a request of this one's kind succeeds that was sent no earlier. */
  waitOf({ f, invokeTime }: Operation): Nanos {
    return (this.#kinds.get(f)?.service.after(invokeTime) ?? invokeTime) - invokeTime;
  }

  /**
   * The requests that failed or were held up before their kind was back, except on a node that lags behind the others.
   * `ofLaggards` are those whose node turned out to lag only afterwards, as a dead one does. They prove nothing.
   */
  #unserved(
    from: Nanos,
    window: Window,
    backAt: (f: string) => Nanos,
  ): { readonly unserved: readonly Operation[]; readonly ofLaggards: ReadonlySet<Operation> } {
    const patience = this.#patience(from, window);
    const end = indexAt(this.#operations, Math.max(from, ...[...patience.keys()].map(backAt)));
    /** By node, the kinds whose last request it did not serve. */
    const failing = new Map<NodeId | undefined, Set<string>>();
    /** By node, its unserved requests since it last served any. */
    const streaks = new Map<NodeId | undefined, Operation[]>();
    const [unserved, ofLaggards] = [[] as Operation[], new Set<Operation>()];
    for (let i = indexAt(this.#operations, from); i < end; i++) {
      const operation = this.#operations[i] as Operation;
      const { f, askedNode: node, type, invokeTime, completeTime } = operation;
      const longest = patience.get(f);
      if (longest === undefined) continue;
      const kinds = failing.get(node) ?? new Set<string>();
      failing.set(node, kinds);
      if (type === "ok" && completeTime - invokeTime <= longest) {
        kinds.delete(f);
        streaks.delete(node);
        continue;
      }
      kinds.add(f);
      const streak = streaks.get(node) ?? [];
      streaks.set(node, streak);
      if ([...kinds].every((each) => invokeTime < backAt(each))) {
        unserved.push(operation);
        streak.push(operation);
      } else for (const each of streak.splice(0)) ofLaggards.add(each);
    }
    return { unserved, ofLaggards };
  }

  /** For each kind that is waited for, the longest latency that is usual. */
  #patience(from: Nanos, { usual, tried }: Window): ReadonlyMap<string, Nanos> {
    const patience = new Map<string, Nanos>();
    for (const [f, { requests, successes }] of this.#kinds) {
      if (successes.length === 0 || indexAt(requests, from) >= indexAt(requests, tried)) continue;
      const before = indexAt(successes, usual);
      const recent = successes
        .slice(Math.max(0, before - RECENT), before)
        .filter(({ completeTime }) => completeTime <= usual);
      const latencies = (recent.length > 0 ? recent : successes.slice(0, RECENT)).map(
        ({ invokeTime, completeTime }) => completeTime - invokeTime,
      );
      patience.set(f, HELD_UP * quantile(latencies, 0.9));
    }
    return patience;
  }
}

/** Leaves out the failures that are answers. They are learned before `firstFault`, from nodes that serve the kind. */
export function withoutOrdinaryFailures(
  operations: readonly Operation[],
  firstFault: Nanos,
): readonly Operation[] {
  const answerOf = ({ f, error }: Operation): string => `${f} ${error}`;
  const calm = operations.slice(0, indexAt(operations, firstFault));
  const ordinary = new Set<string>();
  for (const [, requests] of groupBy(calm, ({ f }) => f)) {
    const served = [...groupBy(requests, ({ askedNode }) => askedNode ?? "")].flatMap(([, own]) => {
      const first = own.findIndex(({ type }) => type === "ok");
      return first < 0 ? [] : own.slice(first);
    });
    const failed = served.filter(
      (each) => each.type === "fail" && each.completeTime < firstFault && isServed(each),
    );
    if (failed.length >= ORDINARY * served.length) for (const each of failed) ordinary.add(answerOf(each));
  }
  return operations.filter((each) => each.type !== "fail" || !ordinary.has(answerOf(each)));
}
