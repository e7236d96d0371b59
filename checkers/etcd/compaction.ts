/** Checks compactions, and the requests that were refused because their revision was compacted or in the future. */

import {
  type FaultCompaction,
  faultCompactions,
  mayHaveReached,
} from "../../core/history/fault-compactions.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { lowerBound } from "../bisect.ts";
import type { Findings } from "../findings.ts";
import { described } from "./mismatch.ts";
import { eventsOf } from "./order.ts";
import type { Reply } from "./replies.ts";
import type { EtcdRecord } from "./signature.ts";
import type { Asking, Timeline } from "./timeline.ts";

export const GUARANTEE = "compaction";
export const COMPACTED = "required revision has been compacted";
const FUTURE = "required revision is a future revision";

/** The compactions that may have happened: those of faults, and the `requests` of clients that were not refused. */
export function possibleCompactions<Request extends Pick<Operation, "type" | "invokeIndex">>(
  history: Pick<History, "nemesis">,
  requests: readonly Request[],
  revisionOf: (request: Request) => number,
): FaultCompaction[] {
  const requested = requests
    .filter(({ type }) => type !== "fail")
    .map((request) => ({ invokeIndex: request.invokeIndex, upTo: revisionOf(request) }));
  return [...requested, ...faultCompactions(history)];
}

export function checkCompaction({ history, replies, asking }: Timeline, findings: Findings): void {
  const compactions = asking.filter((record) => record.f === "compact");
  const possible = possibleCompactions(history, compactions, ({ input }) => input);
  const done = new Highest(
    compactions
      .filter(({ type }) => type === "ok")
      .map((record) => ({ revision: record.input, completeIndex: record.completeIndex, record })),
  );
  let known: Highest | undefined;
  for (const record of asking) {
    const revision = record.f === "compact" ? record.input : (record.input.revision as number);
    if (record.type === "ok") checkAnswer(record, revision, done, findings);
    else if (record.type === "fail" && record.error.includes(FUTURE)) {
      known ??= new Highest(replies);
      checkFuture(record, revision, known, findings);
    } else if (record.type === "fail" && record.error.includes(COMPACTED))
      checkRefusal(record, revision, possible, findings);
  }
}

/** A compacted revision must not be read, nor compacted again. */
function checkAnswer(record: Asking, revision: number, done: Highest, findings: Findings): void {
  const earlier = done.before(record.invokeIndex);
  if (earlier === undefined || earlier.revision < revision) return;
  if (record.f === "range" && earlier.revision === revision) return;
  const name = record.f === "compact" ? "compaction went back" : "read of what was compacted";
  findings.add(
    name,
    GUARANTEE,
    eventsOf(earlier.record, record),
    () =>
      `${described(record)} succeeded at revision ${revision}, although ${described(earlier.record)} had compacted at revision ${earlier.revision} before.`,
    { revision, compacted: earlier.revision },
  );
}

/** A revision that was known to exist must not be refused as a future one. */
function checkFuture(record: EtcdRecord, revision: number, known: Highest, findings: Findings): void {
  const earlier = known.before(record.invokeIndex);
  if (earlier === undefined || earlier.revision < revision) return;
  findings.add(
    "refusal of a past revision",
    GUARANTEE,
    eventsOf(earlier.record, record),
    () =>
      `${described(record)} was refused, as if revision ${revision} were of the future, although ${described(earlier.record)} had returned revision ${earlier.revision} before.`,
    { revision, earlierRevision: earlier.revision },
  );
}

/** A revision must not be refused as compacted unless a compaction covers it. */
function checkRefusal(
  record: Asking,
  revision: number,
  possible: readonly FaultCompaction[],
  findings: Findings,
): void {
  // No store has a revision 0, so it may refuse to compact there.
  if (record.f === "compact" && revision === 0) return;
  const least = record.f === "compact" ? revision : revision + 1;
  if (mayHaveReached(possible, least, record.completeIndex)) return;
  findings.add(
    "false compaction",
    GUARANTEE,
    eventsOf(record),
    () =>
      `${described(record)} was refused as compacted at revision ${revision}, but no compaction had removed it.`,
    { revision },
  );
}

type Answer = Pick<Reply, "revision" | "completeIndex">;
type Returned = Answer & { readonly record: EtcdRecord };

/** The greatest revision that was returned before an event. */
export class Highest<T extends Answer = Returned> {
  readonly #indexes: number[] = [];
  readonly #highest: T[] = [];

  constructor(replies: Iterable<T>) {
    const sorted = [...replies].sort((a, b) => a.completeIndex - b.completeIndex);
    for (const reply of sorted) {
      if ((this.#highest.at(-1)?.revision ?? 0) >= reply.revision) continue;
      this.#indexes.push(reply.completeIndex);
      this.#highest.push(reply);
    }
  }

  before(index: number): T | undefined {
    return this.#highest[lowerBound(this.#indexes, (other) => other < index) - 1];
  }
}
