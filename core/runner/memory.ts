/** A run that outgrows the heap ends its load early, while there is room for its final reads and its checkers. */
import type { Verdict } from "../checker.ts";
import type { Json, Nanos, Op } from "../history/op.ts";
import type { RunResult } from "../result.ts";
import { isFullerThan, TOO_LARGE } from "../runtime/heap.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { mergeScopes, type Omissions } from "../scope.ts";
import { UsageError } from "../usage-error.ts";

/** The shares of the heap at which the load ends, and at which the run cannot go on at all. */
const SHARE = { load: 0.7, run: 0.85 };
/** About how many bytes the checkers need for an event, and for each part of its value. */
const TO_CHECK = { event: 250, object: 80, scalar: 10 };
const DEEPEST = 6;
/** The heap is measured after so many events, or so much time. */
const EVERY = { events: 32, time: 100 * MILLISECOND };

export class MemoryGuard {
  outOfMemory: RunResult["outOfMemory"];
  readonly #replayed: Pick<RunResult, "outOfMemory"> | undefined;
  readonly #isWorkloadFull: () => boolean;
  #due: Nanos = 0;
  #toCheck = 0;

  /** A replay ends its load where the `replayed` run did, whatever its own heap. */
  constructor(replayed: Pick<RunResult, "outOfMemory"> | undefined, isWorkloadFull: () => boolean) {
    this.#replayed = replayed;
    this.#isWorkloadFull = isWorkloadFull;
  }

  /** To be called after each event. Throws UsageError if the heap is full, and there is no load to end. */
  endsLoad({ index, time, value }: Op, isLoading: boolean): boolean {
    this.#toCheck += TO_CHECK.event + bytesToCheck(value, DEEPEST);
    const isDue = index % EVERY.events === 0 || time >= this.#due;
    if (isDue) this.#due = time + EVERY.time;
    if (isLoading && this.outOfMemory === undefined) {
      const ends = this.#replayed
        ? this.#replayed.outOfMemory?.event === index
        : this.#isWorkloadFull() || (isDue && isFullerThan(SHARE.load, this.#toCheck));
      if (ends) {
        this.outOfMemory = this.#replayed?.outOfMemory ?? { event: index, reason: reasonAt(time) };
        return true;
      }
    }
    if (isDue && isFullerThan(SHARE.run, this.#toCheck))
      throw new UsageError(`the ${this.#replayed ? "replay" : "run"} ${TOO_LARGE}`);
    return false;
  }
}

function bytesToCheck(value: Json, depth: number): number {
  if (typeof value !== "object" || value === null || depth === 0) return TO_CHECK.scalar;
  let bytes = TO_CHECK.object;
  for (const part of Array.isArray(value) ? value : Object.values(value))
    bytes += bytesToCheck(part, depth - 1);
  return bytes;
}

function reasonAt(time: Nanos): string {
  return `the load ended after ${(time / SECOND).toFixed(1)} s, because more of it ${TOO_LARGE}`;
}

/** A violation in what ran stands. Without one the run is unknown, since the rest of its plan was not tried. */
export function withOutOfMemory(result: RunResult, outOfMemory: RunResult["outOfMemory"]): RunResult {
  if (outOfMemory === undefined) return result;
  const { validity, summary, verdicts, scope } = result;
  const { reason } = outOfMemory;
  const verdict: Verdict = { checker: "memory", validity: "unknown", reason, checked: 0, anomalies: [] };
  const rest: Omissions = {
    notTried: [
      {
        what: "the rest of the load",
        why: "Faultline ran out of memory",
        remedy: "Raise `--max-old-space-size` in NODE_OPTIONS, or lower `--rate`.",
      },
    ],
  };
  const summaries = {
    valid: `No violation found (${verdicts.map(({ checker }) => checker).join(", ")}), but ${reason}`,
    unknown: `memory: ${reason}; ${summary}`,
    invalid: summary,
  };
  return {
    ...result,
    validity: validity === "invalid" ? validity : "unknown",
    summary: summaries[validity],
    verdicts: [...verdicts, verdict],
    scope: mergeScopes([rest, scope]),
    outOfMemory,
  };
}
