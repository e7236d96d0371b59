/** What a node had gone through when it did wrong. To be told where no cause is known: it names none. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { at, listed } from "../../../reports/html/format.ts";

type Event = FinishedRun["trace"][number];

const TOLD = 4;

/** What had changed a node's state or role between two moments, other than writes: the last few. */
export function tellUpheavals(
  { trace }: Pick<FinishedRun, "trace">,
  node: NodeId,
  from: Nanos,
  until: Nanos,
): Deed[] {
  const own = trace.filter((event) => event.node === node && event.time <= until);
  const led = own.find(({ kind }) => kind === "become-leader");
  return own
    .flatMap((event) => {
      const what = event.time >= from ? upheaval(event, led) : undefined;
      return what === undefined
        ? []
        : { time: event.time, sentence: `At ${at(event.time)} ${node} ${what}.` };
    })
    .slice(-TOLD);
}

function upheaval(event: Event, led: Event | undefined): string | undefined {
  const { kind, detail } = event;
  if (kind === "recovered")
    return `had been started again, and rebuilt its store from ${Number(detail.snapshot) > 1 ? `its snapshot up to entry ${String(detail.snapshot)} (revision ${String(detail.revision)}) and ` : ""}its log`;
  if (kind === "become-leader")
    return `became leader of term ${String(detail.term)}${led === event ? "" : `; it had led before, in term ${String(led?.detail.term)}`}`;
  return kind === "carried-out" && detail.did === "compact" && detail.refused === undefined
    ? `compacted its history, by entry ${String(detail.index)}`
    : undefined;
}

/** The last messages that had reached a node, each once. */
export function tellLastHeard(
  { messages }: Pick<FinishedRun, "messages">,
  node: NodeId,
  by: Nanos,
): string[] {
  const heard = new Map<string, Nanos>();
  for (const { from, to, what, arrived, process } of messages)
    if (to === node && arrived !== null && arrived <= by)
      heard.set(`"${what}" from ${process === undefined ? from : `process ${process}`}`, arrived);
  const last = [...heard].sort(([, a], [, b]) => a - b).slice(-TOLD);
  return last.length === 0
    ? []
    : [`The last that had reached ${node}: ${listed(last.map(([what, time]) => `${what} at ${at(time)}`))}.`];
}
