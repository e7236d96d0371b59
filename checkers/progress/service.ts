/**
 * When a system served: for any moment, how long somebody who asked then would have waited.
 *
 * One number for failures that look different to clients. Whether requests hang, time out or are refused, service is
 * back when an operation that was asked for later than the moment has succeeded.
 */

import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { classify } from "../../core/result/error-kinds.ts";
import { lowerBound } from "../bisect.ts";

/** The bounds on a time without service. They differ by a stretch at its end in which nobody asked. */
export interface Wait {
  /** Until the last sign that requests were not served. */
  readonly least: Nanos;
  /** Until they were seen to be served; infinite if they never were. */
  readonly most: Nanos;
  /** The kind of operation that was unserved, if others were served. */
  readonly f?: string | undefined;
}

/** Errors that say something of the store or the way to it, and nothing of the request. */
const UNSERVED = /^(?:UNAVAILABLE|DEADLINE_EXCEEDED|CANCELLED|RESOURCE_EXHAUSTED)\b/;

/** A definite refusal of the request counts as served, but an unknown outcome does not. */
export function isServed({ type, error }: Operation): boolean {
  if (type !== "fail") return type === "ok";
  // A read is `fail` after any error, and so is a write that was never sent.
  return !UNSERVED.test(error) && ["refusal", "other"].includes(classify({ type, error }, true).kind);
}

/** Operations that succeeded, by invocation. */
interface Served {
  readonly asked: Nanos[];
  /** For each, the earliest answer to it or to any that was asked for later. */
  readonly answered: Nanos[];
}

export class Service {
  /** Those of each node. */
  readonly #requests: readonly (readonly Operation[])[];
  readonly #all: Served;
  readonly #byNode = new Map<NodeId, Served>();

  constructor({ client }: Pick<History, "client">) {
    this.#requests = [...groupBy(client, ({ askedNode }) => askedNode ?? "").values()];
    this.#all = { asked: [], answered: [] };
    for (const { type, askedNode: node, invokeTime, completeTime } of client) {
      if (type !== "ok") continue;
      let own = node === undefined ? undefined : this.#byNode.get(node);
      if (own === undefined && node !== undefined) {
        own = { asked: [], answered: [] };
        this.#byNode.set(node, own);
      }
      for (const served of own === undefined ? [this.#all] : [this.#all, own]) {
        served.asked.push(invokeTime);
        served.answered.push(completeTime);
      }
    }
    for (const { answered } of [this.#all, ...this.#byNode.values()])
      for (let i = answered.length - 2; i >= 0; i--)
        answered[i] = Math.min(answered[i] as Nanos, answered[i + 1] as Nanos);
  }

  /** When the first operation that was asked for at `time` or later had succeeded; Infinity if none did. */
  after(time: Nanos): Nanos {
    return first(this.#all, time);
  }

  /** How long nothing at all was served from `time` on. */
  waitFrom(time: Nanos): Wait {
    const back = this.after(time);
    const signs = this.#requests.flatMap((own) => {
      const [first, end] = [indexAt(own, time), indexAt(own, back + 1)];
      let served = first;
      while (served < end && own[served]?.type !== "ok") served++;
      // A node that still fails afterwards, as a dead one does, says nothing of the others.
      if (Number.isFinite(back) && own[served]?.type !== "ok") return [];
      const unserved = Math.max(time, own[served - 1]?.invokeTime ?? time);
      const sent = own[served]?.invokeTime ?? back;
      // A request that had to wait itself shows that the outage was not over when it was sent.
      return sent < back && back - sent >= sent - unserved ? back : unserved;
    });
    const last = Number.isFinite(back) ? Math.max(...signs) : Math.min(...signs);
    return { least: signs.length === 0 ? 0 : last - time, most: back - time };
  }

  /** The moment between `from` and `until` at which a request would have waited longest. */
  worstMoment(from: Nanos, until: Nanos): Nanos {
    const { asked } = this.#all;
    let worst = from;
    // Whoever asks just after a request that succeeded waits longest.
    for (let i = lowerBound(asked, (each) => each < from); (asked[i] ?? until) < until; i++) {
      const moment = (asked[i] as Nanos) + 1;
      if (this.after(moment) - moment > this.after(worst) - worst) worst = moment;
    }
    return worst;
  }

  /** How long it took from `time` on until every node that ever served had served again. */
  waitEverywhereFrom(time: Nanos): Wait {
    const back = Math.max(this.after(time), ...[...this.#byNode.values()].map((each) => first(each, time)));
    const signs = this.#requests.map((own) => {
      if (!own.some(({ type }) => type === "ok")) return time;
      const asked = own.slice(indexAt(own, time));
      const served = asked.findIndex(({ type }) => type === "ok");
      return (served < 0 ? asked.at(-1) : asked[served - 1])?.invokeTime ?? time;
    });
    return { least: Math.max(time, ...signs) - time, most: back - time };
  }
}

function first({ asked, answered }: Served, time: Nanos): Nanos {
  return answered[lowerBound(asked, (each) => each < time)] ?? Number.POSITIVE_INFINITY;
}

/** The index of the first operation that was invoked at `time` or later. */
export function indexAt(operations: readonly Operation[], time: Nanos): number {
  return lowerBound(operations, ({ invokeTime }) => invokeTime < time);
}
