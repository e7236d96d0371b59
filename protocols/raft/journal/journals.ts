/** Checks the journals that real nodes have written. */
import type { Verdict } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Omission } from "../../../core/scope.ts";
import { RaftCheck } from "./check.ts";
import { type Line, linesOf, type Stretch } from "./lines.ts";
import { Stalls } from "./progress.ts";
import { LogChanges } from "./shown.ts";

/** A report can show the logs at about so many moments of a run. */
const MOMENTS = 1_000;
/** Without any of these, most rules have nothing to check. */
const ESSENTIAL = ["vote", "lead", "append", "ack", "commit", "apply"];

const OWN_WORD: Omission = {
  what: "whether what a node has synced is durable",
  why: "a journal gives the node's own word for it, which only a power loss tests",
  isRoutine: true,
};
const TIME_BOUNDS: Omission = {
  what: "the rules of progress that need a time without faults",
  why: "a real node knows only its own ticks",
  isRoutine: true,
};

export interface Journals {
  readonly stretches: ReadonlyMap<NodeId, readonly Stretch[]>;
  /** When the run began, in milliseconds since 1970, and how long it took. Both only date what is found. */
  readonly began: number;
  readonly duration: Nanos;
  /** The fault before which the journals were cut off, since it destroys what was durable. */
  readonly endedBy?: string | undefined;
  /** Further parts of the journals that were not read. */
  readonly unread?: readonly Omission[];
  /** Why the journals could not be collected, if that is so. */
  readonly failure?: string | undefined;
}

export interface CheckedJournals {
  readonly verdicts: readonly Verdict[];
  /** The changes of the nodes' logs, in the order of time. */
  readonly events: readonly ClusterEvent[];
}

export function checkJournals({
  stretches,
  began,
  duration,
  endedBy,
  unread = [],
  failure,
}: Journals): CheckedJournals {
  let now: Nanos = 0;
  let problem = failure;
  const report = (text: string): void => {
    problem ??= text;
  };
  const [stalls, logs, kinds] = [new Stalls(), new LogChanges(duration / MOMENTS), new Set<string>()];
  const check = new RaftCheck(
    false,
    () => now,
    () => logs.seal(),
  );
  for (const line of merged([...stretches].map(([node, own]) => linesOf(node, own, report)))) {
    const { node, member, record, n, time } = line;
    // What follows a violation is dated after it, so that the report shows the logs without it.
    const earliest = Math.max(now, check.violation === undefined ? 0 : check.brokenAt + 1);
    now = Math.max(earliest, Math.min(duration, Math.round((time - began) * MILLISECOND)));
    kinds.add(record.kind);
    logs.add(line, now);
    const home = check.place(member, node);
    if (home !== node) report(`${home} and ${node} both call themselves member ${member}`);
    else if (record.kind === "wiped") check.wiped(member);
    else if (record.kind === "sampled") stalls.samples += record.count;
    else if (record.kind === "stall") stalls.add(record.name, record.explanation, node, now);
    else check.add(member, record, n);
  }
  if (endedBy !== undefined) check.forgets(endedBy);
  const lacking = ESSENTIAL.filter((kind) => !kinds.has(kind)).map((kind) => `"${kind}"`);
  const unwritten = {
    what: `the invariants that need the records ${lacking.join(", ")}`,
    why: "no node wrote one",
  };
  const verdict = check.verdict();
  const notCompared = [
    ...(verdict.notCompared ?? []),
    ...unread,
    ...(lacking.length > 0 ? [unwritten] : []),
    OWN_WORD,
  ];
  const doubt = verdict.validity !== "invalid" &&
    problem !== undefined && { validity: "unknown" as const, reason: problem };
  const progress = stalls.verdict(check.brokenAt);
  return {
    verdicts: [
      { ...verdict, notCompared, ...doubt },
      ...(progress ? [{ ...progress, notCompared: [TIME_BOUNDS] }] : []),
    ],
    events: logs.events,
  };
}

/** The rules hold in any order. The nodes' clocks only make it likely that the first violation is the one reported. */
function* merged(journals: readonly Generator<Line, undefined>[]): Generator<Line> {
  const heads = journals.map((journal) => journal.next().value);
  const timeAt = (at: number): number => heads[at]?.time ?? Number.POSITIVE_INFINITY;
  for (;;) {
    let first = 0;
    for (let at = 1; at < heads.length; at++) if (timeAt(at) < timeAt(first)) first = at;
    const line = heads[first];
    if (line === undefined) return;
    yield line;
    heads[first] = journals[first]?.next().value;
  }
}
