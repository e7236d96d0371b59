/** Collects what one watch received, over all the operations that listened to it. */
import { listIn } from "../../core/history/group.ts";
import type { Nanos } from "../../core/history/op.ts";
import {
  describeRequest,
  matches,
  type ObservedResponse,
  STOPPED,
  type WatchOperation,
  type WatchRequest,
} from "./signature.ts";
import type { Listener, Silence } from "./silence.ts";

type Received = WatchOperation["output"]["watches"][number] & { readonly operation: WatchOperation };

/** Revisions that all watches read before any goes on: what they share stays in the processor's cache. */
const STRETCH = 128;

export class WatchStream {
  readonly request: WatchRequest;
  /** The operation that opened it. */
  readonly opening: WatchOperation;
  readonly #received: Received[] = [];

  #leads = new Int32Array(0);
  #length = 0;

  constructor(request: WatchRequest, opening: WatchOperation) {
    this.request = request;
    this.opening = opening;
  }

  /** Adds what an operation heard, in order. */
  add(heard: Omit<Received, "operation">, operation: WatchOperation): void {
    this.#received.push({ ...heard, operation });
    this.#length += heard.responses.length;
  }

  /** What the last operation that listened to the watch has heard. */
  get last(): Received | undefined {
    return this.#received.at(-1);
  }

  /** The watch as the rule of silence sees it. `isCurrent` says that its client has opened no later watch. */
  listener(bound: Nanos, isCurrent: boolean): Listener {
    const { request, opening, last } = this;
    const silences: Silence[] = [];
    let from = opening.invokeTime;
    let reached = Math.max(0, request.start - 1);
    let since: Nanos | undefined = request.start > 0 ? 0 : undefined;
    let open: { readonly until: Nanos; readonly by: WatchOperation } | undefined;
    for (const part of this.#received) {
      const { responses, dueFrom, operation } = part;
      for (const { kind, at, revision, events } of responses) {
        const isStart = kind === "created" && request.start === 0;
        const passed = kind === "progress" || isStart ? revision : (events.at(-1)?.revision ?? 0);
        if (passed <= reached) continue;
        const until = operation.invokeTime + at;
        if (until - from >= bound && since !== undefined)
          silences.push({ from, until, reached, since, by: operation });
        from = until;
        reached = passed;
        since ??= 0;
      }
      if (dueFrom !== undefined) since = operation.invokeTime + dueFrom;
      const until = endOf(part) ?? lastResponseOf(part);
      if (until !== undefined) open = { until, by: operation };
      if (part.ended !== "") break;
    }
    if (open && open.until >= from) silences.push({ from, ...open, reached, since });
    const ending = this.#received.find(({ ended }) => ended !== "");
    const by = ending && endOf(ending) === undefined ? ending.operation : undefined;
    return {
      opening,
      redirectedTo: last?.redirectedTo,
      request: () => describeRequest(request),
      silences,
      possibleSilence: by && { from, until: by.completeTime, reached, since, by },
      isOpen: isCurrent && last?.ended === "" && last.operation.input.keep,
      wants: ({ key, type }) =>
        matches(request, key) && !request.filters.includes(type === "put" ? "no-put" : "no-delete"),
    };
  }

  /** The parts whose times can be compared with those of the writes. */
  get timed(): readonly Received[] {
    return this.#received.filter(({ isTimed }) => isTimed);
  }

  /** All its responses, with their times. */
  get heard(): readonly { readonly response: ObservedResponse; readonly time: Nanos }[] {
    return this.#received.flatMap(({ responses, operation }) =>
      responses.map((response) => ({ response, time: operation.invokeTime + response.at })),
    );
  }

  /**
   * By response, once it has been read: what the log calls its first event, if those of the others follow from it,
   * link by link; else 0.
   */
  get leads(): Int32Array {
    if (this.#leads.length < this.#length) this.#leads = new Int32Array(this.#length);
    return this.#leads;
  }

  /** Reads from the first response to the last, one call of the function returned after another. */
  reader(hear: (response: ObservedResponse, operation: WatchOperation, nth: number) => void): Reader {
    const received = this.#received;
    let nth = 0;
    let part = 0;
    let at = 0;
    return (until) => {
      for (; part < received.length; part++, at = 0) {
        const { responses, operation } = received[part] as (typeof received)[number];
        for (; at < responses.length; at++) {
          const response = responses[at] as ObservedResponse;
          const first = response.events[0]?.revision ?? 0;
          if (first >= until) return first;
          hear(response, operation, nth++);
        }
      }
      return Number.POSITIVE_INFINITY;
    };
  }
}

/** When the watch ended, or else when the operation left it open. Undefined if it ended at a time that was not recorded. */
function endOf({ ended, endedAt, responses, operation }: Received): Nanos | undefined {
  if (ended === "") return operation.completeTime;
  const at = endedAt ?? responses.find(({ kind }) => kind === "canceled")?.at;
  if (at !== undefined) return operation.invokeTime + at;
  return ended === STOPPED ? operation.completeTime : undefined;
}

function lastResponseOf({ responses, operation }: Received): Nanos | undefined {
  const last = responses.at(-1);
  return last && operation.invokeTime + last.at;
}

/** Reads up to the first event of revision `until` or later, and returns its revision; Infinity at the end. */
export type Reader = (until: number) => number;

/** Reads all to the end, side by side. Each reads in its own order, and sees nothing of the others. */
export function readAbreast(readers: readonly Reader[]): void {
  const waiting = new Map<number, Reader[]>([[0, [...readers]]]);
  while (waiting.size > 0) {
    const stretch = Math.min(...waiting.keys());
    const ready = waiting.get(stretch) as Reader[];
    waiting.delete(stretch);
    for (const read of ready) {
      const next = read((stretch + 1) * STRETCH);
      if (next !== Number.POSITIVE_INFINITY) listIn(waiting, Math.floor(next / STRETCH)).push(read);
    }
  }
}
