/**
 * When the faults of a run had yet to take effect. A fault may wait for a system call or an event, hit again and again, or
 * cut the power at its heal.
 */
import { faultCall } from "../../../core/history/fault-call.ts";
import { faultSpans, fields } from "../../../core/history/fault-spans.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { ScriptedCall } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { isCausedBy } from "../../../core/timeline/fault-outages.ts";
import { faultsInForce } from "../../../core/timeline/in-force.ts";
import { outagesOf } from "../../../core/timeline/node-outages.ts";

/** In seconds: from the invocation of an injection until its last hit. */
export interface Onset {
  readonly from: number;
  readonly until: number;
}

/** The kinds of events that faults trace for each single hit. */
const HITS: readonly string[] = ["fault-call", "fault-connection", "fault-cut", "fault-stall"];

/** One for each of the script's `injections`, and for each other fault, that was invoked before `end`. Later hits do not count. */
export function onsetsIn(run: Run, injections: readonly ScriptedCall[], end: number): Onset[] {
  const { history, trace } = run;
  const [spans, inForce] = [faultSpans(history), faultsInForce(run)];
  const outages = outagesOf(run).filter(({ cause }) => cause !== "crashed" && cause !== "exited");
  const events = trace.filter(({ kind }) => HITS.includes(kind));
  const hitsOf = (index: number): number[] => {
    const position = spans.findIndex((each) => each.index === index);
    const span = spans[position];
    if (span === undefined) return [];
    const halts = outages.filter(({ node, from }) =>
      spans.every((other) => other === span || !isCausedBy(other, node, from)),
    );
    const own = events.filter(({ detail: { fault = span.fault } }) => fault === span.fault);
    const hits = [...halts.map(({ from }) => from), ...own.map(({ time }) => time)].filter(
      (time) => time >= span.from && time <= span.until,
    );
    const seconds = (time: Nanos): number => time / SECOND;
    // A fault that repeats without a trace, as `reset` does, may hit until it ends.
    if (hits.length === 0 && "everyMs" in fields(span.did)) return [Math.min(seconds(span.until), end)];
    return [span.doneBy, inForce[position]?.from ?? 0, ...hits].map(seconds).filter((time) => time <= end);
  };
  return history.nemesis
    .filter(({ type, time }) => type === "invoke" && time / SECOND < end)
    .filter(({ f }) => faultCall(f).verb === "start" || injections.some((call) => call.f === f))
    .map(({ index, time }) => ({
      from: time / SECOND,
      until: hitsOf(index).reduce((last, hit) => Math.max(last, hit), time / SECOND),
    }));
}
