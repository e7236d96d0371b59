/**
 * An event proves that the store had reached its revision when the event arrived, even if the write that made it was never
 * acknowledged. So no linearizable request that begins later may be served from before that revision.
 */
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import type { WatchOperation } from "./signature.ts";

/** A timer of a real machine may fire this much before its time. */
const EARLY: Nanos = 3 * MILLISECOND;

type Request = Pick<Operation, "f" | "process" | "node" | "invokeIndex" | "completeIndex" | "invokeTime">;

/** The revision in the response to a linearizable request. */
export interface Served {
  readonly by: Request;
  readonly revision: number;
  /** Whether the request made that revision. */
  readonly isWrite: boolean;
}

interface Arrival {
  readonly revision: number;
  /** The event had arrived by then. */
  readonly time: Nanos;
  readonly by: WatchOperation;
}

/** `areOwn` says that Faultline's client has recorded the watches, which times each response and listens for the whole lifetime. */
export function checkAfterEvents(
  watches: readonly WatchOperation[],
  areOwn: boolean,
  responses: Iterable<Served>,
  guarantee: string,
  findings: Findings,
): void {
  const newest: Arrival[] = [];
  for (const arrival of watches.flatMap((watch) => arrivalsOf(watch, areOwn)).sort((a, b) => a.time - b.time))
    if (arrival.revision > (newest.at(-1)?.revision ?? 0)) newest.push(arrival);
  if (newest.length === 0) return;
  for (const { by, revision, isWrite } of responses) {
    const known = newest[lowerBound(newest, ({ time }) => time < by.invokeTime) - 1];
    if (known === undefined || revision - Number(isWrite) >= known.revision) continue;
    findings.add(
      isWrite ? "revision did not grow" : "stale read",
      guarantee,
      [known.by.completeIndex, by.invokeIndex, by.completeIndex],
      () =>
        `The ${by.f} of ${who(by)} returned revision ${revision}, although a watch of ${who(known.by)} had delivered an event of revision ${known.revision} before the ${by.f} was invoked.`,
      { revision, earlierRevision: known.revision },
    );
  }
}

function arrivalsOf(by: WatchOperation, isOwn: boolean): Arrival[] {
  const began = isOwn ? latestBeginning(by) : Number.POSITIVE_INFINITY;
  return by.output.watches.flatMap(({ responses, isTimed }) =>
    responses.flatMap(({ at, events }) => {
      const time = Math.min(by.completeTime, (isTimed ? by.invokeTime : began) + at);
      return events.slice(-1).map(({ revision }) => ({ revision, time, by }));
    }),
  );
}

/** The client counts its times from a moment after the invocation, so they are certain only if counted back from the end. */
function latestBeginning({ input, output, invokeTime, completeTime }: WatchOperation): Nanos {
  const whole = input.lifetime - EARLY;
  const hasRunOut =
    input.until === 0 &&
    output.watches.some(({ ended }) => ended === "") &&
    completeTime - invokeTime >= whole;
  const lastTimes = output.watches.map(({ responses }) => responses.at(-1)?.at ?? 0);
  const listened = Math.max(0, hasRunOut ? whole : 0, ...lastTimes);
  // Times that do not fit into the operation prove nothing.
  return listened > completeTime - invokeTime ? Number.POSITIVE_INFINITY : completeTime - listened;
}
