/** Finds the watches that a compaction has ended while their clients were following the store. */
import { STOPPED, type WatchSignature } from "../../checkers/watch/signature.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Process } from "../../core/history/op.ts";
import type { Period } from "../../core/timeline/periods.ts";

/** What a client's previous operation has left of one of its watches. */
interface Left {
  /** The request without its start. */
  readonly keys: string;
  /** Set for a new watch from a revision of the workload's choice, until the store has served it. */
  readonly isProbe: boolean;
  readonly isBroken: boolean;
}

/**
 * For each such watch, the time in which it fell behind. `watches` are the operations of that name. A new watch that asks
 * for a compacted revision does not count: the workload opens it to see the refusal, and it had no position to lose.
 */
export function compactedAmong(watches: readonly Operation[]): Period[] {
  const opened = new Map(watches.map(({ invokeIndex, invokeTime }) => [invokeIndex, invokeTime]));
  const previous = new Map<Process, readonly Left[]>();
  const compacted: Period[] = [];
  for (const { process, type, input, output, invokeTime } of watches) {
    const {
      watches: requests = [],
      resumes,
      continues,
    }: Partial<WatchSignature["watch"]["in"]> = Object(input);
    const { watches: outcomes = [] }: Partial<WatchSignature["watch"]["out"]> = Object(output);
    const left = Array.from({ length: Math.max(requests.length, outcomes.length) }, (_, i): Left => {
      const { start = 0, ...request } = requests[i] ?? {};
      const { responses = [], ended = "" } = outcomes[i] ?? {};
      const [keys, before] = [JSON.stringify(request), previous.get(process)?.[i]];
      const goesOn = continues === true || (before?.isBroken === true && before.keys === keys);
      const isProbe =
        (goesOn ? before?.isProbe === true : start > 0) &&
        resumes === undefined &&
        responses.every(({ kind }) => kind === "created" || kind === "canceled");
      const end = responses.find(({ compactRevision }) => compactRevision > 0);
      if (end !== undefined && !(isProbe && start < end.compactRevision)) {
        // A watch that replaces a broken one has been falling behind since the time of that one.
        const until = invokeTime + end.at;
        compacted.push({ from: Math.min(until, opened.get(resumes ?? -1) ?? invokeTime), until });
      }
      return { keys, isProbe, isBroken: type !== "ok" || (!end && ended !== "" && ended !== STOPPED) };
    });
    previous.set(process, left);
  }
  return compacted;
}
