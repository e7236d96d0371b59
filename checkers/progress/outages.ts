/**
 * The one definition of an outage, for the checker `availability`, reports and tunings: it lasts until a request that
 * was sent since its start has succeeded, and no kind of operation is still unserved.
 */
import {
  type CoreIsolation,
  coreIsolationOf,
  type FaultSpan,
  faultSpans,
} from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { AWAIT_MAJORITY } from "../../core/history/minority.ts";
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { indexAt, Service, type Wait } from "./service.ts";
import { Shortfall, type Window, withoutOrdinaryFailures } from "./shortfall.ts";

/** Bounds that are further apart than both of these do not pass for one figure. */
const MAX_ERROR = { nanos: 500 * MILLISECOND, share: 0.25 };

export function isPrecise({ least, most }: Wait): boolean {
  return Number.isFinite(most) && most - least <= Math.max(MAX_ERROR.nanos, MAX_ERROR.share * most);
}

/** When the runner began to heal what the load has left broken; Infinity if it has not. */
export function endOfLoad({ nemesis }: History): Nanos {
  const healing = nemesis.find(({ f }) => ["heal-core", "heal-all", AWAIT_MAJORITY].includes(f));
  return healing?.time ?? Number.POSITIVE_INFINITY;
}

export class Outages {
  readonly #operations: readonly Operation[];
  readonly #service: Service;
  readonly #isolation: CoreIsolation | undefined;
  readonly #starts: readonly Nanos[];
  readonly #ofCluster: Shortfall;
  readonly #ofNodes: readonly Shortfall[];

  constructor(history: History) {
    this.#service = new Service(history);
    this.#isolation = coreIsolationOf(history);
    this.#starts = faultSpans(history).map(({ from }) => from);
    const operations = withoutOrdinaryFailures(history.client, this.#starts[0] ?? history.end);
    this.#operations = operations;
    this.#ofCluster = new Shortfall(operations);
    this.#ofNodes = [...groupBy(operations, ({ askedNode }) => askedNode ?? "")].map(
      ([, own]) => new Shortfall(own),
    );
  }

  /** The outage that begins at this time. While all is served, that is the time until the next success. */
  from(time: Nanos, window: Window = this.#windowOf({ from: time, until: time }, time)): Wait {
    return longest([this.#service.waitFrom(time), this.#ofCluster.since(time, window)]);
  }

  /**
   * The longest outage that a fault begins. If it took effect in steps, as on one victim after another, the cluster may
   * serve in between. It may also stop serving only later, as when a lease ends.
   */
  of(fault: FaultSpan): Wait {
    const { from, doneBy } = fault;
    const window = this.#windowOf(fault, doneBy);
    const steps = new Set([from, this.#service.worstMoment(from, doneBy), doneBy]);
    let worst = longest([...steps].map((step) => this.from(step, window)));
    const end = indexAt(this.#operations, Math.min(fault.until, this.#nextStart(doneBy)));
    let covered = from + worst.most;
    for (const operation of this.#operations.slice(indexAt(this.#operations, covered), end)) {
      const toExceed = Math.max(worst.most, MAX_ERROR.nanos);
      if (operation.invokeTime < covered || this.#ofCluster.waitOf(operation) <= toExceed) continue;
      const later = this.from(operation.invokeTime);
      if (later.least <= toExceed) continue;
      worst = later;
      covered = operation.invokeTime + later.most;
    }
    return worst;
  }

  /** From a fault's end until no node has an outage. While only a quorum is healed, the others get no chance. */
  recovery(fault: FaultSpan): Wait {
    const { until } = fault;
    const isolation = this.#isolation;
    const since =
      isolation !== undefined && until >= isolation.from ? Math.max(until, isolation.until) : until;
    const window = this.#windowOf(fault, since);
    const shortfalls = this.#ofNodes.map((node) => node.since(since, window));
    return longest([this.#service.waitEverywhereFrom(since), ...shortfalls]);
  }

  /** A kind that is first tried under a later fault says nothing about this one. */
  #windowOf({ from, until }: Pick<FaultSpan, "from" | "until">, since: Nanos): Window {
    return { usual: from, tried: Math.max(until, this.#nextStart(since)) };
  }

  #nextStart(time: Nanos): Nanos {
    return this.#starts.find((start) => start > time) ?? Number.POSITIVE_INFINITY;
  }
}

/** The first of the waits names the kind, unless another is clearly longer. */
function longest(waits: readonly Wait[]): Wait {
  const least = Math.max(...waits.map((each) => each.least));
  const { f } = waits.find((each) => each.most >= least) as Wait;
  return { least, most: Math.max(...waits.map((each) => each.most)), f };
}
