import { basename, resolve } from "node:path";
import { withFaultNames } from "../../core/history/formats/jepsen-faults.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { RunResult } from "../../core/result.ts";
import { renderReport } from "../../reports/pages/run.ts";
import { hasTimes } from "../../reports/picture/diagram.ts";
import { parsePlan } from "../../systems/plan.ts";
import { quote } from "../run/repeat-line.ts";
import type { Case } from "./case.ts";
import type { CheckRequest } from "./request.ts";
import type { Checked } from "./verdicts.ts";

/** Flags that a verdict depends on. */
const DECISIVE = [
  "workload",
  "model",
  "init",
  "consistency",
  "nil",
  "order",
  "keys",
  "ignore",
  "budget",
  "steps",
] as const;

const NO_TIMES = "The history has no times. Those on this page only show the order of events.";

/** The page of a history that has no plan, no trace and no messages. */
export function historyPage(
  path: string,
  { name, history, about, checkers, origin }: Case,
  { validity, verdicts, scope, hints }: Checked,
  flags: CheckRequest,
  around?: Nanos,
): Promise<string> {
  const decisive = verdicts.filter((verdict) => verdict.validity === validity);
  const result: RunResult = {
    validity,
    vacuous: false,
    summary: decisive.map(({ checker, reason }) => `${checker}: ${reason}`).join("; "),
    scope,
    verdicts,
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations: history.columns.length, events: 0, virtualSeconds: history.end / 1e9 },
    traceHash: "",
    phases: {},
    notes: [],
  };
  const given = DECISIVE.flatMap((flag) =>
    flags[flag] === undefined ? [] : [`--${flag}`, quote(flags[flag])],
  );
  // The history does not say which processes are one client, so each gets its own lane.
  const concurrency = history.columns.process.reduce((most, each) => Math.max(most, each), 0) + 1;
  const plan = { ...parsePlan({ faults: [] }), concurrency };
  const notes = [...about, ...hints, ...(hasTimes(history) ? [] : [NO_TIMES])];
  // The page is sent to others, who have the file somewhere else.
  const directory = path.slice(0, path.lastIndexOf(basename(path)));
  const withoutDirectory = (note: string): string =>
    note.replace(`${name}: `, "").replaceAll(` ${directory}`, " ");
  return renderReport(
    { plan, history: withFaultNames(history), torn: false, trace: [], messages: [], result },
    {
      repeat: ["npx faultline check", quote(basename(resolve(path))), ...given].join(" "),
      source: { name: basename(name), notes: notes.map(withoutDirectory), clients: origin?.clients },
      checkers,
      onOmission: flags.warn,
      ...(around !== undefined && { around }),
    },
  );
}
