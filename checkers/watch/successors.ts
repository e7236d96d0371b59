/** What a client did after its watch had ended. That says for how long the client waited for the events that it lacked. */
import { groupBy } from "../../core/history/group.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import type { WatchSignature } from "./signature.ts";

export type Attempt = OperationOf<WatchSignature, "watch">;

export class Successors {
  readonly #resumptions: ReadonlyMap<number | undefined, readonly Attempt[]>;
  readonly #served: ReadonlyMap<Process, readonly Attempt[]>;
  readonly #end: Nanos;

  constructor(history: History<WatchSignature>) {
    const attempts = history.byFunction("watch");
    this.#resumptions = groupBy(attempts, ({ input }) => input.resumes);
    this.#served = groupBy(attempts.filter(isServed), ({ process }) => process);
    this.#end = history.end;
  }

  /** The first attempt that resumed the watches of this operation, or else the last attempt that tried to. */
  retryOf({ input, invokeIndex }: Attempt): Attempt | undefined {
    const later = this.#resumptions
      .get(input.resumes ?? invokeIndex)
      ?.filter((each) => each.invokeIndex > invokeIndex);
    return later?.find(({ type }) => type === "ok") ?? later?.at(-1);
  }

  /**
   * For a watch that the store refused or ended, and that nobody resumed. Its client wanted events for the lifetime of
   * the operation, unless the client got another watch sooner.
   */
  endOfWait({ process, input, invokeIndex, invokeTime, completeTime }: Attempt): Nanos {
    const served = this.#served.get(process) ?? [];
    const next = served[lowerBound(served, (each) => each.invokeIndex <= invokeIndex)];
    const wanted = Math.max(completeTime, invokeTime + (input.lifetime ?? 0));
    return Math.min(wanted, next?.invokeTime ?? this.#end);
  }
}

function isServed(attempt: Attempt): boolean {
  return (
    attempt.type === "ok" &&
    attempt.output.watches.some(
      ({ responses, ended }) => ended === "" || responses.some(({ kind }) => kind !== "canceled"),
    )
  );
}
