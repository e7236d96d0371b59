/** The heal of a drift steps the wall clock to true time. A study that varies the rate also varies that step. */
import { faultSpans, fields } from "../../../../core/history/fault-spans.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";

/** What follows the name of a violation, if the run's violations all came after such a step of a second or more. */
export function stepBeforeViolation({ history, result }: Run): string {
  const first = Math.min(
    ...result.verdicts
      .flatMap(({ anomalies }) => anomalies)
      .map(({ time, witness }) => time ?? Math.max(...witness.map((i) => history.events[i]?.time ?? 0))),
  );
  const [offset = 0] = faultSpans(history)
    .filter(({ did, until, isOpen }) => fields(did).kind === "drift" && !isOpen && until < first)
    .map(({ did, from, until }) => (Number(fields(did).rate) - 1) * (until - from))
    .sort((a, b) => Math.abs(b) - Math.abs(a));
  if (first === Infinity || Math.abs(offset) < SECOND) return "";
  return `. Before that, the heal of the drift had stepped the wall clock ${offset > 0 ? "back" : "forward"} by about ${Math.round(Math.abs(offset) / SECOND)} s, so the cause may be that step and not the rate`;
}
